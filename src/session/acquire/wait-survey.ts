import type { Gateway } from '../../gateway/index.ts';
import type { Clock } from '../../platform/index.ts';
import type { AskPosition, WaitReport } from '../requests/reply-handler.ts';

/** The most locks of one request that are asked for. */
const locksMax = 8;

/** How long a refused call waits to learn who holds the lock, in milliseconds. */
const answerMs = 10;

/** The most open queries of a process. Without an answer from the cluster they would pile up. */
const openMax = 64;

const openOf = new WeakMap<Gateway, number>();

/** Asks the node who holds the locks of a request, and for its queue position. What has not arrived yet is missing. */
export class WaitSurvey implements WaitReport {
  readonly #locks: unknown[] = [];
  #position: unknown;

  /** `askPosition`: absent for a request that is not in a queue. Calls `done` when all answers are there. */
  constructor(gateway: Gateway, names: readonly string[], askPosition?: AskPosition, done?: () => void) {
    const asked = names.slice(0, locksMax);
    let missing = asked.length;
    const count = (change: number): number => {
      const open = (openOf.get(gateway) ?? 0) + change;
      openOf.set(gateway, open);
      return open;
    };
    if (count(0) + missing > openMax) return;
    count(missing);
    askPosition?.((outcome) => {
      if (outcome.ok) this.#position = outcome.value;
    });
    for (const name of asked) {
      gateway.query({ kind: 'list', prefix: name, limit: 0, after: undefined, consistency: 'local' }, (outcome) => {
        if (outcome.ok && Array.isArray(outcome.value)) this.#locks.push(...outcome.value);
        missing -= 1;
        count(-1);
        if (missing === 0) done?.();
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

/** Asks who holds these locks. Resolves after 10 ms at the latest. */
export const surveyHolders = (gateway: Gateway, clock: Clock, names: readonly string[]): Promise<WaitReport> =>
  new Promise((resolve) => {
    const timer = clock.after(answerMs, () => resolve(survey));
    const survey: WaitSurvey = new WaitSurvey(gateway, names, undefined, () => {
      timer.cancel();
      resolve(survey);
    });
  });
