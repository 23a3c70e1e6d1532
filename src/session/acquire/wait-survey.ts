import type { Gateway } from '../../gateway/index.ts';
import { RecentAmounts } from '../../platform/index.ts';
import type { AskPosition, WaitReport } from '../requests/reply-handler.ts';
import type { SessionDeps } from '../requests/request-session.ts';

/** The most locks of one request that are asked for. */
const locksMax = 8;

/** How long a refused call waits to learn who holds the lock, in milliseconds. */
const answerMs = 10;

/** The most open queries of a process, and the most timeouts within one to two seconds that do not count as load. */
const quietMax = 64;

/** Finds out what calls have waited for. That only adds to their errors, so nothing is asked under load. */
export class WaitSurveys {
  readonly #deps: Pick<SessionDeps, 'gateway' | 'clock' | 'sends'>;
  readonly #timeouts: RecentAmounts;
  #open = 0;

  constructor(deps: Pick<SessionDeps, 'gateway' | 'clock' | 'sends'>) {
    this.#deps = deps;
    this.#timeouts = new RecentAmounts(deps.clock, 1_000);
  }

  /** For a request that is about to be withdrawn. */
  atTimeout(names: readonly string[], askPosition: AskPosition): WaitReport | undefined {
    return this.#areTimeoutsRare() ? this.#survey(names, askPosition) : undefined;
  }

  /** Asks who holds these locks. Resolves after 10 ms at the latest. `hasTimedOut`: otherwise the call was not to wait. */
  holdersOf(names: readonly string[], hasTimedOut: boolean): Promise<WaitReport> | undefined {
    if (hasTimedOut && !this.#areTimeoutsRare()) return undefined;
    let done = (): void => undefined;
    const survey = this.#survey(names, undefined, () => done());
    if (survey === undefined) return undefined;
    return new Promise((resolve) => {
      const timer = this.#deps.clock.after(answerMs, () => resolve(survey));
      done = (): void => {
        timer.cancel();
        resolve(survey);
      };
    });
  }

  /** Counts a timeout. */
  #areTimeoutsRare(): boolean {
    this.#timeouts.add(1);
    return this.#timeouts.sum <= quietMax;
  }

  #survey(names: readonly string[], askPosition: AskPosition | undefined, done?: () => void): WaitSurvey | undefined {
    const { gateway, sends } = this.#deps;
    const asked = names.slice(0, locksMax);
    if (sends.isBackedUp || this.#open + asked.length > quietMax) return undefined;
    this.#open += asked.length;
    return new WaitSurvey(gateway, asked, askPosition, () => {
      this.#open -= asked.length;
      done?.();
    });
  }
}

/** Asks the node who holds the locks of a request, and for its queue position. What has not arrived yet is missing. */
class WaitSurvey implements WaitReport {
  readonly #locks: unknown[] = [];
  #position: unknown;

  /** `askPosition`: absent for a request that is not in a queue. Calls `done` when all locks are answered. */
  constructor(gateway: Gateway, names: readonly string[], askPosition: AskPosition | undefined, done: () => void) {
    let missing = names.length;
    askPosition?.((outcome) => {
      if (outcome.ok) this.#position = outcome.value;
    });
    for (const name of names) {
      gateway.query({ kind: 'list', prefix: name, limit: 0, after: undefined, consistency: 'local' }, (outcome) => {
        if (outcome.ok && Array.isArray(outcome.value)) this.#locks.push(...outcome.value);
        missing -= 1;
        if (missing === 0) done();
      });
    }
  }

  get locks(): readonly unknown[] {
    return this.#locks;
  }

  get position(): number | undefined {
    return typeof this.#position === 'number' ? this.#position : undefined;
  }
}
