import { type Answer, answers, type Publish, type ResultExpired } from '../commands/index.ts';
import { bytesOf } from './register-rows.ts';
import type { Result } from './result-rows.ts';
import { findHold, type TableState } from './state.ts';
import { startKeeping } from './time-limit-starts.ts';

/** Stores and removes the results of single flights. */
export class Results {
  readonly #state: TableState;

  constructor(state: TableState) {
    this.#state = state;
  }

  /** Beyond the quota, a result is still stored for the waiters of its lock, so that they need not repeat the work. */
  publish({ name, token, value, keepMs }: Publish): Answer {
    const { results, changes, limits } = this.#state;
    const hold = findHold(this.#state, { name, token });
    if (hold === undefined) return answers.fenced(0);
    if (hold.mode !== 'X') return answers.wrongMode(hold.mode);
    const former = results.byName.get(name);
    if (former !== undefined && former.keepMs > 0) return answers.busy;
    const count = results.byName.size + (former === undefined ? 1 : 0);
    const bytes = results.bytes + bytesOf(name, value) - (former === undefined ? 0 : bytesOf(name, former.value));
    if (count > 2 * limits.resultsMax) return answers.exceeded('results', 2 * limits.resultsMax);
    if (bytes > 2 * limits.resultBytesMax) return answers.exceeded('bytes of results', 2 * limits.resultBytesMax);
    const hasRoom = count <= limits.resultsMax && bytes <= limits.resultBytesMax;
    const result: Result = {
      name,
      value,
      token,
      keepMs: hasRoom ? keepMs : 0,
      timeLimit: undefined,
      isPersisted: false,
    };
    if (former !== undefined) changes.results.remove(former);
    results.byName.set(name, result);
    results.bytes = bytes;
    changes.results.put(result);
    if (result.keepMs > 0) startKeeping(this.#state, result);
    return answers.published(result.keepMs);
  }

  expire({ name, token }: ResultExpired): void {
    const { results, changes, locks, timeLimits } = this.#state;
    const result = results.byName.get(name);
    if (result?.token !== token) return;
    timeLimits.end(result.timeLimit);
    result.timeLimit = undefined;
    result.keepMs = 0;
    changes.results.put(result);
    if (locks.get(name)?.kind !== 'exclusive') this.removeUnlessKept(name);
  }

  /** Call it when the lock of this name has neither a holder nor waiters. */
  removeUnlessKept(name: string): void {
    const { results, changes } = this.#state;
    const result = results.byName.size === 0 ? undefined : results.byName.get(name);
    if (result === undefined || result.keepMs > 0) return;
    results.byName.delete(name);
    results.bytes -= bytesOf(name, result.value);
    changes.results.remove(result);
  }
}
