import type { Scenario } from '../scenario.ts';
import { acquires } from './acquires.ts';
import { administration } from './administration.ts';
import { changes } from './changes.ts';
import { conflicts } from './conflicts.ts';
import { pairs, refusedWork, sharedWork } from './pairs.ts';
import { reads } from './reads.ts';
import { streams } from './streams.ts';

/** The table. The position of a row, from 1, is its seed. */
export const scenarios: readonly Scenario[] = [
  ...administration,
  ...reads,
  ...streams,
  ...acquires,
  ...changes,
  ...sharedWork,
  ...pairs,
  ...refusedWork,
  ...conflicts,
];
