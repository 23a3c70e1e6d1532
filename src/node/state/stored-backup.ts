import type { Opened, Store } from '../../../storage/index.ts';
import { defaultTableLimits, factText, levelOfFacts } from '../../commands/index.ts';
import type { BackupPage } from '../../gateway/index.ts';
import { asError } from '../failure.ts';
import { decodeBatch } from './batch-codec.ts';
import { TableLoader } from './table-loader.ts';

/** What a stopped node can tell of its cluster. */
export interface StoredBackup {
  readonly clusterId: string;
  /** All facts in one page. */
  readonly page: BackupPage;
}

type Done = (
  outcome: { readonly ok: true; readonly value: StoredBackup } | { readonly ok: false; readonly error: Error },
) => void;

/**
 * Reads a backup from the store of a stopped node, and closes it. It includes all entries of the log. Some of the last ones
 * may not have been committed: their requests had no answer, so their outcome is unknown anyway.
 */
export function readStoredBackup(store: Store, done: Done): void {
  const table = new TableLoader(defaultTableLimits);
  store.open(
    (rows) => table.add(rows),
    (outcome) => {
      store.close(() => {
        if (!outcome.ok) return done(outcome);
        try {
          done({ ok: true, value: backupIn(outcome.value, table) });
        } catch (error) {
          done({ ok: false, error: asError(error) });
        }
      });
    },
  );
}

function backupIn(opened: Opened, loader: TableLoader): StoredBackup {
  if (opened.kind === 'quarantined')
    throw new Error(`this node is quarantined, so its data cannot be used as a backup: ${opened.reason}`);
  const { clusterId } = opened.identity;
  if (opened.kind === 'blank' || clusterId === undefined) throw new Error('this node belongs to no cluster yet');
  const loaded = loader.finish();
  if (!loaded.ok) throw loaded.error;
  const table = loaded.value;
  const { checkpoint, entries } = opened.restored;
  for (const { index, kind, payload } of entries) {
    if (index <= checkpoint.position.index || kind !== 'commands') continue;
    const { stamp, commands } = decodeBatch(payload);
    for (const command of commands) table.apply(index, stamp, command, () => undefined);
  }
  if (table.isSealed || (table.seal.phase === 'none' && !table.hasHadSessions)) {
    throw new Error(
      'this node has not seen any session, or has not received the complete restore of its cluster: use another node',
    );
  }
  const { counters, others, sessionTtlMax } = table.facts();
  const facts = [counters, ...others].map(factText);
  const { term, index } = entries.at(-1) ?? checkpoint.position;
  return { clusterId, page: { level: levelOfFacts(others), term, index, sessionTtlMax, facts, hasMore: false } };
}
