import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { TimeMarks } from '../../src/node/time-limits/time-marks.ts';
import { bootClockStepMs } from '../../src/platform/index.ts';
import { DirectoriesCopy, plainDirectories, recorded } from './golden.ts';
import { readState } from './stored-state.ts';

/** A time mark names its own file by inode and time of creation, which no archive keeps. This replaces that, and the checksum. */
function passAsOriginal(dataDir: string): void {
  const file = join(dataDir, '.time');
  const { ino, birthtimeNs } = statSync(file, { bigint: true });
  const stored = readFileSync(file, 'latin1').slice(8);
  const body = stored
    .replace(/"origin":"\d+:\d+"/, `"origin":"${ino}:${birthtimeNs}"`)
    .trimEnd()
    .padEnd(stored.length);
  writeFileSync(file, crc32(body).toString(16).padStart(8, '0') + body, 'latin1');
}

const marked = plainDirectories.filter((directories) => recorded(directories).timeMark !== undefined);

describe('the time mark of a release', () => {
  it.each(marked)('is read as it was written, but not from a copy: $release $name', async (directories) => {
    using copy = new DirectoriesCopy(directories);
    expect((await readState(copy.of('a'), 'a')).timeMark).toBeUndefined();

    passAsOriginal(copy.of('a'));

    expect((await readState(copy.of('a'), 'a')).timeMark).toEqual(recorded(directories).timeMark);
  });

  it('counts the time since a node of 0.10.0 has stopped', async () => {
    using copy = new DirectoriesCopy({ release: '0.10.0', name: 'one-node-stopped' });
    passAsOriginal(copy.of('a'));
    const { restored, timeMark } = await readState(copy.of('a'), 'a');
    if (timeMark === undefined) throw new Error('no time mark');
    const { clockId, sinceBootMs, changeAgeMs, recordAgeMs } = timeMark;
    const clock = { now: () => 70_000, sinceBoot: () => ({ clockId, ms: sinceBootMs + bootClockStepMs + 60_000 }) };

    const earlier = new TimeMarks({ store: { timeMark }, clock }).earlierRun(restored, () => 0);

    expect(earlier).toMatchObject({ changedAt: 10_000 - changeAgeMs, recordedAt: 10_000 - recordAgeMs });
  });
});
