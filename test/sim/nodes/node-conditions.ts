import { defaultCoreLimits } from '../../../raft/index.ts';
import type { LockKind } from '../../../src/commands/index.ts';
import { defaultNodeLimits, type NodeLimits, type Timings } from '../../../src/node/index.ts';
import { RandomStream } from '../../../src/testing/index.ts';
import { smallBounds } from '../backlogs.ts';
import { isCrowdedSeed } from '../crowd.ts';
import type { SeedOptions } from '../layer.ts';
import { type Administration, drawAdministration, longTimeouts } from './member-conditions.ts';

/** Faults around changes of members and of the leader, and lasting faults. The first five need `administration`. */
const memberFaults = [
  'administration',
  'long-timeouts',
  'single-contacts',
  'change-points',
  'absences',
  'blank-copies',
  'bare-majority',
  'leader-transfers',
  'avoided-leadership',
  'one-way-dialling',
] as const;

/** Faults that are drawn from random streams of their own. */
const separateFaults = [
  'moves',
  'versions',
  'members',
  'disasters',
  'connections',
  'slow-replies',
  'balancers',
  'distance',
  'threads',
  'sicknesses',
  'disconnects',
  'outages',
  'slow-accepts',
  'disk-majorities',
  'hanging-reads',
  // No faults, but they change a run as faults do.
  'single-flight',
  'leases',
  'features',
  'small-bounds',
  ...memberFaults,
] as const;

/**
 * Faults that a seed may have. Each can be switched off to find the cause of a failure.
 */
export const nodeFaults = [
  'loss',
  'duplicates',
  'reordering',
  'partitions',
  'resets',
  'crashes',
  'crash-points',
  'pauses',
  'suspends',
  'clocks',
  'wall-clock',
  'slow-disk',
  'stalls',
  'disk-errors',
  'damage',
  'compaction',
  'stops',
  'bursts',
  ...separateFaults,
] as const;

export type NodeFault = (typeof nodeFaults)[number];

/** The share of seeds that have a fault, where it is not 40 %. */
const chances: Readonly<Partial<Record<NodeFault, number>>> = {
  compaction: 0.6,
  leases: 0.5,
  outages: 0.2,
  'slow-accepts': 0.25,
  'disk-majorities': 0.25,
  'small-bounds': 0.35,
  administration: 0.25,
  'change-points': 0.7,
  absences: 0.7,
  'long-timeouts': 0.35,
  'leader-transfers': 0.3,
  'avoided-leadership': 0.3,
  'one-way-dialling': 0.15,
};

/**
 * All conditions of a run with whole nodes, as selected by its seed. Times are in milliseconds, the rest are
 * probabilities and counts.
 */
export interface NodeConditions {
  readonly seed: number;
  readonly faults: readonly NodeFault[];
  /** The number of first members. */
  readonly nodes: number;
  /** Undefined if the cluster only repairs its first members. */
  readonly administration: Administration | undefined;
  readonly clients: number;
  readonly locks: number;
  /** The kind of each lock. */
  readonly kinds: readonly LockKind[];
  /** All processes campaign in one election and observe it. */
  readonly hasElection: boolean;
  /** The number of registers that lock holders write. */
  readonly registers: number;
  /** Workers sometimes act as operators, who revoke holds and end sessions. */
  readonly hasOperators: boolean;
  /** Some holds are sticky or are transferred to other sessions. */
  readonly transfersHolds: boolean;
  /** All holders subscribe to contention. */
  readonly watchesContention: boolean;
  /** Tasks of a worker hand exclusive locks to each other. */
  readonly sharesHolds: boolean;
  /** The number of tasks that each worker runs at the same time. */
  readonly concurrency: number;
  readonly ttl: number;
  /** That of remote clients. */
  readonly pingIntervalMs: number;
  /** Nodes treat their few clients like thousands. */
  readonly isCrowded: boolean;
  readonly timings: Timings;
  readonly limits: NodeLimits;
  readonly network: {
    readonly delay: number;
    readonly jitter: number;
    readonly loss: number;
    readonly duplicate: number;
    readonly fifo: boolean;
    /** The additional delay of replies to appends. Heartbeats use another connection and overtake them. */
    readonly appendReplyDelay: number;
    /** Messages are encoded and decoded, as on a real network. */
    readonly isEncoded: boolean;
  };
  readonly disk: { readonly delay: number; readonly jitter: number };
  /** The largest difference of a clock rate from true time. */
  readonly clockSpread: number;
  /** Mean time between faults. */
  readonly every: Readonly<Record<Recurring, number>>;
  /** Mean duration of these faults. */
  readonly lasts: { readonly partition: number; readonly down: number; readonly pause: number; readonly stall: number };
  /** The probability that a node crashes right before or after a vote, an acknowledgement or a write. */
  readonly crashPoints: number;
  readonly hold: number;
  readonly think: number;
  readonly safetyMs: number;
}

/** Faults that occur repeatedly. */
const recurringFaults = [
  'partition',
  'reset',
  'crash',
  'pause',
  'suspend',
  'wall',
  'stall',
  'diskError',
  'damage',
  'repair',
  'stop',
] as const;

export type Recurring = (typeof recurringFaults)[number];

/** The documented bound of clock rates. Within it, no holder relies on a lock after its session has ended. */
export const clockSpreadMax = 0.045;

export interface NodeOverrides extends SeedOptions {
  /** All locks are exclusive, and there is no election. */
  readonly exclusiveOnly?: boolean;
}

/** Draws the conditions of `seed`. Faults in `without` are off, and everything else stays the same. */
export function drawNodeConditions(seed: number, overrides: NodeOverrides = {}): NodeConditions {
  const drawn = withPossibleWorkloads(withWaitingClients(drawWithFirstMembers(seed, overrides), overrides));
  if (!drawn.faults.includes('administration')) return drawn;
  const hasLongTimeouts = drawn.faults.includes('long-timeouts');
  const conditions = hasLongTimeouts ? withLongTimeouts(drawn, overrides) : drawn;
  const nodes = Math.min(Math.max(conditions.nodes, hasLongTimeouts ? 3 : 1), 5);
  const { electionTimeoutMs } = conditions.timings;
  const administration = drawAdministration(seed, { nodes, electionTimeoutMs, hasLongTimeouts });
  // More machines have more workers, which must not make the run much slower.
  return { ...conditions, nodes, administration, think: conditions.think * 2 };
}

/** These workloads promise nothing beyond the bound of clock rates. */
function withPossibleWorkloads(drawn: NodeConditions): NodeConditions {
  const arePossible = drawn.clockSpread <= clockSpreadMax;
  return { ...drawn, faults: drawn.faults.filter((fault) => arePossible || !['leases', 'features'].includes(fault)) };
}

/** A waiter is only passed over at a suitable lock, and only returns if its session lives on. */
function withWaitingClients(drawn: NodeConditions, overrides: NodeOverrides): NodeConditions {
  if (!drawn.faults.includes('disconnects')) return drawn;
  const clients = overrides.clients ?? Math.max(drawn.clients, 2);
  return { ...drawn, ttl: 6_000, clients, kinds: ['exclusive', ...drawn.kinds.slice(1)] };
}

/** Stretches timeouts, faults and work. Messages and disks stay as fast as they are. */
function withLongTimeouts(drawn: NodeConditions, overrides: NodeOverrides): NodeConditions {
  const { electionTimeoutMs, ttl, holdMin, thinkFactor, calmFactor } = longTimeouts;
  const factor = electionTimeoutMs / drawn.timings.electionTimeoutMs;
  const every = { ...drawn.every };
  for (const what of recurringFaults) every[what] = every[what] * factor * calmFactor;
  const { partition, down, pause, stall } = drawn.lasts;
  return {
    ...drawn,
    clients: overrides.clients ?? Math.min(drawn.clients, 1),
    ttl,
    timings: {
      ...drawn.timings,
      electionTimeoutMs,
      heartbeatIntervalMs: electionTimeoutMs / 5,
      diskStallTimeoutMs: electionTimeoutMs,
    },
    every,
    lasts: { partition: partition * factor, down: down * factor, pause: pause * factor, stall: stall * factor },
    crashPoints: drawn.crashPoints / calmFactor ** 2,
    hold: Math.max(drawn.hold, holdMin),
    think: drawn.think * thinkFactor,
    safetyMs: overrides.safetyMs ?? electionTimeoutMs * new RandomStream(drawn.seed, 'long run').int(15, 35),
  };
}

function drawWithFirstMembers(seed: number, overrides: NodeOverrides): NodeConditions {
  const stream = new RandomStream(seed, 'conditions');
  const faults = nodeFaults.filter((fault) => {
    // A separate random stream does not change the other values of a seed. This applies to all streams below, too.
    const drawn = separateFaults.some((one) => one === fault) ? new RandomStream(seed, fault) : stream;
    const isOn = drawn.chance(chances[fault] ?? 0.4);
    return isOn && overrides.without?.includes(fault) !== true;
  });
  const electionTimeoutMs = stream.pick([400, 1000, 1000, 2000]);
  const clients = stream.pick([0, 0, 1, 2, 3]);
  const drawnMs = electionTimeoutMs * stream.int(5, 20);
  const nodes = stream.pick([1, 2, 3, 3, 3, 3, 3, 4, 5, 5, 7]);
  // Otherwise all holders of a lost cluster have given up before its successor has a leader.
  const isLongTtl = faults.includes('disasters') && new RandomStream(seed, 'long sessions').chance(0.6);
  const locks = stream.int(1, 4);
  const sharesHolds = overrides.exclusiveOnly !== true && new RandomStream(seed, 'local hand-off').chance(0.35);
  const concurrency = stream.pick([1, 1, 2, 3]);
  // A backlog needs several callers in one process, and should often meet remote clients and revocations.
  const hasBacklogs = faults.includes('small-bounds');
  const hasOperators =
    overrides.exclusiveOnly !== true && new RandomStream(seed, 'meddling').chance(hasBacklogs ? 0.6 : 0.35);
  const appendReplyDelay = electionTimeoutMs * drawReplyDelay(seed, { faults, nodes, hasOperators });
  return {
    seed,
    faults,
    nodes,
    administration: undefined,
    clients: overrides.clients ?? Math.max(clients, hasBacklogs ? 1 : 0),
    locks,
    kinds: drawKinds(seed, locks, overrides),
    hasElection: new RandomStream(seed, 'elects').chance(0.3) && overrides.exclusiveOnly !== true,
    registers: drawRegisters(seed, overrides),
    hasOperators,
    transfersHolds: drawTransfers(seed, overrides),
    watchesContention: overrides.exclusiveOnly !== true && new RandomStream(seed, 'listens').chance(0.35),
    sharesHolds,
    concurrency: sharesHolds || hasBacklogs ? concurrency + 3 : concurrency,
    ttl: Math.max(stream.pick([1_000, 1_500, 3_000, 6_000]), isLongTtl ? 6_000 : 0),
    pingIntervalMs: 200,
    isCrowded: isCrowdedSeed(seed),
    timings: {
      electionTimeoutMs,
      heartbeatIntervalMs: electionTimeoutMs / stream.pick([5, 10]),
      diskStallTimeoutMs: electionTimeoutMs,
      commitNoticeDelayMs: 4,
      enqueueDelayMs: 4,
    },
    limits: {
      ...drawLimits(stream, faults.includes('compaction')),
      openRequestsMax: drawOpenRequestsMax(seed),
      // About two facts in each page of a backup.
      pages: { ...defaultNodeLimits.pages, backupBytes: 100 },
      ...(hasBacklogs ? smallBounds : {}),
      // Without a window, backlogs last longer and meet more faults.
      ...(hasBacklogs && new RandomStream(seed, 'window').chance(0.5) ? { burstSlowdownMax: 0 } : {}),
    },
    ...drawEnvironment(stream, electionTimeoutMs, { faults, appendReplyDelay }),
    ...drawFaultTimes(stream, electionTimeoutMs),
    hold: stream.logUniform(2, 1_000),
    think: stream.logUniform(20, 500),
    safetyMs: overrides.safetyMs ?? drawnMs,
  };
}

/** In election timeouts. Slow replies matter where operators revoke holds and a follower can commit before the leader. */
function drawReplyDelay(seed: number, run: Pick<NodeConditions, 'faults' | 'nodes' | 'hasOperators'>): number {
  const isOn = run.faults.includes('slow-replies') && run.hasOperators && run.nodes <= 3;
  return isOn ? new RandomStream(seed, 'reply delay').between(0.1, 0.4) : 0;
}

const drawOpenRequestsMax = (seed: number): number => new RandomStream(seed, 'room').pick([4, 50_000, 50_000, 50_000]);

/**
 * Transfers need enough room for requests, because an operator must be able to release holds that nobody can take over.
 */
const drawTransfers = (seed: number, { exclusiveOnly }: NodeOverrides): boolean =>
  exclusiveOnly !== true && drawOpenRequestsMax(seed) > 1_000 && new RandomStream(seed, 'hands on').chance(0.45);

function drawKinds(seed: number, locks: number, { exclusiveOnly }: NodeOverrides): readonly LockKind[] {
  const stream = new RandomStream(seed, 'kinds');
  const drawn: readonly LockKind[] = stream.chance(0.3)
    ? ['exclusive']
    : ['exclusive', 'reader-writer', 'reader-writer', 'semaphore'];
  return Array.from({ length: locks }, () => (exclusiveOnly === true ? 'exclusive' : stream.pick(drawn)));
}

function drawRegisters(seed: number, { exclusiveOnly }: NodeOverrides): number {
  const stream = new RandomStream(seed, 'registers');
  const drawn = stream.chance(0.4) ? stream.int(1, 2) : 0;
  return exclusiveOnly === true ? 0 : drawn;
}

function drawLimits(stream: RandomStream, isCompacted: boolean): NodeLimits {
  const drawn = {
    checkpointEntries: stream.pick([3, 10, 50, 200]),
    checkpointRows: stream.pick([5, 50, 20_000]),
    keptEntries: stream.pick([0, 1, 10, 50]),
    snapshotChunkBytes: stream.pick([1, 64, 512, 256 * 1024]),
  };
  return {
    ...defaultNodeLimits,
    batchBytesMax: stream.pick([400, 64 * 1024, 1024 * 1024]),
    core: {
      ...defaultCoreLimits,
      appendEntriesMax: stream.pick([1, 1, 2, 8, 64, 256]),
      appendBytesMax: stream.pick([1, 1024, 256 * 1024]),
      inflightMessagesMax: stream.pick([1, 2, 64]),
      inflightBytesMax: stream.pick([1, 1024, 4 * 1024 * 1024]),
      uncommittedEntriesMax: stream.pick([2, 20, 65_536]),
    },
    ...(isCompacted ? { ...drawn, checkpointCommands: 2 * drawn.checkpointEntries } : {}),
    ...(isCompacted && drawn.checkpointRows === 5 ? { timeLimitsPerRead: 1, timeLimitsPerStep: 1 } : {}),
  };
}

function drawEnvironment(
  stream: RandomStream,
  electionTimeoutMs: number,
  { faults, appendReplyDelay }: { readonly faults: readonly NodeFault[]; readonly appendReplyDelay: number },
) {
  // Each value is drawn even if its fault is off. So switching a fault off does not change the other values.
  const when = <T>(fault: NodeFault, on: T, off: T): T => (faults.includes(fault) ? on : off);
  const delay = (electionTimeoutMs / stream.pick([0.5, 2, 10, 40, 100, 200, 400])) * 0.5;
  const clockSpread = stream.pick([clockSpreadMax, clockSpreadMax, 0.22]);
  return {
    network: {
      delay,
      jitter: Math.min(delay * stream.logUniform(0.1, 4), electionTimeoutMs / 8),
      loss: when('loss', stream.logUniform(0.002, 0.3), 0),
      duplicate: when('duplicates', stream.logUniform(0.005, 0.5), 0),
      fifo: !when('reordering', true, false),
      appendReplyDelay,
      isEncoded: stream.chance(0.1),
    },
    disk: {
      delay: when('slow-disk', electionTimeoutMs * stream.logUniform(0.01, 0.4), electionTimeoutMs / 500),
      jitter: electionTimeoutMs * stream.logUniform(0.0005, 0.05),
    },
    clockSpread: when('clocks', clockSpread, 0),
    crashPoints: when('crash-points', stream.logUniform(0.001, 0.02), 0),
  };
}

function drawFaultTimes(stream: RandomStream, electionTimeoutMs: number) {
  const wait = (shortest = 1.5): number => electionTimeoutMs * stream.logUniform(shortest, 12);
  const length = (longest: number): number => electionTimeoutMs * stream.logUniform(0.1, longest);
  return {
    every: {
      partition: wait(),
      reset: wait(0.5),
      crash: wait(),
      pause: wait(),
      suspend: wait(3),
      wall: wait(),
      stall: wait(),
      diskError: wait(4),
      damage: wait(5),
      repair: wait(5),
      stop: wait(3),
    },
    lasts: { partition: length(8), down: length(5), pause: length(6), stall: length(4) },
  };
}
