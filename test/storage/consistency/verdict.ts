import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { Restored } from '../../../raft/index.ts';
import { LevelDbStore, StorageError } from '../../../storage/index.ts';
import { readLog } from '../../../storage/leveldb/write-ahead-log.ts';
import { asked, entriesAfter, openStore, type Found as StoreFound, write } from '../samples.ts';
import { copiesRoot, type Image, imageOf, writeImage } from './image.ts';
import type { ExpectedStates, LogState } from './store-recorder.ts';

/** The result of opening a directory. */
export type Verdict =
  /** All acknowledged data exists. */
  | { readonly kind: 'whole' }
  /** The log lacks its newest writes, and the watermark does not cover them. This is an incomplete last write. */
  | { readonly kind: 'tail lost' }
  /** The rows are from an older checkpoint, and the log has all later entries. */
  | { readonly kind: 'older checkpoint' }
  /** The store returned a typed error or is in quarantine, and the damaged files still exist. */
  | { readonly kind: 'refused'; readonly reason: string }
  /** Data is missing or wrong, and the store has not detected it. */
  | { readonly kind: 'violation'; readonly what: string };

/** A directory, and the states that its store has acknowledged. */
export interface ExpectedDirectory {
  readonly image: Image;
  readonly expected: ExpectedStates;
}

const violation = (what: string): Verdict => ({ kind: 'violation', what });

/** A timer that never fires, so that only writes update the watermark. */
export const never = (): { cancel(): void } => ({ cancel: () => undefined });

/** The error codes for damaged data. Errors of the disk are not among them. */
const refusals = new Set(['CORRUPT_STORAGE', 'IDENTITY_LOST', 'NEWER_FORMAT', 'WRONG_NODE', 'DATA_DIR_UNSAFE']);

let copies = 0;

/** Opens a copy of `image`, and compares it with the expected states. */
export async function checkDirectory(image: Image, { image: before, expected }: ExpectedDirectory): Promise<Verdict> {
  copies += 1;
  const dataDir = join(copiesRoot, `holdfast-copy-${process.pid}-${copies}`);
  writeImage(image, dataDir);
  try {
    return await opened(dataDir, image, { image: before, expected });
  } finally {
    rmSync(dataDir, { recursive: true, force: true });
  }
}

async function opened(dataDir: string, image: Image, before: ExpectedDirectory): Promise<Verdict> {
  const store = new LevelDbStore({ dataDir, nodeId: 'n1', levelMax: 3, after: never });
  let reason: string;
  try {
    const found = await openStore(store);
    if (found.kind === 'blank') return violation('an empty node under an old identity');
    if (found.kind === 'member') return await checked(found, store, { dataDir, expected: before.expected });
    reason = found.reason;
  } catch (error) {
    if (!(error instanceof StorageError)) return violation(`an error without a type: ${String(error)}`);
    if (!refusals.has(error.code) && !/EISDIR|Is a directory/.test(error.message))
      return violation(`${error.code}: ${error.message}`);
    reason = `${error.code}: ${error.message}`;
  } finally {
    await asked<void>((done) => store.close(done));
  }
  const gone = missingEvidence(dataDir, image, before.image);
  return gone === undefined ? { kind: 'refused', reason } : violation(`${gone} is gone after: ${reason}`);
}

type Found = Extract<StoreFound, { readonly kind: 'member' }>;

async function checked(
  found: Found,
  store: LevelDbStore,
  { dataDir, expected }: { readonly dataDir: string; readonly expected: ExpectedStates },
): Promise<Verdict> {
  const { restored, rows } = found;
  const state = expected.logs.findLastIndex((log) => agrees(log, restored));
  const log = expected.logs[state];
  if (log === undefined) return violation(`a log that never was: ${summary(restored)}`);
  const { acknowledged, floor, isWatermarkDamaged = false } = expected;
  if (state < floor) return violation(`state ${state} of the log, although the watermark vouches for ${floor}`);
  const promised = expected.logs[acknowledged]?.hardState;
  if (state < acknowledged && !isWatermarkDamaged && !isDeepStrictEqual(log.hardState, promised))
    return violation('a vote or term is gone');
  const { position } = restored.checkpoint;
  const table = expected.tables.findLastIndex(
    (one) => one.table === log.table && isDeepStrictEqual([one.position, one.rows], [position, rows]),
  );
  if (table < 0) return violation(`rows that never were, at ${position.index}`);
  if (position.index < restored.base.index) return violation('rows older than the beginning of the log');
  if (state < acknowledged) return await acceptsWrites(found, store, dataDir);
  const promisedRows = expected.tables[expected.checkpointed];
  const isOlder = table < expected.checkpointed && promisedRows?.table === log.table;
  return { kind: isOlder ? 'older checkpoint' : 'whole' };
}

const agrees = (log: LogState, found: Restored): boolean =>
  log.entries.length === found.entries.length &&
  isDeepStrictEqual([log.hardState, log.base], [found.hardState, found.base]) &&
  isDeepStrictEqual(log.entries, found.entries);

const summary = ({ hardState, base, entries }: Restored): string =>
  `term ${hardState.term}, vote ${hardState.votedFor}, ${entries.length} entries after ${base.index}`;

/** After an incomplete write was removed, new writes must survive the next start. */
async function acceptsWrites({ restored }: Found, store: LevelDbStore, dataDir: string): Promise<Verdict> {
  const more = entriesAfter(restored.entries.at(-1) ?? restored.base, 1, { bytes: 100 });
  const hardState = { term: Math.max(1, restored.hardState.term), votedFor: restored.hardState.votedFor };
  await write(store, { hardState, entries: more });
  await asked<void>((done) => store.close(done));
  const again = new LevelDbStore({ dataDir, nodeId: 'n1', levelMax: 3, after: never });
  try {
    const found = await openStore(again);
    const entries = found.kind === 'member' ? found.restored.entries : [];
    if (!isDeepStrictEqual(entries, [...restored.entries, ...more]))
      return violation('a write after a torn tail is gone');
    return { kind: 'tail lost' };
  } finally {
    await asked<void>((done) => again.close(done));
  }
}

/**
 * Returns a damaged file that no longer exists after the error, neither in place nor as a copy. LevelDB may have
 * converted its undamaged logs to table files or another MANIFEST, which is correct.
 */
function missingEvidence(dataDir: string, image: Image, sample: Image): string | undefined {
  // LevelDB removes table files that are not in the MANIFEST.
  const isNamed = [...image].every(([path, bytes]) => !path.includes('MANIFEST') || sample.get(path)?.equals(bytes));
  const contents = new Set([...imageOf(dataDir).values()].map((bytes) => bytes.toString('latin1')));
  return [...image].find(([path, bytes]) => {
    if (!/^(log|segments|table-\d+)\/(\d|MANIFEST)|^watermark/.test(path) || bytes.length === 0) return false;
    if (sample.get(path)?.equals(bytes) || (path.endsWith('.ldb') && !isNamed)) return false;
    if (/\d\.log$|MANIFEST/.test(path) && readLog(bytes).damage === undefined) return false;
    return !contents.has(bytes.toString('latin1'));
  })?.[0];
}
