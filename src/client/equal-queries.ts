import type { Query } from '../gateway/index.ts';

interface Entry {
  readonly key: string;
  /** Counts the queries, from 1 on. */
  readonly arrival: number;
  /** The latest `arrival` when this query was first sent. */
  sentAfter: number | undefined;
}

/** Each caller parses an answer for itself, and all do so in one turn. A larger total would delay the heartbeats. */
const sharedLengthMax = 256 * 1_024;

/**
 * Finds the queries that can take the answer to another one, because they ask the same and were waiting when it was sent.
 *
 * Suppose that 200 callers ask for the sessions at once. The first query is sent before the others are asked, so its answer
 * could be too old for them. The second is sent after all 200 were asked, and serves the remaining 199.
 */
export class EqualQueries {
  readonly #entries = new Map<number, Entry>();
  /** The ids for each key, in the order of their arrival. */
  readonly #groups = new Map<string, Set<number>>();
  #arrivals = 0;

  add(id: number, query: Query): void {
    const key = JSON.stringify(query);
    this.#arrivals += 1;
    this.#entries.set(id, { key, arrival: this.#arrivals, sentAfter: undefined });
    this.#groups.set(key, (this.#groups.get(key) ?? new Set<number>()).add(id));
  }

  sent(id: number): void {
    const entry = this.#entries.get(id);
    if (entry !== undefined) entry.sentAfter ??= this.#arrivals;
  }

  /** The other queries that `json`, the answer to `id`, also serves. */
  sharersOf(id: number, json: string): readonly number[] {
    const entry = this.#entries.get(id);
    if (entry === undefined) return [];
    const { key, sentAfter = 0 } = entry;
    const sharers: number[] = [];
    for (const other of this.#groups.get(key) ?? []) {
      const wasWaiting = (this.#entries.get(other)?.arrival ?? Number.POSITIVE_INFINITY) <= sentAfter;
      if (!wasWaiting || (sharers.length + 1) * json.length > sharedLengthMax) break;
      if (other !== id) sharers.push(other);
    }
    return sharers;
  }

  delete(id: number): void {
    const entry = this.#entries.get(id);
    if (entry === undefined) return;
    this.#entries.delete(id);
    const group = this.#groups.get(entry.key);
    group?.delete(id);
    if (group?.size === 0) this.#groups.delete(entry.key);
  }
}
