import type { Answer, ResultView } from '../../../src/commands/index.ts';
import type { InvariantChecker } from '../invariant-checker.ts';

/** The request to publish the result of a single flight. */
export interface Publication {
  readonly name: string;
  readonly token: number;
  /** Different for each request. */
  readonly value: string;
}

interface ResultCheckerOptions {
  /** The true time, in milliseconds. */
  readonly now: () => number;
  /** The rate of the fastest clock. */
  readonly rateMax: number;
}

/**
 * O17: a result was published under the lock, and not refused. Reads never go back to an older one, and see a kept result
 * for as long as was confirmed. It uses only what workers see.
 */
export class ResultChecker {
  readonly #checker: InvariantChecker;
  readonly #options: ResultCheckerOptions;
  /** By their values. */
  readonly #sent = new Map<string, Publication & { wasRead: boolean; wasRefused: boolean }>();
  /** By name: the highest token that a read or a confirmation has shown. */
  readonly #newest = new Map<string, number>();
  /** By name: the last confirmed result that is kept, and until when that is certain. */
  readonly #kept = new Map<string, { readonly token: number; readonly untilMs: number }>();
  #clusters = 1;

  constructor(checker: InvariantChecker, options: ResultCheckerOptions) {
    this.#checker = checker;
    this.#options = options;
  }

  /** A backup has no results. Requests that are under way can be answered by either cluster, so they are not compared. */
  newCluster(): void {
    this.#clusters += 1;
    this.#newest.clear();
    this.#kept.clear();
  }

  /** Returns a function that checks the answer to a request that is sent now. `isSucceeded`: a later holder is known. */
  publish(publication: Publication, isSucceeded: boolean): (answer: Answer) => void {
    const { name, token, value } = publication;
    const { now, rateMax } = this.#options;
    const sent = { ...publication, wasRead: false, wasRefused: false };
    const [sentAt, cluster] = [now(), this.#clusters];
    this.#sent.set(value, sent);
    return (answer) => {
      if (cluster !== this.#clusters) return;
      if (answer.kind === 'fenced' || answer.kind === 'busy') {
        this.#checker.count(answer.kind === 'fenced' ? 'fenced results' : 'results refused for a kept one');
        sent.wasRefused = true;
        this.#assert(!sent.wasRead, () => `the result ${value} of ${name} is refused, but was read`);
      }
      if (answer.kind !== 'published') return;
      this.#checker.count('published results');
      this.#assert(!isSucceeded, () => `${name} gets a result with token ${token}, although it was granted again`);
      this.#learn(name, token);
      const untilMs = sentAt + answer.keepMs / rateMax;
      if (untilMs > Math.max(now(), this.#kept.get(name)?.untilMs ?? 0)) this.#kept.set(name, { token, untilMs });
    };
  }

  /** Returns a function that checks the answer to a linearizable read that is requested now. */
  read(name: string): (seen: ResultView | null) => void {
    const [newest, kept, cluster] = [this.#newest.get(name) ?? 0, this.#kept.get(name), this.#clusters];
    return (seen) => {
      if (cluster !== this.#clusters) return;
      if (kept !== undefined && this.#options.now() < kept.untilMs) {
        this.#checker.count('reads of results that must be kept');
        const isThere = seen?.token === kept.token && seen.isKept;
        this.#assert(isThere, () => `${name} shows ${JSON.stringify(seen)} while the result of ${kept.token} is kept`);
      }
      if (seen === null) return;
      if (!seen.isKept) this.#checker.count('reads of results for waiters');
      const sent = this.#sent.get(seen.value);
      const isReal = sent?.name === name && sent.token === seen.token && !sent.wasRefused;
      this.#assert(isReal, () => `${name} shows ${JSON.stringify(seen)}, which nobody has published`);
      this.#assert(seen.token >= newest, () => `${name} shows the result of ${seen.token} after that of ${newest}`);
      if (sent !== undefined) sent.wasRead = true;
      this.#learn(name, seen.token);
    };
  }

  #learn(name: string, token: number): void {
    this.#newest.set(name, Math.max(token, this.#newest.get(name) ?? 0));
  }

  #assert(holds: boolean, text: () => string): void {
    this.#checker.assert(holds, 'O17', text);
  }
}
