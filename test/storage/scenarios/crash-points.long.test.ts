import { beforeAll, describe, expect, test } from 'vitest';
import {
  changedPaths,
  copiesDuring,
  type DirectoryCopy,
  expectedBetween,
  intervals,
  mixedImage,
} from '../consistency/directory-copies.ts';
import { changed, type Image } from '../consistency/image.ts';
import { StoreRecorder } from '../consistency/store-recorder.ts';
import { checkDirectory, never, type Verdict } from '../consistency/verdict.ts';
import { LevelDbMachine } from '../leveldb-machine.ts';
import { asked, entriesAfter, genesis, start } from '../samples.ts';

const termOne = { term: 1, votedFor: 'a/1' };

/** Copies of a directory after each write. The writes use all operations of a store. */
let copies: readonly DirectoryCopy[];
beforeAll(async () => {
  const sender = await LevelDbMachine.make({ after: never });
  const { store } = await sender.open();
  await asked((done) => store.form(genesis, done));
  const other = new StoreRecorder(store);
  await other.write({ hardState: termOne, entries: entriesAfter(start, 90) });
  const rows = { new: 'row', other: 'row'.repeat(40) };
  await other.checkpoint(other.at(85), rows);
  copies = await copiesDuring(async (recorder, acknowledged) => {
    const step = async (act: () => Promise<unknown>): Promise<void> => {
      await act();
      acknowledged();
    };
    await step(() => recorder.write({ hardState: termOne }));
    await step(() => recorder.write({ entries: entriesAfter(start, 60, { bytes: 40 }) }));
    await step(() => recorder.write({ truncateFrom: 51 }));
    const second = entriesAfter(recorder.at(45), 20, { term: 2 });
    await step(() =>
      recorder.write({ hardState: { term: 2, votedFor: undefined }, truncateFrom: 46, entries: second }),
    );
    await step(() => recorder.checkpoint(recorder.at(50), { old: 'row', gone: 'soon' }));
    await step(() => recorder.checkpoint(recorder.at(60), { gone: undefined, more: 'rows' }));
    await step(() => recorder.write({ base: recorder.at(55) }));
    await step(() => recorder.write({ hardState: { term: 3, votedFor: 'b/1' } }));
    await step(() => recorder.write({ entries: entriesAfter(recorder.last, 2, { term: 3 }) }));
    // An open snapshot keeps the old table on the disk.
    recorder.store.readSnapshot();
    const head = await recorder.receive(store);
    acknowledged();
    await step(() => recorder.install(head, rows));
    await step(() => recorder.write({ entries: entriesAfter(recorder.last, 1, { term: 3 }) }));
  });
  await sender.remove();
});

async function verdicts(
  images: readonly Image[],
  pair: readonly [DirectoryCopy, DirectoryCopy],
): Promise<readonly Verdict[]> {
  const found: Verdict[] = [];
  for (const image of images) found.push(await checkDirectory(image, expectedBetween(pair)));
  return found;
}

const subsetsOf = (paths: readonly string[]): readonly (readonly string[])[] =>
  Array.from({ length: 2 ** paths.length }, (_, bits) => paths.filter((_path, place) => (bits >> place) % 2 === 1));

const violationsIn = (found: readonly Verdict[]): readonly Verdict[] =>
  found.filter(({ kind }) => kind === 'violation');

describe('a crash between two acknowledged writes', () => {
  test('leaves all acknowledged data in the files (S101)', async () => {
    for (const { image, expected } of copies) {
      expect(await checkDirectory(image, { image, expected })).toEqual({ kind: 'whole' });
    }
  });

  test('leaves the state before or after the write, whichever files reached the disk (S64, S80)', async () => {
    const refusals: number[] = [];
    for (const pair of intervals(copies)) {
      const paths = changedPaths(pair);
      const found = await verdicts(
        subsetsOf(paths.slice(0, 6)).map((set) => mixedImage(pair, set)),
        pair,
      );

      expect(violationsIn(found)).toEqual([]);
      expect(found.filter(({ kind }) => kind === 'tail lost')).toEqual([]);
      refusals.push(found.filter(({ kind }) => kind === 'refused').length);
    }
    // A newer watermark with an older log is detected. The order of syncs makes this impossible in practice.
    expect(Math.max(...refusals)).toBeGreaterThan(0);
  });

  test('leaves the state before or after the write, wherever it truncates a write of LevelDB (S80, S95)', async () => {
    let cuts = 0;
    for (const pair of intervals(copies)) {
      for (const path of changedPaths(pair).filter((file) => /^(log|table-\d+)\/\d+\.log$/.test(file))) {
        const images = tornBetween(pair, path);
        const found = await verdicts(images, pair);

        expect(found.filter(({ kind }) => kind !== 'whole')).toEqual([]);
        cuts += images.length;
      }
    }
    expect(cuts).toBeGreaterThan(100);
  });

  test('during the write of a watermark leaves the other watermark intact', async () => {
    for (const pair of intervals(copies)) {
      for (const path of changedPaths(pair).filter((file) => file.startsWith('watermark'))) {
        const bytes = pair[1].image.get(path) ?? Buffer.alloc(0);
        const torn = [0, 1, 40, 1_023].map((at) => bytes.subarray(0, at)).concat(Buffer.alloc(bytes.length));
        const logs = changedPaths(pair).filter((file) => file !== path);
        const images = torn.map((half) => changed(mixedImage(pair, logs), new Map([[path, half]])));

        expect(new Set((await verdicts(images, pair)).map(({ kind }) => kind))).toEqual(new Set(['whole']));
      }
    }
  });
});

/** Versions of the file with an incomplete last write: truncated, filled with zeros, or with one page of zeros. */
function tornBetween(pair: readonly [DirectoryCopy, DirectoryCopy], path: string): readonly Image[] {
  const [before, after] = pair;
  const length = before.image.get(path)?.length ?? 0;
  const grown = after.image.get(path) ?? Buffer.alloc(0);
  const count = grown.length - length;
  const places = Array.from({ length: 7 }, (_, part) => length + Math.floor((count * part) / 7)).concat(
    grown.length - 1,
  );
  return places.flatMap((at) => {
    const cut = grown.subarray(0, at);
    const zeros = Buffer.concat([cut, Buffer.alloc(grown.length - at)]);
    return [cut, zeros].map((torn) => changed(before.image, new Map([[path, torn]])));
  });
}
