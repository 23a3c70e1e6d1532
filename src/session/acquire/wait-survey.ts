import { ChurnMap } from '../../commands/index.ts';
import { holdersOfErrorMax } from '../../errors.ts';
import { RecentAmounts } from '../../platform/index.ts';
import type { AskPosition, WaitReport } from '../requests/reply-handler.ts';
import type { SessionDeps } from '../requests/request-session.ts';

/** The most locks of one request that are asked for. */
const locksMax = 8;

/** How long a refused call waits to learn who holds the lock, in milliseconds. */
const answerMs = 10;

/** The most locks that a process asks for at a time. Without answers, the queries would pile up. */
const openMax = 1_024;

/** A position costs a query of its own and a scan of the queue. So only this many timeouts get one within one to two seconds. */
const positionsMax = 64;

/** What has not arrived yet is missing. */
interface Survey extends WaitReport {
  readonly locks: unknown[];
  position: number | undefined;
}

type LockListener = (locks: readonly unknown[]) => void;

/**
 * Finds out what calls have waited for. That only adds to their errors, so nothing is asked in an overload. Calls for one lock share
 * the query that is under way.
 */
export class WaitSurveys {
  readonly #deps: Pick<SessionDeps, 'gateway' | 'clock' | 'sends'>;
  readonly #timeouts: RecentAmounts;
  /** By name of the lock. */
  readonly #open = new ChurnMap<string, LockListener[]>();

  constructor(deps: Pick<SessionDeps, 'gateway' | 'clock' | 'sends'>) {
    this.#deps = deps;
    this.#timeouts = new RecentAmounts(deps.clock, 1_000);
  }

  /** For a request that is about to be withdrawn. */
  atTimeout(names: readonly string[], askPosition: AskPosition): WaitReport | undefined {
    this.#timeouts.add(1);
    if (this.#deps.sends.isBackedUp) return undefined;
    const survey: Survey = { locks: [], position: undefined };
    if (this.#timeouts.sum <= positionsMax) {
      askPosition((outcome) => {
        if (outcome.ok && typeof outcome.value === 'number') survey.position = outcome.value;
      });
    }
    this.#addLocks(survey, names);
    return survey;
  }

  /** Asks who holds these locks. Resolves after 10 ms at the latest. */
  holdersOf(names: readonly string[]): Promise<WaitReport> | undefined {
    if (this.#deps.sends.isBackedUp) return undefined;
    return new Promise((resolve) => {
      const survey: Survey = { locks: [], position: undefined };
      const timer = this.#deps.clock.after(answerMs, () => resolve(survey));
      this.#addLocks(survey, names, () => {
        timer.cancel();
        resolve(survey);
      });
    });
  }

  /** Calls `done` when all locks are answered. */
  #addLocks(survey: Survey, names: readonly string[], done?: () => void): void {
    const asked = names.slice(0, locksMax);
    let missing = asked.length;
    for (const name of asked) {
      this.#ask(name, (locks) => {
        survey.locks.push(...locks);
        missing -= 1;
        if (missing === 0) done?.();
      });
    }
  }

  #ask(name: string, listener: LockListener): void {
    const sharing = this.#open.get(name);
    if (sharing !== undefined) return void sharing.push(listener);
    if (this.#open.size >= openMax) return listener([]);
    const listeners = [listener];
    this.#open.set(name, listeners);
    this.#deps.gateway.query(
      { kind: 'list', prefix: name, limit: 0, after: undefined, holdersMax: holdersOfErrorMax, consistency: 'local' },
      (outcome) => {
        this.#open.delete(name);
        for (const each of listeners) each(outcome.ok && Array.isArray(outcome.value) ? outcome.value : []);
      },
    );
  }
}
