import { type Fact, factText, levelOfFacts } from '../../commands/index.ts';
import { type BackupPage, defaultPageLimits } from '../../gateway/index.ts';
import { BoundedMap, type Clock, type Timer } from '../../platform/index.ts';
import type { Steps } from '../../table/index.ts';
import type { Applier } from './applier.ts';

interface Snapshot extends Omit<BackupPage, 'facts' | 'hasMore'> {
  readonly facts: readonly Fact[];
  timer: Timer;
}

/** The most backups that are read at the same time. One more ends the oldest. */
const snapshotsMax = 4;

/** How long a backup is kept after its last page was read, in milliseconds. */
const keptMs = 30_000;

/** Answers queries for backups. All pages of a backup show the table at one position in the log, whatever happens since. */
export class BackupPages {
  readonly #clock: Clock;
  readonly #pageBytes: number;
  readonly #snapshots = new BoundedMap<string, Snapshot>(snapshotsMax, ({ timer }) => timer.cancel());

  constructor(clock: Clock, pageBytes: number = defaultPageLimits.backupBytes) {
    this.#pageBytes = pageBytes;
    this.#clock = clock;
  }

  /** Copies the table for a new backup, as of a moment during these steps. */
  *take(backup: string, applier: Pick<Applier, 'table' | 'head'>, factsPerStep?: number): Steps<void> {
    const copy = yield* copyOf(applier, factsPerStep);
    this.#drop(backup);
    this.#snapshots.set(backup, { ...copy, timer: this.#expiry(backup) });
  }

  /** Null: this node does not have the backup any more, or never had it. */
  read({ backup, from }: { readonly backup: string; readonly from: number }): BackupPage | null {
    const snapshot = this.#snapshots.get(backup);
    if (snapshot === undefined) return null;
    snapshot.timer.cancel();
    snapshot.timer = this.#expiry(backup);
    const facts: string[] = [];
    let bytes = 0;
    for (let at = from; at < snapshot.facts.length && bytes < this.#pageBytes; at += 1) {
      const fact = snapshot.facts[at];
      if (fact === undefined) break;
      const text = factText(fact);
      facts.push(text);
      bytes += Buffer.byteLength(JSON.stringify(text));
    }
    const { level, term, index, sessionTtlMax } = snapshot;
    return { level, term, index, sessionTtlMax, facts, hasMore: from + facts.length < snapshot.facts.length };
  }

  close(): void {
    for (const backup of [...this.#snapshots.keys()]) this.#drop(backup);
  }

  #expiry(backup: string): Timer {
    return this.#clock.after(keptMs, () => this.#drop(backup));
  }

  #drop(backup: string): void {
    this.#snapshots.get(backup)?.timer.cancel();
    this.#snapshots.delete(backup);
  }
}

function* copyOf(applier: Pick<Applier, 'table' | 'head'>, factsPerStep?: number): Steps<Omit<Snapshot, 'timer'>> {
  for (;;) {
    const { table } = applier;
    const sorting = yield* table.scanFacts(factsPerStep);
    // The leader's snapshot has replaced the table meanwhile, so the position is not that of the facts.
    if (applier.table !== table) continue;
    const { term, index } = applier.head.position;
    const { counters, others, sessionTtlMax } = yield* sorting;
    const level = yield* levelInSteps(others, factsPerStep);
    const first: readonly Fact[] = [counters];
    return { level, term, index, sessionTtlMax, facts: first.concat(others) };
  }
}

function* levelInSteps(facts: readonly Fact[], factsPerStep: number = facts.length): Steps<number> {
  let level = levelOfFacts([]);
  for (let at = 0; at < facts.length; at += factsPerStep) {
    if (at > 0) yield;
    level = Math.max(level, levelOfFacts(facts.slice(at, at + factsPerStep)));
  }
  return level;
}
