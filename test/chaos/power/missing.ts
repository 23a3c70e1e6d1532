import { temporaryDirectory } from '../../support/directory.ts';
import { DiskImage, unmountAbandoned } from './disk-image.ts';

/** Describes what this process lacks to cut the power of a disk image. Undefined if it can. */
export async function missingForPowerLoss(): Promise<string | undefined> {
  if (process.platform !== 'linux') return 'Linux';
  if (process.getuid?.() !== 0) return 'root';
  using directory = temporaryDirectory();
  try {
    await tryPowerLoss(directory.path);
    return undefined;
  } catch (error) {
    const reason = error instanceof Error ? error.message.trim() : String(error);
    return `loop devices, the capability SYS_ADMIN, mount and mkfs.ext4 (package e2fsprogs), but: ${reason}`;
  }
}

/** Missing capabilities and kernel features are found only by trying. */
async function tryPowerLoss(folder: string): Promise<void> {
  unmountAbandoned();
  const disk = await DiskImage.create(folder, 'trial');
  try {
    await disk.losePower();
  } finally {
    disk.close();
  }
}
