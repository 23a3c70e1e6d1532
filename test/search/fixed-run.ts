import type { SeedOutcome } from './run-seeds.ts';

/**
 * Chooses the seeds of a layer for `--fixed`. A seed runs differently after almost any change, so if the listed ones miss a
 * required event, those from 1 to `seedsMax` follow until it has occurred.
 */
export class FixedRun {
  /** The seeds that have added a required event. */
  readonly useful: number[] = [];
  missing: readonly string[];
  readonly #listed: readonly number[];
  readonly #seedsMax: number;

  constructor(listed: readonly number[], required: readonly string[], seedsMax: number) {
    this.#listed = listed;
    this.missing = required;
    this.#seedsMax = seedsMax;
  }

  *seeds(): Generator<number> {
    yield* this.#listed;
    for (let seed = 1; seed <= this.#seedsMax && this.missing.length > 0; seed += 1)
      if (!this.#listed.includes(seed)) yield seed;
  }

  add(seed: number, counts: SeedOutcome['counts']): void {
    const left = this.missing.filter((event) => !counts.some(([each, times]) => each === event && times > 0));
    if (left.length < this.missing.length) this.useful.push(seed);
    this.missing = left;
  }
}
