import { fleetTtlMsMax } from '../../../src/commands/index.ts';
import { RandomStream } from '../../../src/testing/index.ts';
import { isCrowdedSeed } from '../crowd.ts';
import type { FleetOptions, FleetSimulation } from './fleet-simulation.ts';

/** What a platform does to a healthy fleet. */
export const operations = ['rolling-update', 'empty-update', 'surge', 'scale-up', 'scale-down', 'drain'] as const;

export type Operation = (typeof operations)[number];

/** What else happens to a healthy fleet on a platform. Unlike operations, these kill processes. */
export const disruptions = ['evictions', 'machine-loss', 'short-pause', 'stops-beside-dead'] as const;

export type Disruption = (typeof disruptions)[number];

/** The share of the seeds with faults that have each one. */
const faultShares = {
  restarts: 0.4,
  'long-downs': 0.5,
  'lost-processes': 0.3,
  growth: 0.4,
  shrinking: 0.25,
  pauses: 0.3,
  partitions: 0.3,
  lies: 0.3,
  'wrong-founders': 0.15,
  policies: 0.25,
  founded: 0.2,
  'hanging-disks': 0.3,
  'empty-disks': 0.6,
  'old-disks': 0.7,
  'blank-copies': 0.2,
  'lost-founders': 0.45,
  'lost-majority': 0.2,
  'changes-under-fire': 0.7,
  'bare-majority': 0.6,
} as const;

const faults = Object.keys(faultShares).filter((name): name is keyof typeof faultShares => name in faultShares);

/** The same for those that are drawn with random numbers of their own. */
const independentShares = {
  sicknesses: 0.4,
  suspends: 0.2,
  resets: 0.2,
  connections: 0.2,
  'leader-transfers': 0.2,
  'slow-accepts': 0.3,
  folders: 0.35,
};

/** Switching these off changes no other condition. */
export const independentFaults: readonly string[] = [
  ...Object.keys(independentShares),
  'threads',
  'leases',
  'features',
  'crowd',
  'disconnects',
  'machines',
  'only-founders',
  ...disruptions,
];

/** All that `--without` can switch off. */
export const fleetFaults: readonly string[] = [...operations, ...faults, ...independentFaults];

/**
 * What a platform waits for before it goes on. `readyz`: the health check. The others also wait until a voter says that it
 * votes again, by the `role` of its provider or by the `status` of its node.
 */
export type Gate = 'readyz' | 'role' | 'status';

/** All that a seed decides before its run. Times are in virtual milliseconds. */
export interface FleetConditions {
  readonly fleet: FleetOptions;
  readonly clients: number;
  /** Whether the nodes treat their few clients like thousands. */
  readonly isCrowded: boolean;
  /** In their order. They come before all faults. */
  readonly operations: readonly Operation[];
  /** They follow the operations. */
  readonly disruptions: readonly Disruption[];
  readonly gate: Gate;
  /** How often the platform asks whether a process is ready. */
  readonly probeMs: number;
  readonly faultsMs: number;
  /** Whether the faults begin before the first cluster is founded. */
  readonly isFoundedUnderFaults: boolean;
  /** The delay of messages between near hosts, and of those from and to `farName`. */
  readonly nearMs: number;
  readonly farMs: number;
  readonly farName: string;
  readonly writeMs: number;
}

export function conditionsOf(seed: number, without: readonly string[]): FleetConditions {
  const stream = new RandomStream(seed, 'conditions of a fleet');
  const hasOperations = stream.chance(0.4);
  // The time of a run grows with the number of messages. The limit for outages during operations needs the default timeout.
  const heartbeatIntervalMs = stream.pick(
    hasOperations ? [100, 200, 200, 200, 200, 200] : [100, 200, 400, 400, 400, 400, 400, 400],
  );
  const fleet = optionsOf(seed, heartbeatIntervalMs, stream);
  const hasFaults = !hasOperations || stream.chance(0.15);
  const drawnOperations = Array.from({ length: hasOperations ? stream.int(2, 4) : 0 }, () => stream.pick(operations));
  const drawnFaults: string[] = faults.filter((fault) => stream.chance(faultShares[fault]) && hasFaults);
  const workloads = { leases: 0.6, features: 0.35 };
  const shares = {
    ...(hasFaults ? independentShares : {}),
    threads: 0.4,
    disconnects: 0.5,
    ...workloads,
  };
  for (const [fault, share] of Object.entries(shares))
    if (new RandomStream(seed, fault).chance(share)) drawnFaults.push(fault);
  const machines = new RandomStream(seed, 'machines');
  if (machines.chance(0.3) && hasFaults) drawnFaults.push('machines');
  const drawnShare = machines.pick([0, 0, 0, 0, 0, 0, 0, 0.5, 1, 1]);
  const onlyFoundersShare = without.includes('only-founders') ? 0 : drawnShare;
  const isDrawn = {
    evictions: machines.chance(0.5),
    'machine-loss': onlyFoundersShare === 1,
    'short-pause': onlyFoundersShare === 0 && fleet.ttlMs === fleetTtlMsMax,
    'stops-beside-dead': onlyFoundersShare === 0,
  };
  const nearMs = stream.logUniform(0.2, 10);
  return {
    fleet: { ...fleet, onlyFoundersShare, faults: drawnFaults.filter((fault) => !without.includes(fault)) },
    disruptions: disruptions.filter((each) => hasOperations && isDrawn[each] && !without.includes(each)),
    clients: stream.pick([1, 2, 2, 3]),
    isCrowded: !without.includes('crowd') && isCrowdedSeed(seed),
    operations: drawnOperations.filter((operation) => !without.includes(operation)),
    gate: stream.pick<Gate>(['readyz', 'readyz', 'role', 'status']),
    probeMs: stream.pick([5, 20, 100, 1_000]),
    faultsMs: hasFaults ? stream.between(80_000, 200_000) : 0,
    isFoundedUnderFaults: stream.chance(0.2) && !hasOperations,
    nearMs,
    farMs: stream.chance(0.4) ? stream.between(20, 125) : nearMs,
    farName: `p${stream.int(0, fleet.processes - 1)}`,
    writeMs: stream.logUniform(0.5, 20),
  };
}

/** Gives the links and disks of the fleet their delays. */
export function applyDelays(fleet: FleetSimulation, conditions: FleetConditions): void {
  const { nearMs, farMs, farName, writeMs } = conditions;
  fleet.cluster.linkMs = (from, to) => (from === farName || to === farName ? farMs : nearMs);
  fleet.writeMs = () => 1 + writeMs;
}

function optionsOf(seed: number, heartbeatIntervalMs: number, stream: RandomStream): FleetOptions {
  const founders = stream.pick([3, 3, 3, 3, 4, 5]);
  const electionTimeoutMs = Math.max(1_000, 5 * heartbeatIntervalMs);
  const checkpointEntries = stream.pick([32, 128, 512]);
  return {
    seed,
    founders,
    processes: founders + stream.pick([0, 0, 0, 1, 1, 1, 2, 2, 3, 4, 5]),
    ttlMs: stream.chance(0.15) && electionTimeoutMs === 1_000 ? 5_000 : fleetTtlMsMax,
    locks: stream.int(1, 3),
    thinkMs: stream.chance(0.1) ? 1_500 : 6_000,
    userShare: stream.pick([0, 0.2, 0.2, 0.2, 0.2, 0.4, 0.4, 1]),
    redialMs: stream.chance(0.15) ? 50 : 250,
    timings: {
      heartbeatIntervalMs,
      electionTimeoutMs,
      diskStallTimeoutMs: electionTimeoutMs,
      commitNoticeDelayMs: 4,
      enqueueDelayMs: 4,
    },
    limits: { checkpointEntries, keptEntries: checkpointEntries / 4, keptEvents: 256 },
    wallErrorMs: stream.pick([0, 2_000]),
  };
}
