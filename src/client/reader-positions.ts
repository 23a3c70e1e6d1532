import type { EventPosition, QueryOutcome } from '../gateway/index.ts';
import { BoundedMap } from '../platform/index.ts';

/** The most positions that are kept of this cluster, and of all former ones. Readers that stop leave theirs behind. */
const positionsMax = 10_000;

/**
 * The positions from which readers of events will continue. When another cluster takes the place of theirs, these
 * positions name other events there, so a reader must be told that its events are lost.
 */
export class ReaderPositions {
  /** How many readers have each position. */
  readonly #current = new BoundedMap<string, number>(positionsMax);
  readonly #former = new BoundedMap<string, number>(positionsMax);

  /** A reader was answered, and will continue from the position in the answer. */
  record(outcome: QueryOutcome): void {
    const next = outcome.ok ? nextIn(outcome.value) : undefined;
    if (next === undefined) return;
    add(this.#current, keyOf(next), 1);
  }

  /** A reader continues from this position. Returns whether it is one of the former cluster. */
  continues(position: EventPosition): boolean {
    const key = keyOf(position);
    const isFormer = this.#former.has(key);
    add(isFormer ? this.#former : this.#current, key, -1);
    return isFormer;
  }

  /** Another cluster has taken the place of the former one. */
  clusterChanged(): void {
    for (const [key, count] of this.#current) add(this.#former, key, count);
    this.#current.clear();
  }
}

function add(counts: Map<string, number>, key: string, by: number): void {
  const count = (counts.get(key) ?? 0) + by;
  if (count > 0) counts.set(key, count);
  else counts.delete(key);
}

const keyOf = ({ index, place }: EventPosition): string => `${index}/${place}`;

function nextIn(value: unknown): EventPosition | undefined {
  if (typeof value !== 'object' || value === null || !('next' in value)) return undefined;
  const { next } = value;
  if (typeof next !== 'object' || next === null || !('index' in next) || !('place' in next)) return undefined;
  const { index, place } = next;
  return typeof index === 'number' && typeof place === 'number' ? { index, place } : undefined;
}
