import { type MemberId, nodeIdOf } from '../../../raft/index.ts';
import type { FailedSnapshots } from '../../gateway/index.ts';
import { type Clock, type Logger, LogLimit } from '../../platform/index.ts';
import { snapshotFailures } from '../health/thresholds.ts';
import type { RuntimeOptions } from '../options.ts';

interface Series {
  readonly count: number;
  readonly reason: string;
  readonly firstAt: number;
  readonly lastAt: number;
  readonly warnings: LogLimit;
}

/** How often one series is logged, in milliseconds. */
const warningMs = 60_000;

/** A series is over after this many milliseconds without a failure, for example because its receiver was removed. */
const forgetMs = 300_000;

/**
 * Notices that snapshots for a member keep failing. Each transfer starts from the beginning, so a proxy that limits the
 * size of a request keeps that member from ever catching up, although it answers heartbeats.
 */
export class SnapshotFailures {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #lastingMs: number;
  readonly #series = new Map<MemberId, Series>();

  constructor({ clock, logger, timings }: RuntimeOptions) {
    this.#lastingMs = snapshotFailures.electionTimeouts * timings.electionTimeoutMs;
    this.#clock = clock;
    this.#logger = logger;
  }

  get repeated(): readonly FailedSnapshots[] {
    this.#forgetOld();
    return [...this.#series]
      .filter(([, series]) => this.#isRepeated(series))
      .map(([member, { count, reason }]) => ({ nodeId: nodeIdOf(member), count, reason }));
  }

  failed(to: MemberId, reason: string): void {
    this.#forgetOld();
    const now = this.#clock.now();
    const former = this.#series.get(to) ?? { count: 0, firstAt: now, warnings: new LogLimit({ periodMs: warningMs }) };
    const count = former.count + 1;
    const series = { ...former, count, reason, lastAt: now };
    this.#series.set(to, series);
    if (!this.#isRepeated(series) || !series.warnings.admit(now)) return;
    const nodeId = nodeIdOf(to);
    this.#logger.warn(
      { to: nodeId, count, reason },
      `the snapshot for node ${nodeId} has failed ${count} times in a row, so that node cannot catch up: ` +
        'see its log and its disk, and let a proxy between the nodes pass requests of any size',
    );
  }

  delivered(to: MemberId): void {
    this.#series.delete(to);
  }

  clear(): void {
    this.#series.clear();
  }

  #isRepeated({ count, firstAt, lastAt }: Series): boolean {
    return count >= snapshotFailures.count && lastAt - firstAt >= this.#lastingMs;
  }

  #forgetOld(): void {
    const now = this.#clock.now();
    for (const [member, { lastAt }] of this.#series) if (now - lastAt > forgetMs) this.#series.delete(member);
  }
}
