import type { CoreStatus } from '../../../raft/index.ts';
import type { Driver } from '../driver/driver.ts';
import type { RuntimeOptions } from '../options.ts';

/** The part of its time for which the event loop of a leader may be blocked. */
const allowedPart = 0.25;

/** Leadership must not move around for ever if all processes are busy. */
const electionTimeoutsBetween = 300;

/**
 * Notices a leader whose process blocks its event loop again and again, each time too briefly for an election. Every
 * lock of the cluster would wait for that process.
 */
export class LoopWatch {
  readonly #options: Pick<RuntimeOptions, 'logger' | 'timings'>;
  readonly #driver: Pick<Driver, 'feed' | 'lateMs'>;
  #checkedAt = 0;
  #lateMs = 0;
  /** By how much the process was late beyond the allowed part, since it began to lead or was last on time. */
  #excessMs = 0;
  #handedOverAt = Number.NEGATIVE_INFINITY;

  constructor(options: Pick<RuntimeOptions, 'logger' | 'timings'>, driver: Pick<Driver, 'feed' | 'lateMs'>) {
    this.#options = options;
    this.#driver = driver;
  }

  /** Call it once per heartbeat interval. */
  check({ role, configuration }: CoreStatus, now: number): void {
    const { logger, timings } = this.#options;
    const { electionTimeoutMs } = timings;
    const late = this.#driver.lateMs - this.#lateMs;
    const excess = this.#excessMs + late - allowedPart * (now - this.#checkedAt);
    this.#checkedAt = now;
    this.#lateMs += late;
    this.#excessMs = role === 'leader' && configuration.voters.length > 1 ? Math.max(0, excess) : 0;
    // A single pause of this length has caused an election already.
    if (this.#excessMs < 2 * electionTimeoutMs) return;
    if (now - this.#handedOverAt < electionTimeoutsBetween * electionTimeoutMs) return;
    this.#handedOverAt = now;
    this.#excessMs = 0;
    logger.warn({}, 'the event loop of this process is blocked again and again: another node is to lead the cluster');
    this.#driver.feed({ kind: 'transfer', to: undefined });
  }
}
