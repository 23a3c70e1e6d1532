import { LevelDbMachine } from '../leveldb-machine.ts';
import { asked, genesis } from '../samples.ts';
import { changed, type Image, imageOf } from './image.ts';
import { type ExpectedStates, StoreRecorder } from './store-recorder.ts';
import { type ExpectedDirectory, never } from './verdict.ts';

/** A copy of a directory after an acknowledged write, and the expected states at that time. */
export interface DirectoryCopy {
  readonly image: Image;
  readonly expected: ExpectedStates;
}

/** Runs `use` with a new member, and copies its directory each time `acknowledged` is called. */
export async function copiesDuring(
  use: (recorder: StoreRecorder, acknowledged: () => void) => Promise<void>,
  writeBufferBytes?: number,
): Promise<readonly DirectoryCopy[]> {
  const machine = await LevelDbMachine.make({ after: never, ...(writeBufferBytes && { writeBufferBytes }) });
  try {
    const { store } = await machine.open();
    await asked((done) => store.form(genesis, done));
    const recorder = new StoreRecorder(store);
    const copies: DirectoryCopy[] = [];
    const acknowledged = (): void => {
      copies.push({ image: imageOf(machine.dataDir), expected: recorder.expected });
    };
    acknowledged();
    await use(recorder, acknowledged);
    return copies;
  } finally {
    await machine.remove();
  }
}

/** All pairs of consecutive copies. A crash happens between two of them. */
export const intervals = (copies: readonly DirectoryCopy[]): readonly (readonly [DirectoryCopy, DirectoryCopy])[] =>
  copies.slice(1).map((after, place) => [copies[place] ?? after, after] as const);

/**
 * The expected state after a crash between two copies. States of the first one must exist, and those of the second one
 * may exist.
 */
export const expectedBetween = ([before, after]: readonly [DirectoryCopy, DirectoryCopy]): ExpectedDirectory => ({
  image: after.image,
  expected: {
    logs: after.expected.logs,
    tables: after.expected.tables,
    floor: before.expected.floor,
    acknowledged: before.expected.acknowledged,
    checkpointed: before.expected.checkpointed,
  },
});

/** The relevant files that were created, changed or removed between two copies. */
export const changedPaths = ([before, after]: readonly [DirectoryCopy, DirectoryCopy]): readonly string[] =>
  [...new Set([...before.image.keys(), ...after.image.keys()])].filter((path) => {
    if (/^lock\/|\/LOG(\.old)?$/.test(path)) return false;
    const [old, now] = [before.image.get(path), after.image.get(path)];
    return old === undefined || now === undefined || !old.equals(now);
  });

/** The first copy, with the files in `paths` from the second one. */
export const mixedImage = ([before, after]: readonly [DirectoryCopy, DirectoryCopy], paths: readonly string[]): Image =>
  changed(before.image, new Map(paths.map((path) => [path, after.image.get(path)])));
