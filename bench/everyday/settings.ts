import type { SubjectChoice } from '../subjects/choice.ts';

export interface Settings extends SubjectChoice {
  readonly rounds: number;
  readonly rate: number;
  readonly pairs: number;
  readonly warmPairs: number;
  readonly settleMs: number;
  readonly idleMs: number;
}

export const defaults: Settings = {
  peers: false,
  subjects: undefined,
  rounds: 3,
  rate: 10,
  pairs: 80,
  warmPairs: 6_000,
  settleMs: 2_000,
  idleMs: 4_000,
};
