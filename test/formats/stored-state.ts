import type { Entry, Restored } from '../../raft/index.ts';
import { defaultTableLimits, knownLevels } from '../../src/commands/index.ts';
import { decodeBatch } from '../../src/node/state/batch-codec.ts';
import { TableLoader } from '../../src/node/state/table-loader.ts';
import type { Table } from '../../src/table/index.ts';
import {
  type Callback,
  chainOf,
  type Identity,
  LevelDbStore,
  type Opened,
  type TimeMark,
} from '../../storage/index.ts';

/** The outcome of a call of the store as a promise. */
export const settled = <T>(start: (done: Callback<T>) => void): Promise<T> =>
  new Promise((resolve, reject) => {
    start((outcome) => (outcome.ok ? resolve(outcome.value) : reject(outcome.error)));
  });

export interface StoredState {
  readonly identity: Identity;
  readonly restored: Restored;
  /** With all entries of the log. */
  readonly table: Table;
  readonly rowLetters: string;
  readonly timeMark: TimeMark | undefined;
}

/** Opens the data directory of a member, and closes it again. */
export async function readState(dataDir: string, nodeId: string): Promise<StoredState> {
  const store = new LevelDbStore({ dataDir, nodeId, chainOf, levelMax: knownLevels.max });
  const stored = new TableLoader(defaultTableLimits);
  const letters = new Set<string>();
  const opened = await settled<Opened>((done) =>
    store.open((rows) => {
      for (const { key } of rows) letters.add(String.fromCharCode(key[0] ?? 0));
      stored.add(rows);
    }, done),
  );
  await settled((done) => store.close(done));
  if (opened.kind !== 'member') throw new Error(`the directory is ${opened.kind}, expected a member's`);
  const finished = stored.finish();
  if (!finished.ok) throw finished.error;
  const { identity, restored } = opened;
  for (const entry of restored.entries) {
    if (entry.index > restored.checkpoint.position.index) applyEntry(finished.value, entry);
  }
  return {
    identity,
    restored,
    table: finished.value,
    rowLetters: [...letters].sort().join(''),
    timeMark: store.timeMark,
  };
}

/** Records a feature level in the data directory of a member. */
export async function raiseStoredLevel(dataDir: string, nodeId: string, level: number): Promise<void> {
  const store = new LevelDbStore({ dataDir, nodeId, levelMax: level });
  await settled<Opened>((done) => store.open(() => undefined, done));
  await settled((done) => store.raiseLevel(level, done));
  await settled((done) => store.close(done));
}

export function applyEntry(table: Table, { kind, index, payload }: Pick<Entry, 'kind' | 'index' | 'payload'>): void {
  if (kind !== 'commands') return;
  const { stamp, commands } = decodeBatch(payload);
  for (const command of commands) table.apply(index, stamp, command, () => undefined);
}
