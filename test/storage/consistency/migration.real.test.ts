import { readdirSync } from 'node:fs';
import { relative } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { After } from '../../../storage/after.ts';
import { lockDataDir } from '../../../storage/index.ts';
import { systemError, watchFileCalls } from '../file-calls.ts';
import { RecordedMember } from '../recorded-member.ts';
import { changed, fileIn, type Image, writeImage } from './image.ts';
import { never } from './verdict.ts';

const logsOf = ({ machine }: RecordedMember): readonly string[] =>
  readdirSync(machine.dataDir).filter((name) => name === 'log' || name === 'segments');

const filesIn = (image: Image, folder: string): Image =>
  new Map([...image].filter(([path]) => path.startsWith(folder)));

/** A stopped member of level 3 whose log is still in LevelDB. */
async function due(entryBytes = 10): Promise<RecordedMember> {
  const member = await RecordedMember.with('LevelDB');
  await member.append(entryBytes, 100);
  await member.recorder.checkpoint(member.recorder.at(20), { a: '1' });
  await member.recorder.write({ base: member.recorder.at(10) });
  await member.raiseLevel(3);
  await member.machine.stop();
  return member;
}

describe('the migration of the log to segments', () => {
  it('does not happen below level 3', async () => {
    const member = await RecordedMember.with('LevelDB');

    await member.raiseLevel(2);
    await member.restart();

    expect(logsOf(member)).toEqual(['log']);
  });

  it('waits for the next start if the log is not new, and syncs the segments before referencing them', async () => {
    const member = await due();
    expect(logsOf(member)).toEqual(['log']);
    const calls: string[] = [];
    using _ = await watchFileCalls(({ name, path }) =>
      calls.push(`${name} /${relative(member.machine.dataDir, path).replace(/\.json.*/, '')}`),
    );

    await member.restart();

    const identity = ['writeFile /identity', 'sync /identity', 'sync /'];
    const zeros = ['write /segments/next', 'datasync /segments/next'];
    const watermark = ['datasync /watermark.a', 'write /watermark.b', 'datasync /watermark.b'];
    const recovery = ['sync /lock', ...identity, 'sync /log', 'sync /table-1', ...watermark];
    const segments = ['sync /segments/lock', ...zeros, 'sync /segments', 'write /segments/00000001.seg', 'sync /'];
    expect(calls).toEqual([...recovery, ...segments, ...identity, 'sync /']);
    expect(logsOf(member)).toEqual(['segments']);
  });

  it('happens at once in a new node, and loses no concurrent write', async () => {
    const member = await RecordedMember.with('LevelDB');
    let writes = Promise.resolve();
    {
      using _ = await watchFileCalls(({ name }) => {
        if (name === 'sync') writes = writes.then(() => member.append(100));
      });
      await member.raiseLevel(3);
    }
    await writes;

    expect(logsOf(member)).toEqual(['segments']);
    expect(member.recorder.last.index).toBeGreaterThan(5);
    expect(await member.verdictOn(await member.crash())).toBe('whole');
  });

  it('waits for a write in progress', async () => {
    const member = await RecordedMember.with('LevelDB');
    await member.append(10, 5);
    await member.restart();
    const calls: string[] = [];
    let raised: Promise<void> | undefined;
    using _ = await watchFileCalls(async ({ path }) => {
      calls.push(path);
      if (raised !== undefined) return;
      raised = member.raiseLevel(3);
      await expect.poll(() => calls).toContain(member.machine.dataDir);
      // The truncation stays in progress for as long as the whole move takes in another store.
      await RecordedMember.with('segments');
    });

    await member.recorder.write({ truncateFrom: 3 });
    await raised;

    expect(await member.verdictOn(await member.crash())).toBe('whole');
  });

  it('loses nothing by a crash at any step', async () => {
    const member = await due(1_000);
    const images: Image[] = [];
    {
      using _ = await watchFileCalls(() => images.push(member.image));
      await member.restart();
    }
    const moved = await member.crash();
    const [first = moved] = images;
    const halfRemoved = [...filesIn(first, 'log/')].map((file) => new Map([...moved, file]));

    expect(images.length).toBeGreaterThan(12);
    for (const image of [...images, ...halfRemoved]) expect(await member.verdictOn(image)).toBe('whole');
  });

  it.each(['ENOSPC', 'EIO'])('loses nothing by %s at any step', async (code) => {
    const results: string[] = [];
    // The first three calls record the level.
    for (let step = 4; step <= 13; step += 1) {
      const member = await RecordedMember.with('LevelDB');
      await member.append(100);
      let calls = 0;
      using _ = await watchFileCalls(() => {
        calls += 1;
        if (calls === step) throw systemError(code);
      });

      await member.raiseLevel(3).catch(() => undefined);
      results.push(
        await member.append(100).then(
          () => logsOf(member).join(),
          () => 'stopped',
        ),
      );

      expect(await member.verdictOn(await member.crash())).toBe('whole');
    }
    // The identity is replaced after eight of these steps.
    expect(results).toEqual([...Array(8).fill(code === 'ENOSPC' ? 'log' : 'stopped'), 'stopped', 'stopped']);
  });

  it('is postponed while it would use up the reserve of the disk', async () => {
    const member = await due();
    const reasons: string[] = [];

    await member.restart({ reserveBytes: 2 ** 52, postponed: (reason) => reasons.push(reason) });
    await member.append(100);

    expect(reasons).toEqual([expect.stringContaining('lack of disk space')]);
    expect(logsOf(member)).toEqual(['log']);
    await member.restart();
    expect(logsOf(member)).toEqual(['segments']);
    expect(await member.verdictOn(await member.crash())).toBe('whole');
  });

  it('does not happen while an open that has timed out is still running', async () => {
    const member = await due();
    const { machine } = member;
    let timeOut: (() => void) | undefined;
    let release: (() => void) | undefined;
    const after: After = (_ms, fire) => {
      timeOut = fire;
      return never();
    };
    using _ = await watchFileCalls(async ({ path }) => {
      if (path !== machine.dataDir || release !== undefined) return;
      await new Promise<void>((resolve) => {
        release = resolve;
        timeOut?.();
      });
    });
    const lock = await lockDataDir(machine.dataDir, { waitMs: 0 });
    await expect(machine.open({ lock, after })).rejects.toMatchObject({ code: 'OPEN_TIMEOUT' });
    await machine.stop();
    const open = (): Promise<string> => machine.open().then(({ found }) => found.kind, String);

    const beside = await open();
    release?.();

    expect(beside).toContain('is in use');
    await expect.poll(open).toBe('member');
    expect(await member.verdictOn(await member.crash())).toBe('whole');
  });

  it('never falls back to the old log', async () => {
    const member = await due();
    const oldLog = filesIn(member.image, 'log/');
    await member.restart();
    await member.append(100);
    const both = changed(await member.crash(), oldLog);

    expect(await member.verdictOn(both)).toBe('whole');
    expect(await member.verdictOn(new Map([...both].filter(([path]) => !path.startsWith('segments'))))).toBe('refused');
  });

  it('keeps the segments if the pre-migration identity is put back', async () => {
    const member = await due();
    const identity = fileIn(member.image, 'identity.json');
    await member.restart();
    await member.machine.stop();

    writeImage(new Map([['identity.json', identity]]), member.machine.dataDir);

    expect((await member.machine.open()).found.kind).toBe('quarantined');
    expect(logsOf(member)).toEqual(['segments']);
  });
});
