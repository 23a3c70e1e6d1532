import type { Position, Restored } from '../../../raft/index.ts';
import type { Store } from '../../../storage/index.ts';
import { bootClockStepMs, type Clock } from '../../platform/index.ts';
import type { EarlierRun, LimitClock } from './limit-clock.ts';

export interface TimeMarksDeps {
  readonly store: Pick<Store, 'timeMark' | 'writeTimeMark'>;
  readonly clock: Pick<Clock, 'now' | 'sinceBoot'>;
}

/**
 * Lets the only voter of a cluster count the time between its runs. In a larger cluster, other nodes go on counting.
 *
 * A time mark says by the boot clock when the log up to one entry had been applied. That stays true whatever happens later, so
 * a mark may be old, and is never removed. A start uses it only if it reads the same clock, and its log has that entry:
 *
 *   1. A script takes a lease of 60 s in entry 7, marks that entry at 1,000 s since boot, and is killed.
 *   2. A release that writes no marks takes another lease in entry 12.
 *   3. A start at 1,070 s since boot counts 70 s for the first lease, and nothing for the second.
 */
export class TimeMarks {
  readonly #deps: TimeMarksDeps;
  #marked: { readonly index: number; readonly changedAt: number; readonly recordedAt: number } | undefined;

  constructor(deps: TimeMarksDeps) {
    this.#deps = deps;
  }

  /** What the stored mark proves about this log, in the time of this process. Undefined if it proves nothing. */
  earlierRun(restored: Restored, appliedIndex: () => number): EarlierRun | undefined {
    const { store, clock } = this.#deps;
    const mark = store.timeMark;
    if (mark === undefined || !willApply(restored, mark)) return undefined;
    const boot = clock.sinceBoot?.();
    if (boot?.clockId !== mark.clockId || boot.ms < mark.sinceBootMs) return undefined;
    // `now` is read last, so that a pause in between shortens the time that is counted.
    const markedAt = clock.now() - Math.max(0, boot.ms - mark.sinceBootMs - bootClockStepMs);
    return {
      changedAt: markedAt - mark.changeAgeMs,
      recordedAt: markedAt - mark.recordAgeMs,
      hasAppliedNextEntry: () => appliedIndex() < mark.index,
    };
  }

  /** Call it at the end of each turn. The first call of a run writes a mark in any case, which opens the file. */
  turnEnded(position: Position, limits: LimitClock): void {
    const marked = this.#marked;
    if (limits.changedAt !== marked?.changedAt || limits.recordedAt !== marked?.recordedAt)
      this.#write(position, limits);
  }

  /** A mark is of no use once a checkpoint has passed it, so it follows the log while limits run. */
  sweep(position: Position, limits: LimitClock): void {
    if (position.index !== this.#marked?.index && !limits.isIdle) this.#write(position, limits);
  }

  #write({ index, chain }: Position, { changedAt, recordedAt }: LimitClock): void {
    const { store, clock } = this.#deps;
    this.#marked = { index, changedAt, recordedAt };
    // `now` is read first, for the same reason as above.
    const now = clock.now();
    const boot = clock.sinceBoot?.();
    if (boot === undefined) return;
    const ages = { changeAgeMs: Math.floor(now - changedAt), recordAgeMs: Math.floor(now - recordedAt) };
    store.writeTimeMark?.({ clockId: boot.clockId, sinceBootMs: boot.ms, index, chain, ...ages });
  }
}

/** Whether the table will pass through the marked state. A later checkpoint may have limits that began after the mark. */
function willApply({ checkpoint, base, entries }: Restored, { index, chain }: Omit<Position, 'term'>): boolean {
  if (index < checkpoint.position.index) return false;
  const found = index === checkpoint.position.index ? checkpoint.position : entries[index - base.index - 1];
  return found?.chain === chain;
}
