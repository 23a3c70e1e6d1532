import { once } from 'node:events';

/** Problems that a run can find, besides those of the minimum counts. */
export type ProblemKind =
  | 'a session ended too early'
  | 'a confirmed grant was lost'
  | 'a node was quarantined'
  | 'a node stopped by itself'
  | 'a process ended by itself'
  | 'a process did not close'
  | 'an operation never ended'
  | 'a lock cannot be acquired'
  | 'work was done twice'
  | 'work did not go on'
  | 'a result is wrong'
  | 'a lease was broken'
  | 'the history is not linearizable'
  | 'the journals of nodes disagree';

export interface Problem {
  readonly kind: ProblemKind;
  readonly text: string;
}

/** Collects the problems of a run. */
export class Problems {
  readonly #list: Problem[] = [];
  readonly #first: AbortController = new AbortController();
  /** Resolves at the first problem. */
  readonly first: Promise<unknown> = once(this.#first.signal, 'abort');

  add(kind: ProblemKind, text: string): void {
    this.#list.push({ kind, text });
    this.#first.abort();
  }

  get list(): readonly Problem[] {
    return this.#list;
  }

  /** Aborted at the first problem. */
  get signal(): AbortSignal {
    return this.#first.signal;
  }
}
