import { readFile, realpath, statfs } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { isMissing } from './layout.ts';

/** Types of `statfs` on Linux. Other systems number their file systems anew, so there none is recognised. */
const networkTypes: ReadonlyMap<number, string> = new Map([
  [0x6969, 'NFS'],
  [0x517b, 'SMB'],
  [0xfe534d42, 'SMB'],
  [0xff534d42, 'SMB'],
  [0x00c36400, 'CephFS'],
  [0x01021997, '9p'],
]);

/** All file systems in user space have this type. Only the table of mounts tells them apart. */
const fuseType = 0x65735546;

const networkMounts: ReadonlyMap<string, string> = new Map([
  ['fuse.glusterfs', 'GlusterFS'],
  ['fuse.ceph', 'CephFS'],
  ['fuse.ceph-fuse', 'CephFS'],
  ['fuse.sshfs', 'SSHFS'],
]);

/**
 * The network file system of a directory, or undefined if it is on none that is known. The locks of such a file system
 * may hold for one machine only, or end when its server restarts. The directory itself need not exist yet.
 */
export async function networkFileSystem(directory: string): Promise<string | undefined> {
  if (process.platform !== 'linux') return undefined;
  const path = resolve(directory);
  try {
    // The number can be negative, depending on the machine.
    const type = Number((await statfs(path)).type) >>> 0;
    if (type !== fuseType) return networkTypes.get(type);
    return networkMountOf(await realpath(path), await readFile('/proc/self/mounts', 'utf8').catch(() => ''));
  } catch (error) {
    // Whatever else is wrong with the directory is reported when it is opened.
    return isMissing(error) && dirname(path) !== path ? networkFileSystem(dirname(path)) : undefined;
  }
}

/** `table` has lines such as `server:/volume /mnt/a\040b fuse.glusterfs rw 0 0`. A later mount hides earlier ones. */
export function networkMountOf(path: string, table: string): string | undefined {
  const mounts = table.split('\n').map((line) => {
    const [, point = '', type = ''] = line.split(' ');
    return {
      point: point.replace(/\\([0-7]{3})/g, (_, octal) => String.fromCharCode(Number.parseInt(octal, 8))),
      type,
    };
  });
  const around = mounts.filter(({ point }) => point !== '' && `${path}/`.startsWith(point.replace(/\/?$/, '/')));
  const innermost = around.toSorted((a, b) => a.point.length - b.point.length).at(-1);
  return networkMounts.get(innermost?.type ?? '');
}
