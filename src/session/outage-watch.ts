import { type Failure, type Gateway, waitingFleet } from '../gateway/index.ts';
import { type Clock, type Logger, report, type Timer } from '../platform/index.ts';

/** How long the cluster must be unreachable before that is logged, in milliseconds. Longer than an election. */
const warnAfterMs = 5_000;

export interface OutageWatchDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Node id or client label. */
  readonly label: string;
  /** Why the cluster cannot be reached; undefined if it can. */
  readonly outage: () => Failure | undefined;
  /** Whether requests wait for an answer. */
  readonly isWaiting: () => boolean;
  /** Whether requests wait for a session, which a cluster opens at once unless it is sealed, or a fleet that waits. */
  readonly isOpening: () => boolean;
  /** For how long that session has been asked for. */
  readonly openingMs: () => number;
  readonly gateway: Pick<Gateway, 'query' | 'fleetTtlMs'>;
}

/** Why requests wait, and what to log when that is over. */
interface Delay {
  readonly text: string;
  readonly end: string;
}

/**
 * Logs once per outage that requests wait for a cluster that is unreachable, full or sealed. Otherwise a call without a timeout
 * would wait without a sign of why. It has no timer while nothing waits.
 */
export class OutageWatch {
  readonly #deps: OutageWatchDeps;
  #timer: Timer | undefined;
  #openQueries = 0;
  /** Whether there was a delay at the last check. */
  #wasOut = false;
  #reported: Delay | undefined;
  #hasReportedFleet = false;
  #isClosed = false;

  constructor(deps: OutageWatchDeps) {
    this.#deps = deps;
  }

  /** A request starts to wait. */
  begin(): void {
    if (!this.#isClosed) this.#timer ??= this.#deps.clock.after(warnAfterMs, () => this.#check());
  }

  /** A query, which needs no session, starts to wait. Call the returned function when it is answered. */
  beginQuery(): () => void {
    this.#openQueries += 1;
    this.begin();
    return () => {
      this.#openQueries -= 1;
    };
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  #check(): void {
    this.#timer = undefined;
    const { outage, isOpening, gateway } = this.#deps;
    const found = outage();
    if (!isOpening()) this.#hasReportedFleet = false;
    if (found?.kind === 'full-leader') {
      this.#logChange({ text: `disk space: ${found.text}`, end: 'no request waits for disk space any more' });
    } else if (found?.code === 'UPGRADE_PENDING') {
      this.#logChange({
        text: `a higher feature level: ${found.text}`,
        end: 'no request waits for the level any more',
      });
    } else if (found !== undefined) {
      this.#logChange({
        text: `a cluster that cannot be reached: ${found.text}`,
        end: 'the cluster can be reached again',
      });
    } else if (isOpening()) {
      gateway.query({ kind: 'status' }, (answer) => {
        if (answer.ok && isSealed(answer.value)) return this.#logChange(seal);
        this.#logChange(undefined);
        if (answer.ok) this.#logFleetWait();
      });
    } else this.#logChange(undefined);
  }

  /** That wait is over before a second check could confirm it, so the age of the request for a session does. */
  #logFleetWait(): void {
    const { gateway, isOpening, openingMs, logger, label } = this.#deps;
    if (this.#isClosed || this.#hasReportedFleet || gateway.fleetTtlMs === undefined) return;
    if (!isOpening() || openingMs() < warnAfterMs / 2) return;
    this.#hasReportedFleet = true;
    logger.warn({ label }, `requests wait, because ${waitingFleet(gateway.fleetTtlMs).text}`);
  }

  #logChange(found: Delay | undefined): void {
    if (this.#isClosed) return;
    const { isWaiting, logger, label } = this.#deps;
    const waits = this.#openQueries > 0 || isWaiting();
    if (found === undefined && this.#reported !== undefined) {
      logger.info({ label }, this.#reported.end);
      this.#reported = undefined;
    }
    if (found !== undefined && this.#wasOut && waits && this.#reported === undefined) {
      this.#reported = found;
      report(logger, { logLevel: 'warn', text: `requests wait for ${found.text}`, about: { label } });
    }
    this.#wasOut = found !== undefined;
    if (this.#wasOut || waits) this.begin();
  }
}

const seal: Delay = {
  text: 'a sealed cluster, which grants nothing until "holdfast restore" or "holdfast unseal"',
  end: 'the cluster is not sealed any more',
};

const isSealed = (status: unknown): boolean =>
  typeof status === 'object' && status !== null && 'isSealed' in status && status.isSealed === true;
