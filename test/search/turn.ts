import type { SeedOptions } from '../sim/layer.ts';

/** Something that went wrong, and the command that repeats it. */
export interface Failure {
  readonly text: string;
  readonly command: string;
  /** If a seed of a layer has failed. */
  readonly seed?: number;
}

/** The conditions of one part of a search. */
export interface Turn {
  readonly firstSeed: number;
  readonly options?: SeedOptions;
  readonly jobs: number;
  /** Ends the turn, and abandons what is running. */
  readonly signal: AbortSignal;
  onFailure(failure: Failure): void;
}
