import { randomBytes } from 'node:crypto';
import { mkdirSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { SpaceWatch } from '../../bench/disk/space-watch.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { needsLinux } from '../systems.ts';

const mib = 2 ** 20;

it('the peak of a data directory includes a table that is gone again, but not the holes of a sparse file', () => {
  needsLinux('sparse files');
  using folder = temporaryDirectory();
  for (const name of ['segments', 'table-1', 'table-2']) {
    mkdirSync(join(folder.path, name));
    writeFileSync(join(folder.path, name, 'file'), randomBytes(mib));
  }
  truncateSync(join(folder.path, 'segments/file'), 16 * mib);
  using watch = new SpaceWatch([folder.path, join(folder.path, 'not started')]);
  const peakMiB = (): readonly number[] => {
    const { total, log, tables } = watch.takePeak();
    return [total, log, tables].map((bytes) => Math.round(bytes / mib));
  };

  watch.sample();
  rmSync(join(folder.path, 'table-1'), { recursive: true });

  expect(peakMiB()).toEqual([3, 1, 2]);
  expect(peakMiB()).toEqual([2, 1, 1]);
});
