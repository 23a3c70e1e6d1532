import type { Counts } from './process/messages.ts';

/** Counts what happened, and errors by their code. */
export class Tally {
  readonly #counts: Map<string, number> = new Map();

  add(what: string, count = 1): void {
    this.#counts.set(what, (this.#counts.get(what) ?? 0) + count);
  }

  addAll(counts: Counts): void {
    for (const [what, count] of Object.entries(counts)) this.add(what, count);
  }

  /** Counts the success or the failure of `work`. Never rejects. */
  async attempt(what: string, work: () => Promise<unknown>): Promise<void> {
    try {
      await work();
      this.add(what);
    } catch (error) {
      const code = codeOf(error);
      if (code === undefined) console.error(`${what}: ${String(error)}`);
      this.add(`${what}: ${code ?? 'other error'}`);
    }
  }

  /** The counts since the last call. */
  take(): Counts {
    const counts = Object.fromEntries(this.#counts);
    this.#counts.clear();
    return counts;
  }
}

const codeOf = (error: unknown): string | undefined =>
  error instanceof Error && 'code' in error ? String(error.code) : undefined;
