import type { Subject } from '../subjects/subject.ts';
import type { Part, Run } from '../suite.ts';

export const hotKinds = ['lock', 'embedded', 'semaphore', 'writer', 'all', 'signal'] as const;

export type HotKind = (typeof hotKinds)[number];

export const embeddedPlaces = ['all', 'leader', 'follower'] as const;

export type EmbeddedPlace = (typeof embeddedPlaces)[number];

/** The options of the suite describe each. Loads are multiples of the measured capacity. */
export interface Settings {
  readonly peers: boolean;
  readonly subjects: string | undefined;
  readonly unpinned: boolean;
  readonly rounds: number;
  readonly warmMs: number;
  readonly windowMs: number;
  readonly steadyMs: number;
  readonly warmPairs: number;
  readonly timeoutMs: number;
  readonly clients: number;
  readonly manyClients: number;
  readonly places: readonly EmbeddedPlace[];
  readonly shares: readonly number[];
  readonly afterSeconds: number;
  readonly loads: readonly number[];
  readonly stepSeconds: number;
  readonly kinds: readonly HotKind[];
  readonly roundTripsMs: readonly number[];
  readonly rates: readonly number[];
}

export const defaults: Settings = {
  peers: false,
  subjects: undefined,
  unpinned: false,
  rounds: 1,
  warmMs: 4_000,
  windowMs: 3_000,
  steadyMs: 45_000,
  warmPairs: 5_000,
  timeoutMs: 1_000,
  clients: 8,
  manyClients: 400,
  places: ['all', 'follower'],
  shares: [0.5],
  afterSeconds: 10,
  loads: [0.25, 0.5, 0.75, 1, 1.5, 2],
  stepSeconds: 4,
  kinds: ['lock', 'embedded', 'semaphore', 'writer', 'all'],
  roundTripsMs: [2, 20],
  rates: [50, 100, 250, 1_000],
};

export interface OverloadRun extends Run {
  readonly settings: Settings;
  readonly subjects: readonly Subject[];
}

export interface OverloadPart extends Part {
  measure(run: OverloadRun): Promise<void>;
}
