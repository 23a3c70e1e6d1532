import fs, { constants } from 'node:fs';
import { mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { RandomStream } from '../../../src/testing/index.ts';
import { copyDataDir, resetDataDir } from '../../../storage/index.ts';
import { testSeed } from '../../seed.ts';
import { needsLinux } from '../../systems.ts';
import { imageOf } from '../consistency/image.ts';
import { replaceWrite, systemError, watchFileCalls } from '../file-calls.ts';
import { openBare } from '../leveldb-machine.ts';
import { RecordedMember } from '../recorded-member.ts';
import { asked, entriesAfter } from '../samples.ts';
import { hasFlag } from '../windows-rules.ts';

const segmentsOf = ({ image }: RecordedMember): readonly number[] =>
  [...image.keys()].flatMap((path) => /(\d+)\.seg$/.exec(path)?.[1] ?? []).map(Number);

describe('a log in segments', () => {
  it.each([
    ['linux', ['synced write']],
    ['darwin', ['write', 'datasync']],
    ['win32', ['write', 'datasync']],
  ])('makes a write durable on %s by %j', async (system, expected) => {
    needsLinux('the flags of descriptors');
    const { platform } = process;
    Object.defineProperty(process, 'platform', { value: system });
    onTestFinished(() => void Object.defineProperty(process, 'platform', { value: platform }));
    const member = await RecordedMember.with('segments');
    const calls: string[] = [];
    using _ = await watchFileCalls(({ name, descriptor }) =>
      calls.push(hasFlag(descriptor, constants.O_DSYNC) ? `synced ${name}` : name),
    );

    await member.append(100);

    expect(calls).toEqual(expected);
  });

  it('completes a write after a short write by the system', async () => {
    const member = await RecordedMember.with('segments');
    const { write } = fs;
    replaceWrite((...[file, bytes, from, length, at, done]) =>
      write(file, bytes, from, Math.min(length, 700), at, done),
    );
    onTestFinished(() => replaceWrite(write));

    await member.append(2_000);

    expect(await member.verdictOn(await member.crash())).toBe('whole');
  });

  it('accepts writes while the next segment is filled', async () => {
    const member = await RecordedMember.with('segments');
    let release: (() => void) | undefined;
    const hang = (): Promise<void> =>
      new Promise((resolve) => {
        release = resolve;
      });
    using _ = await watchFileCalls(({ path }) => path.endsWith('next') && release === undefined && hang());

    await member.append(40_000);
    await expect.poll(() => release).toBeDefined();
    await member.append(100);
    release?.();

    expect(await member.verdictOn(await member.crash())).toBe('whole');
  });

  it.each([
    ['fills the current one', 100_000],
    ['does not fit', 250_000],
  ])('fills the next segment in few steps if, after small writes, a large one %s', async (_, bytes) => {
    const member = await RecordedMember.with('segments');
    await member.append(40_000);
    // This goes to the second segment. The third one is begun during one of the small writes.
    await member.append(31_000);
    let steps = 0;
    let release = (): void => {};
    const held = new Promise<void>((resolve) => {
      release = resolve;
    });
    using _calls = await watchFileCalls(({ path }) => {
      if (!path.endsWith('next')) return undefined;
      steps += 1;
      return held;
    });
    for (let count = 0; count < 3; count += 1) await member.append(100);
    await expect.poll(() => steps).toBe(1);

    const large = member.append(bytes);
    release();
    await large;
    await member.append(200_000);

    expect(steps).toBeLessThan(12);
  });

  it('removes a segment when the base has reached its last entry, and not before', async () => {
    const member = await RecordedMember.with('segments');
    await member.append(10_000, 5);
    await member.append(20_000);
    await member.recorder.checkpoint(member.recorder.at(6), {});

    await member.recorder.write({ base: member.recorder.at(4) });
    await member.restart();
    expect(segmentsOf(member)).toEqual([1, 2]);
    await member.recorder.write({ base: member.recorder.at(5) });

    expect(await member.verdictOn(await member.crash())).toBe('whole');
    expect(segmentsOf(member)).toEqual([2]);
  });

  it('accepts a write that is larger than the spare segment', async () => {
    const member = await RecordedMember.with('segments');

    for (const bytes of [40_000, 300_000, 0]) await member.append(bytes);

    expect(await member.verdictOn(await member.crash())).toBe('whole');
  });

  it.each([testSeed, testSeed + 1, testSeed + 2])(
    'agrees with a model after random writes and restarts: seed %i',
    async (seed) => {
      const member = await RecordedMember.with('segments');
      const random = new RandomStream(seed, 'segments');
      for (let term = 2; term < 80; term += 1) {
        const { recorder } = member;
        const { base, entries } = recorder.log;
        const kept = random.chance(0.3) ? random.pick([base, ...entries]) : recorder.last;
        const added = entriesAfter(kept, random.int(0, 4), { term, bytes: random.int(0, 9_000) });
        await recorder.write({
          hardState: { term, votedFor: undefined },
          truncateFrom: kept.index + 1,
          entries: added,
        });
        if (random.chance(0.15)) {
          await recorder.checkpoint(kept, {});
          await recorder.write({ base: kept });
        }
        if (random.chance(0.1)) await member.restart();
      }

      expect(await member.verdictOn(await member.crash())).toBe('whole');
      expect(segmentsOf(member)).not.toContain(1);
    },
  );

  it.each([
    ['ENOSPC', 1, 'written'],
    ['ENOSPC', 2, 'is on a full disk'],
    ['EIO', 1, 'check the disk'],
  ])('loses nothing if the filling of a segment fails with %s, %i times', async (code, times, result) => {
    const member = await RecordedMember.with('segments');
    let left = times;
    using _ = await watchFileCalls(({ path }) => {
      if (!path.endsWith('next') || left === 0) return;
      left -= 1;
      throw systemError(code);
    });
    await member.append(40_000);

    expect(await member.append(40_000).then(() => 'written', String)).toContain(result);
    expect(await member.verdictOn(await member.crash())).toBe('whole');
  });
});

describe('a directory with segments', () => {
  async function stopped(): Promise<RecordedMember> {
    const member = await RecordedMember.with('segments');
    await member.append(100);
    await member.machine.stop();
    return member;
  }

  it('is not read while the lock on its log is held elsewhere', async () => {
    const { machine } = await stopped();
    await writeFile(machine.path('segments', '00000001.seg'), 'a reader would take this for damage');
    const lock = await openBare(machine.path('segments', 'lock'));
    onTestFinished(() => lock.close());

    await expect(machine.open()).rejects.toMatchObject({ code: 'DATA_DIR_IN_USE' });
  });

  it.each(['lock', 'segments/lock'])('opens although the empty database %s has lost its MANIFEST', async (lock) => {
    const member = await stopped();
    const image = new Map([...member.image].filter(([path]) => !path.startsWith(`${lock}/MANIFEST`)));

    expect(await member.verdictOn(image)).toBe('whole');
  });

  it('is refused by a version that knows only level 2, which changes no data', async () => {
    const member = await RecordedMember.with('LevelDB');
    await member.raiseLevel(3);
    await member.machine.stop();
    const files = (): unknown =>
      [...member.image]
        .filter(([path]) => !path.startsWith('lock/'))
        .map(([path, bytes]) => path + bytes.toString('hex'));
    const before = files();

    await expect(member.machine.open({ levelMax: 2 })).rejects.toMatchObject({ code: 'NEWER_FORMAT' });

    expect(files()).toEqual(before);
  });

  it('does not open as an empty node if only the segments are left', async () => {
    const { machine } = await stopped();
    for (const name of ['identity.json', 'watermark.a', 'watermark.b', 'table-1']) {
      await rm(machine.path(name), { recursive: true });
    }

    await expect(machine.open()).rejects.toMatchObject({ code: 'IDENTITY_LOST' });
  });

  it('is blank after a reset, and quarantined if the segments are put back', async () => {
    const { machine } = await stopped();

    await asked((done) => resetDataDir(machine.dataDir, done));

    expect(await readdir(machine.path('quarantine', 'reset-1', 'segments'))).toContain('00000001.seg');
    expect((await machine.open()).found.kind).toBe('blank');
    await machine.stop();
    await mkdir(machine.path('segments'));
    expect((await machine.open()).found.kind).toBe('quarantined');
  });

  it('is copied whole for a backup', async () => {
    const member = await stopped();
    const copy = join(member.machine.root, 'copy');
    await mkdir(copy);

    await asked((done) => copyDataDir(member.machine.dataDir, copy, done));

    expect(await member.verdictOn(imageOf(copy))).toBe('whole');
  });
});
