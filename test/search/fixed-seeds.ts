export interface FixedSeeds {
  readonly seeds: readonly number[];
  /** Default: all that the layer expects. The search judges the rest. */
  readonly required?: readonly string[];
}

/** What `.ci/run` runs of each layer. Each seed has added a counted event. A test runs those of `storage`. */
export const fixedSeeds: Readonly<Record<string, FixedSeeds>> = {};
