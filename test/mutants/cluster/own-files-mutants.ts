import type { Mutant } from '../mutant.ts';

const store = { tests: ['test/storage/own-files.real.test.ts'] };
const watch = { tests: ['test/storage/directory/directory-watch.test.ts'] };
const fleet = { tests: ['test/host/auto-join/own-directory.real.test.ts'] };

/** Bugs that let a process start a node on other files than its own and latest ones. */
export const ownFilesMutants: readonly Mutant[] = [
  {
    id: 'own-files-not-demanded',
    guard: 'a store that reopens a directory never starts blank',
    in: 'OwnFiles',
    find: '    if (loss !== undefined) throw loss;\n',
    plant: '',
    killer: store,
  },
  {
    id: 'own-files-any-inode',
    guard: 'a store that reopens a directory refuses a copy of it',
    in: 'KnownFiles',
    find: 'this.#compare(data, files, inodeOf)',
    plant: "this.#compare(data, files, () => '')",
    killer: store,
  },
  {
    id: 'own-files-earlier-log',
    guard: 'a store that reopens a directory demands all that the previous one has acknowledged',
    in: 'recover',
    find: 'compareWithMark(options.acknowledged, found, entries)',
    plant: 'compareWithMark(foundMark, found, entries)',
    killer: store,
  },
  {
    id: 'own-files-loss-hidden-by-lock',
    guard: 'the loss of the lock file does not hide that of data',
    in: 'KnownFiles',
    find: 'if (lossOfData !== undefined) return lossOfData;',
    plant: 'if (lossOfData !== undefined) return losses[0];',
    killer: watch,
  },
  {
    id: 'own-files-empty-write-ahead-log',
    guard: 'no write-ahead log stays empty, where a clean-up would remove it',
    in: 'openWithData',
    find: '    batch.del(unusedKey);\n',
    plant: '',
    killer: store,
  },
  {
    id: 'own-files-removed-write-ahead-log',
    guard: 'a store does not write to a write-ahead log that was removed while it was still empty',
    in: 'openWithBatch',
    find: 'if ((await readdir(path)).some(',
    plant: 'if (opens === 0 || (await readdir(path)).some(',
    killer: store,
  },
  {
    id: 'own-files-unguarded-new-table',
    guard: 'a new table is not written to a write-ahead log that was removed while it was still empty',
    in: 'TableDatabase',
    find: 'await openWithData(place.path, place.options);',
    plant: "await (await import('../leveldb/database.ts')).openDatabase(place.path, place.options);",
    killer: store,
  },
  {
    id: 'own-files-copy-for-blank-node',
    guard: 'a node that was to start blank does not start on data that have appeared since',
    in: 'OwnDirectory',
    find: "mustBeBlank !== ((await this.#data()) === 'none')",
    plant: "!mustBeBlank && (await this.#data()) === 'none'",
    killer: fleet,
  },
  {
    id: 'half-copied-data-opened',
    guard: 'no node starts on late data whose copy a store finds incomplete',
    in: 'opensAsIncomplete',
    find: "outcome.value.kind !== 'member'",
    plant: 'false',
    killer: { tests: ['test/host/auto-join/late-data.real.test.ts'] },
  },
  {
    id: 'half-copied-directory-locked',
    guard: 'a blank node writes nothing into a directory in which files have appeared',
    in: 'OwnDirectory',
    find: '    if (await this.#haveFilesAppeared()) return undefined;\n',
    plant: '',
    killer: { tests: ['test/host/auto-join/late-data.real.test.ts'] },
  },
  {
    id: 'half-copied-data-not-sought',
    guard: 'a process goes on looking at data that are incomplete',
    in: 'JoiningProcess',
    find: 'isIncomplete || (isBlank',
    plant: 'false || (isBlank',
    killer: { tests: ['test/host/auto-join/late-data.real.test.ts'] },
  },
];
