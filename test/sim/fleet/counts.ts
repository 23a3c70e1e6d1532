import type { StreamEvent } from '../crowd.ts';
import { absenceEvents } from '../disconnects/absence-checker.ts';

/** Features and rare branches that a search must reach. Otherwise it tests less than it should. */
export const expectedFleetEvents = [
  'grants',
  'grants to remote clients',
  ...absenceEvents,
  'grants by a crowded node',
  'views with other messages',
  'streams that a crowded node ends',
  'clients sent away gradually',
  'clients that wait at a stopping node',
  'rolling updates with disks',
  'rolling updates without disks',
  'rollouts with surge',
  'scale-ups',
  'scale-downs one by one',
  'scale-downs at once',
  'drained machines',
  'forced deletions',
  'evictions under a budget',
  'locks kept by voters that a short pause has demoted',
  'votes taken before a leader stops',
  'votes taken before a follower stops',
  'machines lost while only founders vote',
  'failed machines',
  'machines lost with their disks',
  'killed processes',
  'stopped processes',
  'processes lost for good',
  'added processes',
  'paused processes',
  'blocked applications',
  'paused threads',
  'heartbeats of threads',
  'sick machines',
  'partitions',
  'false discoveries',
  'wrong founders',
  'policies',
  'runs that reach the highest level',
  'raises to the highest level during a run',
  'fleets with founded',
  'lost disks',
  'disks lost during a replacement',
  'losses of all founders',
  'original disks returned',
  'disks of a former cluster returned',
  'blank copies returned',
  'hanging disks of voters',
  'hanging disks of standbys',
  'leaders stopped in a joint configuration',
  'leaders killed in a joint configuration',
  'voters added',
  'disks replaced',
  'dead voters replaced',
  'votes taken early',
  'replaced voters back as standbys',
  'abandoned learners removed',
  'departures with a standby',
  'departures without a standby',
  'snapshots installed',
  'data set aside',
  'second clusters',
  'return waits',
  'clients that followed a new cluster',
  'bare majorities',
  'lost clusters emptied by the operator',
] as const;

/** Counted as well, but too rare to be required of a short search. */
type RareEvent =
  | 'conversions to only founders'
  | 'former clusters resumed'
  | 'former disks emptied by the operator'
  | 'clients refused for good'
  | 'clients refused at a full disk'
  | 'exceptions of the guarantees';

export type FleetEvent = (typeof expectedFleetEvents)[number] | RareEvent | StreamEvent;
