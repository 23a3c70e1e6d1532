import { refusedMarkEvents } from '../sim/disconnects/refused-marks.ts';
import { fleetWorkloadEvents } from '../sim/fleet/counts.ts';
import { diskEvents, nodeWorkloadEvents } from '../sim/nodes/expected-events.ts';
import { snapshotListEvent } from '../sim/nodes/snapshot-lists.ts';
import { majorityEvents } from '../sim/sick/simulate.ts';
import { queueEvents } from '../sim/world/dialling.ts';
import { tableSeeds } from '../sweep/layer.ts';

export interface FixedSeeds {
  readonly seeds: readonly number[];
  /** Default: all that the layer expects. The search judges the rest. */
  readonly required?: readonly string[];
}

/** What `.ci/run` runs of each layer: seeds that add a counted event, as far as time allows. A test runs those of `storage`. */
export const fixedSeeds: Readonly<Record<string, FixedSeeds>> = {
  sweep: { seeds: tableSeeds },
  combinations: {
    seeds: [
      6, 10, 11, 15, 24, 25, 28, 34, 36, 46, 55, 57, 63, 73, 74, 79, 83, 90, 92, 99, 136, 145, 158, 14, 17, 48, 81, 112,
      9, 214, 2, 19, 26, 33, 43, 47, 52, 58, 76, 82, 89, 110, 165, 236, 45,
    ],
  },
  core: { seeds: [2, 6, 23, 24, 30, 149, 448, 486, 1016, 1339] },
  losses: { seeds: [5, 29, 53, 66, 71, 85, 102, 108, 122, 130, 155, 163, 169, 186, 131, 4] },
  nodes: {
    seeds: [3, 4, 8, 12, 17, 21, 26, 28, 119, 197, 104, 132, 276, 281, 22, 30, 749249670, 605783480, 605784013],
    required: [
      ...nodeWorkloadEvents,
      ...queueEvents,
      ...diskEvents,
      ...Object.values(refusedMarkEvents),
      'reads that hung',
      snapshotListEvent,
    ],
  },
  fleet: { seeds: [5, 7, 8, 11, 43], required: fleetWorkloadEvents },
  sick: {
    seeds: [2, 17, 191, 292, 297, 370, 389, 406, 535, 588, 590, 711],
    required: ['pairs that were timed', ...majorityEvents],
  },
  limits: { seeds: [1, 2, 3, 977050212], required: ['maxHold ends', 'lockDelay ends', 'keepFor ends', 'lease ends'] },
  downtime: { seeds: [4, 5, 6, 7], required: ['lease ends by counted downtime', 'keepFor ends by counted downtime'] },
  blank: { seeds: [25, 26, 27, 28], required: [] },
  copies: { seeds: [7, 8, 9, 10], required: [] },
  overload: { seeds: [1], required: ['calls that ended unsent'] },
};
