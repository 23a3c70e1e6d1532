import { readFileSync } from 'node:fs';
import { afterEach, describe, expect, test } from 'vitest';
import { entryKey, hardStateKey, headKey, rowsBegin, rowsEnd } from '../../../storage/format/keys.ts';
import { directoryTagOf, encodeHardState, wrapRecord } from '../../../storage/format/record.ts';
import { changedPaths, copiesDuring, expectedBetween, intervals, mixedImage } from '../consistency/directory-copies.ts';
import { changed, type Image, imageOf, writeImage } from '../consistency/image.ts';
import { StoreRecorder } from '../consistency/store-recorder.ts';
import { checkDirectory, never } from '../consistency/verdict.ts';
import { LevelDbMachine, openBare, reasonOf } from '../leveldb-machine.ts';
import { asked, entriesAfter, genesis, lastOf, noWrite, start, write } from '../samples.ts';

const termOne = { term: 1, votedFor: 'a/1' };

const machines: LevelDbMachine[] = [];
afterEach(async () => {
  for (const machine of machines.splice(0)) await machine.remove();
});

async function member(): Promise<{ readonly machine: LevelDbMachine; readonly recorder: StoreRecorder }> {
  const machine = await LevelDbMachine.make({ after: never });
  machines.push(machine);
  const { store } = await machine.open();
  await asked((done) => store.form(genesis, done));
  return { machine, recorder: new StoreRecorder(store) };
}

describe('an incomplete last write after a power loss (S95)', () => {
  /** Lengths near both ends, and near each page, block and header. */
  const cutsOf = (from: number, to: number): readonly number[] =>
    Array.from({ length: to - from }, (_, at) => from + at).filter(
      (at) => at - from < 12 || to - at <= 12 || at % 4_096 < 2 || at % 32_768 > 32_765 || at % 32_768 < 9,
    );

  test.each([1, 4_096, 32_768 - 300, 70_000])(
    'of an entry of %i bytes is dropped, however much remains, and earlier entries are kept',
    async (bytes) => {
      const moments = await copiesDuring(async (recorder, acknowledged) => {
        await recorder.write({ hardState: termOne, entries: entriesAfter(start, 3) });
        acknowledged();
        await recorder.write({ entries: entriesAfter(recorder.last, 1, { bytes }) });
        acknowledged();
      });
      const pair = intervals(moments)[1];
      if (pair === undefined) throw new Error('three moments are needed');
      const path = 'log/000003.log';
      const [whole, from] = [pair[1].image.get(path), pair[0].image.get(path)?.length ?? 0];

      const kinds = new Set<string>();
      for (const at of cutsOf(from, whole?.length ?? 0)) {
        const image = changed(mixedImage(pair, []), new Map([[path, whole?.subarray(0, at)]]));
        kinds.add((await checkDirectory(image, expectedBetween(pair))).kind);
      }

      expect(changedPaths(pair)).toEqual([path]);
      expect(kinds).toEqual(new Set(['whole']));
    },
  );
});

test('of a thousand simultaneous writes only the first is accepted, and a thousand consecutive ones stay in order (S99)', async () => {
  const { machine, recorder } = await member();
  const { store } = recorder;
  const entries = entriesAfter(start, 1_000);
  const order: number[] = [];

  const first = write(store, { hardState: termOne, entries: entries.slice(0, 1) }).then(() => order.push(1));
  const refused = entries.slice(1).filter((entry) => {
    try {
      store.write({ ...noWrite, entries: [entry] }, () => order.push(-1));
      return false;
    } catch {
      return true;
    }
  });
  await first;
  await new Promise<void>((resolve, reject) => {
    const next = (place: number): void => {
      const entry = entries[place];
      if (entry === undefined) resolve();
      else
        store.write({ ...noWrite, entries: [entry] }, (outcome) => {
          order.push(entry.index);
          if (outcome.ok) next(place + 1);
          else reject(outcome.error);
        });
    };
    next(1);
  });

  expect(refused).toHaveLength(999);
  expect(order).toEqual(entries.map(({ index }) => index));
  const copy = await machine.crashed();
  machines.push(copy);
  const { found } = await copy.open();
  expect(found.kind === 'member' && found.restored.entries).toEqual(entries);
});

test('entries that remain after a crash during their deletion have no effect (S100)', async () => {
  const moments = await copiesDuring(async (recorder, acknowledged) => {
    await recorder.write({ hardState: termOne, entries: entriesAfter(start, 300) });
    await recorder.checkpoint(recorder.at(290), {});
    await recorder.write({ base: recorder.at(280) });
    acknowledged();
    for (let round = 0; round < 5; round += 1) {
      await recorder.write({ entries: entriesAfter(recorder.last, 1) });
      acknowledged();
    }
  });

  const leftovers = await Promise.all(moments.slice(1).map(({ image }) => keysUpTo(280, image)));
  for (const pair of intervals(moments).slice(1)) {
    const [path = ''] = changedPaths(pair);
    const [from, whole] = [pair[0].image.get(path)?.length ?? 0, pair[1].image.get(path) ?? Buffer.alloc(0)];
    for (const at of [from, from + 20, (from + whole.length) >> 1, whole.length - 1, whole.length]) {
      const image = changed(pair[0].image, new Map([[path, whole.subarray(0, at)]]));
      expect(await checkDirectory(image, expectedBetween(pair))).toEqual({ kind: 'whole' });
    }
  }

  // Each start removes some of them, and the last one removes the rest.
  expect(leftovers[0]).toBeGreaterThan(leftovers[1] ?? 0);
  expect(leftovers[1]).toBeGreaterThan(0);
  expect(leftovers.at(-1)).toBe(0);
});

/** The number of entries up to `index` that the log still stores. */
async function keysUpTo(index: number, image: Image): Promise<number> {
  const machine = await LevelDbMachine.make();
  machines.push(machine);
  writeImage(image, machine.dataDir);
  const level = await openBare(machine.path('log'));
  const keys = await level.keys({ gte: entryKey(0), lte: entryKey(index) }).all();
  await level.close();
  return keys.length;
}

describe('a hard state (S105)', () => {
  /** Stops a member that has voted in term 2, changes its record of the vote, and opens it again. */
  async function altered(change: (record: Buffer, tag: number) => Buffer | undefined): Promise<LevelDbMachine> {
    const { machine, recorder } = await member();
    await recorder.write({ hardState: termOne, entries: entriesAfter(start, 3) });
    await recorder.write({ hardState: { term: 2, votedFor: 'b/1' } });
    await machine.stop();
    const { clusterId, incarnation } = JSON.parse(readFileSync(machine.path('identity.json'), 'utf8'));
    const level = await openBare(machine.path('log'));
    const record = await level.get(hardStateKey);
    if (record === undefined) throw new Error('no hard state');
    const next = change(record, directoryTagOf(clusterId, incarnation));
    if (next === undefined) await level.del(hardStateKey);
    else await level.put(hardStateKey, next);
    await level.close();
    return machine;
  }

  const rewrapped = (term: number, votedFor?: string) => (_: Buffer, tag: number) =>
    wrapRecord(hardStateKey, tag, encodeHardState({ term, votedFor }));

  test.each<[string, (record: Buffer, tag: number) => Buffer | undefined, RegExp]>([
    [
      'with any bit changed',
      (record) => Buffer.from(record).fill(0xff, record.length - 1),
      /"hard state" fails its checksum/,
    ],
    ['that is cut', (record) => record.subarray(0, 5), /"hard state" is cut short/],
    ['that is gone', () => undefined, /lacks the record "hard state"/],
    [
      'of another life',
      (record, tag) => wrapRecord(hardStateKey, (tag ^ 1) >>> 0, record.subarray(9)),
      /or is another node's/,
    ],
    ['of an older term', rewrapped(1, 'a/1'), /is of term 1 but this node was in 2/],
    ['of the term, but without the vote', rewrapped(2), /but this node was in 2, or had voted/],
    ['of the term, but with another vote', rewrapped(2, 'c/1'), /but this node was in 2, or had voted/],
  ])('%s is quarantined, and never "no vote"', async (_name, change, reason) => {
    const machine = await altered(change);

    expect(await reasonOf(machine)).toMatch(reason);
  });
});

test('an older log that is as long as the acknowledged one is detected by the hash chain (S104)', async () => {
  const { machine, recorder } = await member();
  await recorder.write({ hardState: termOne, entries: entriesAfter(start, 10) });
  const before = imageOf(machine.dataDir);
  await recorder.write({ truncateFrom: 5, entries: entriesAfter(recorder.at(4), 6, { bytes: 17 }) });
  await machine.stop();
  recorder.stopped();
  const image = imageOf(machine.dataDir);
  const older = new Map([...before].filter(([path]) => path.startsWith('log/')));

  const verdict = await checkDirectory(changed(image, older), { image, expected: recorder.expected });

  expect(verdict).toMatchObject({ kind: 'refused', reason: expect.stringContaining('entry 10 is not the one') });
});

test('a log whose bounds include a missing last entry is quarantined (S97)', async () => {
  const { machine, recorder } = await member();
  await recorder.write({ hardState: termOne, entries: entriesAfter(start, 5) });
  const contrast = await machine.crashed();
  machines.push(contrast);
  await machine.stop();
  const level = await openBare(machine.path('log'));
  await level.del(entryKey(5));
  await level.close();

  expect(await reasonOf(contrast)).toBe('opened as member');
  expect(await reasonOf(machine)).toMatch(/the log ends at 4 instead of 5/);
});

describe('a table at rest (S71)', () => {
  async function altered(
    change: (level: Awaited<ReturnType<typeof openBare>>) => Promise<void>,
  ): Promise<LevelDbMachine> {
    const { machine, recorder } = await member();
    await recorder.write({ hardState: termOne, entries: entriesAfter(start, 5) });
    await recorder.checkpoint(recorder.at(2), { a: '1', b: '2' });
    await recorder.checkpoint(recorder.at(4), { c: '3' });
    await machine.stop();
    const level = await openBare(machine.path('table-1'));
    await change(level);
    await level.close();
    return machine;
  }

  test('without its rows or its head, or with a repeated row, is quarantined and not treated as empty', async () => {
    const emptied = await altered((level) => level.clear({ gte: rowsBegin, lt: rowsEnd }));
    const headless = await altered((level) => level.del(headKey));
    const doubled = await altered(async (level) => {
      const [[, record] = []] = await level.iterator({ gte: rowsBegin, lt: rowsEnd }).all();
      if (record !== undefined) await level.put(Buffer.from('0z'), record);
    });
    const bare = await altered((level) => level.clear());

    expect(await reasonOf(emptied)).toMatch(/holds 0 rows, which do not match the 3 it should hold/);
    expect(await reasonOf(headless)).toMatch(/has no head/);
    expect(await reasonOf(doubled)).toMatch(/record of row 7a fails its checksum/);
    expect(await reasonOf(bare)).toMatch(/has no head/);
  });

  test('that was replaced by an empty one is quarantined if the log begins after it', async () => {
    const { machine, recorder } = await member();
    await recorder.write({ hardState: termOne, entries: entriesAfter(start, 5) });
    const before = imageOf(machine.dataDir);
    await recorder.checkpoint(recorder.at(4), { c: '3' });
    await recorder.write({ base: recorder.at(3), entries: entriesAfter(lastOf(recorder.log.entries), 1) });
    await machine.stop();
    recorder.stopped();
    const image = imageOf(machine.dataDir);
    const empty = new Map([...before].filter(([path]) => path.startsWith('table-1/')));

    const verdict = await checkDirectory(changed(image, empty), { image, expected: recorder.expected });

    expect(verdict).toMatchObject({
      kind: 'refused',
      reason: expect.stringMatching(/the table ends at 0, the log begins at 3/),
    });
  });
});
