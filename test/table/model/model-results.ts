import type { Answer, Publish, ResultExpired, TableLimits } from '../../../src/commands/index.ts';
import type { ModelClaims } from './model-claims.ts';

interface ModelResult {
  readonly name: string;
  readonly value: string;
  readonly token: number;
  /** 0 if it is not kept, or not any more. */
  keepMs: number;
}

/** The results of single flights in the model, as a list. */
export class ModelResults {
  all: readonly ModelResult[] = [];
  readonly #limits: TableLimits;
  readonly #locks: ModelClaims;

  constructor(limits: TableLimits, locks: ModelClaims) {
    this.#limits = limits;
    this.#locks = locks;
  }

  at(name: string): ModelResult | undefined {
    return this.all.find((result) => result.name === name);
  }

  publish({ name, token, value, keepMs }: Publish): Answer {
    const hold = this.#locks.holdersOf(name).find((claim) => claim.token === token);
    if (hold === undefined) return { kind: 'fenced', highest: 0 };
    if (hold.mode !== 'X') return { kind: 'wrong-mode', mode: hold.mode };
    if ((this.at(name)?.keepMs ?? 0) > 0) return { kind: 'busy' };
    const result = { name, value, token, keepMs };
    const after = [...this.all.filter((other) => other.name !== name), result];
    const bytes = after.reduce((sum, one) => sum + Buffer.byteLength(one.name + one.value), 0);
    const { resultsMax, resultBytesMax } = this.#limits;
    if (after.length > 2 * resultsMax) return { kind: 'limit-exceeded', limit: 'results', max: 2 * resultsMax };
    if (bytes > 2 * resultBytesMax)
      return { kind: 'limit-exceeded', limit: 'bytes of results', max: 2 * resultBytesMax };
    if (after.length > resultsMax || bytes > resultBytesMax) result.keepMs = 0;
    this.all = after;
    return { kind: 'published', keepMs: result.keepMs };
  }

  expire({ name, token }: ResultExpired): void {
    const result = this.at(name);
    if (result?.token === token) result.keepMs = 0;
  }

  /** Call it after each command. A result that is not kept stays only while its exclusive lock is in use. */
  removeUnused(): void {
    this.all = this.all.filter(({ name, keepMs }) => keepMs > 0 || this.#locks.kindAt(name) === 'exclusive');
  }
}
