import type { Position } from '../../../raft/index.ts';
import { type Fact, factText } from '../../commands/index.ts';
import type { BackupPage, Query } from '../../gateway/index.ts';
import { BoundedMap, type Clock, type Timer } from '../../platform/index.ts';
import type { Table } from '../../table/index.ts';
import type { Applier } from './applier.ts';

interface Snapshot extends Omit<BackupPage, 'facts' | 'hasMore'> {
  readonly facts: readonly Fact[];
  timer: Timer;
}

/** The most backups that are read at the same time. One more ends the oldest. */
const snapshotsMax = 4;

/** How long a backup is kept after its last page was read, in milliseconds. */
const keptMs = 30_000;

/** The approximate size of an ordinary page, as it is sent. On a slow link, larger pages would delay other messages. */
const ordinaryPageBytes = 256 * 1024;

/** Larger pages would hold up the event loop. */
const longPageBytes = 1024 * 1024;

/** Answers queries for backups. All pages of a backup show the table at the time of the first, whatever happens since. */
export class BackupPages {
  readonly #clock: Clock;
  readonly #snapshots = new BoundedMap<string, Snapshot>(snapshotsMax, ({ timer }) => timer.cancel());

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Null: this node does not have the backup any more, or never had it. */
  read(
    { backup, from, pageBytes = 0 }: Query & { readonly kind: 'backup' },
    { table, head }: Pick<Applier, 'table' | 'head'>,
  ): BackupPage | null {
    const snapshot = from === 0 ? this.#take(backup, table, head.position) : this.#snapshots.get(backup);
    if (snapshot === undefined) return null;
    snapshot.timer.cancel();
    snapshot.timer = this.#expiry(backup);
    const facts: string[] = [];
    let bytesLeft = Math.max(ordinaryPageBytes, Math.min(pageBytes, longPageBytes));
    for (let at = from; at < snapshot.facts.length && bytesLeft > 0; at += 1) {
      const fact = snapshot.facts[at];
      if (fact === undefined) break;
      const text = factText(fact);
      facts.push(text);
      bytesLeft -= Buffer.byteLength(JSON.stringify(text));
    }
    const { level, term, index, sessionTtlMax } = snapshot;
    return { level, term, index, sessionTtlMax, facts, hasMore: from + facts.length < snapshot.facts.length };
  }

  close(): void {
    for (const backup of [...this.#snapshots.keys()]) this.#drop(backup);
  }

  #take(backup: string, table: Table, { term, index }: Position): Snapshot {
    this.#drop(backup);
    const { counters, others, sessionTtlMax } = table.facts();
    const facts = [counters, ...others];
    const snapshot = { level: table.level, term, index, sessionTtlMax, facts, timer: this.#expiry(backup) };
    this.#snapshots.set(backup, snapshot);
    return snapshot;
  }

  #expiry(backup: string): Timer {
    return this.#clock.after(keptMs, () => this.#drop(backup));
  }

  #drop(backup: string): void {
    this.#snapshots.get(backup)?.timer.cancel();
    this.#snapshots.delete(backup);
  }
}
