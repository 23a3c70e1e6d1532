import { describe, expect, test, vi } from 'vitest';
import {
  type BlockUnit,
  DiskSpace,
  type FileSystemBlocks,
  type SpaceSource,
  unitByDf,
  unitIn,
  unitOf,
} from '../../../storage/directory/disk-space.ts';
import { needsLinux } from '../../systems.ts';

const fuse = 0x65735546;

/** What a runtime without `frsize` says of a FUSE mount with 100 MiB of free space, counted in blocks of 4 KiB. */
const largeTransfers: FileSystemBlocks = { type: fuse, bsize: 1_048_576, blocks: 1_000_000, bavail: 25_600 };

const answers = (facts: FileSystemBlocks): SpaceSource => ({
  blocks: () => Promise.resolve(facts),
  unit: (_, blocks) => Promise.resolve(unitIn(df(4_000_000), blocks)),
});

const df = (kibibytes: number): string =>
  `Filesystem     1024-blocks     Used Available Capacity Mounted on
//user@host/a 1 2 share   ${kibibytes}  2000000    102400      96% /mnt/with 3 spaces
`;

describe('free space', () => {
  test('is counted in file system blocks, not in the larger transfer size', async () => {
    needsLinux('two sizes of blocks');
    const space = new DiskSpace('/anywhere', answers(largeTransfers));

    await expect.poll(() => space.free()).toBe(100 * 1024 * 1024);
  });

  test('of a hanging file system is queried once, and blocks no caller', async () => {
    let questions = 0;
    const source: SpaceSource = {
      ...answers(largeTransfers),
      blocks: () => {
        questions += 1;
        return new Promise(() => undefined);
      },
    };
    const space = new DiskSpace('/anywhere', source);
    const until = performance.now() + 1_100;

    // Longer than an answer counts as fresh.
    await expect.poll(() => [space.free(), performance.now() > until]).toEqual([undefined, true]);

    expect(questions).toBe(1);
  });
});

describe('the unit of free space', () => {
  test('is the one that Node reports, if any', () => {
    expect(unitOf({ ...largeTransfers, frsize: 4_096 })).toBe(4_096);
  });

  test.runIf(process.platform === 'linux')('is the single block size of a common local file system', () => {
    expect(unitOf({ ...largeTransfers, type: 0xef53, bsize: 4_096 })).toBe(4_096);
    expect(unitOf(largeTransfers)).toBeUndefined();
  });

  test.each([
    [1_000_000, 4_096],
    [8_000_000, 512],
    [1_000_001, 4_096],
  ])('is derived from the size that df prints: %i blocks have %i bytes', (blocks, unit) => {
    expect(unitIn(df(4_000_000), blocks)).toBe(unit);
  });

  test.each(['', 'df: /x: No such file or directory', df(0)])('is unknown if df prints %j', (output) => {
    expect(unitIn(output, 1_000)).toBe('unknown');
  });

  test('is unknown for a path that df does not know', async () => {
    expect(await unitByDf('/nowhere/at/all', 1_000)).toBe('unknown');
  });
});

test('free space is reported again after one failure to determine the unit', async () => {
  needsLinux('two sizes of blocks');
  vi.useFakeTimers({ toFake: ['performance'] });
  try {
    const units: BlockUnit[] = ['unknown', 4_096];
    const space = new DiskSpace('/anywhere', {
      blocks: async () => largeTransfers,
      unit: async () => units.shift() ?? 'unknown',
    });

    const found = [];
    for (let minute = 0; minute < 4; minute += 1) {
      found.push(space.free());
      vi.advanceTimersByTime(60_000);
      await new Promise((resolve) => setImmediate(resolve));
    }

    expect(found).toEqual([undefined, undefined, 100 * 1024 * 1024, 100 * 1024 * 1024]);
  } finally {
    vi.useRealTimers();
  }
});

test.each([
  [1_000, 0],
  [0, undefined],
])('a file system with %i inodes, none of them free, has %s left', async (files, expected) => {
  const space = new DiskSpace('/anywhere', answers({ ...largeTransfers, files, ffree: 0 }));

  await space.measure();

  expect(space.freeInodes).toBe(expected);
});
