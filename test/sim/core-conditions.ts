import { type CoreLimits, defaultCoreLimits } from '../../raft/index.ts';
import { RandomStream } from '../../src/testing/random-stream.ts';

/**
 * Faults that a seed may have. Each is active in about 40 % of the seeds, and can be switched off to find the cause of
 * a failure.
 */
export const coreFaults = [
  'loss',
  'duplicates',
  'reordering',
  'partitions',
  'crashes',
  'pauses',
  'clocks',
  'slow-disk',
  'stalls',
  'compaction',
  'transfers',
  'replacements',
  'campaigns',
  'slow-apply',
  'bursts',
  'voters',
  'lost-changes',
  'bare-majority',
  'disk-majorities',
  'held-messages',
] as const;

export type CoreFault = (typeof coreFaults)[number];

/** Each is drawn from a random stream of its own, so that it does not change the other values of a seed. */
const separateFaults: readonly CoreFault[] = [
  'voters',
  'lost-changes',
  'bare-majority',
  'disk-majorities',
  'held-messages',
];

/** These are active in 70 % of the seeds. */
const frequentFaults: readonly CoreFault[] = ['compaction', 'bare-majority'];

/**
 * All conditions of a run, as selected by its seed. Times are in milliseconds, the rest are probabilities and counts.
 */
export interface CoreConditions {
  readonly seed: number;
  readonly faults: readonly CoreFault[];
  readonly voters: number;
  readonly electionTimeout: number;
  readonly heartbeatInterval: number;
  readonly tickInterval: number;
  /** Inputs that arrive within this time are processed in one turn. With 0, each input has its own turn. */
  readonly turnDelay: number;
  readonly limits: CoreLimits;
  readonly network: {
    readonly delay: number;
    readonly jitter: number;
    readonly loss: number;
    readonly duplicate: number;
    readonly fifo: boolean;
    /** The probability that a peer notices a crash or a broken link. */
    readonly notices: number;
  };
  readonly disk: { readonly delay: number; readonly jitter: number; readonly groupCommit: boolean };
  /** Mean time between faults; undefined if a fault is switched off. */
  readonly every: {
    readonly partition: number | undefined;
    readonly crash: number | undefined;
    readonly pause: number | undefined;
    readonly stall: number | undefined;
    readonly transfer: number | undefined;
    readonly replacement: number | undefined;
    readonly campaign: number | undefined;
  };
  /** Mean duration of these faults. */
  readonly lasts: {
    readonly partition: number;
    readonly crash: number;
    readonly pause: number;
    readonly stall: number;
  };
  readonly clockSpread: number;
  /** Entries between checkpoints, and entries kept below one. If undefined, the log is never compacted. */
  readonly checkpoint: { readonly every: number; readonly keep: number } | undefined;
  readonly applyDelay: number;
  readonly workload: {
    readonly every: number;
    readonly reads: number;
    readonly bytesMax: number;
    readonly bursts: boolean;
  };
  readonly safetyMs: number;
}

export interface CoreOverrides {
  readonly without?: readonly CoreFault[];
  readonly safetyMs?: number;
}

/** Draws the conditions of `seed`. Faults in `without` are off, and everything else stays the same. */
export function drawCoreConditions(seed: number, { without = [], safetyMs }: CoreOverrides = {}): CoreConditions {
  const stream = new RandomStream(seed, 'swarm');
  const faults = coreFaults.filter((fault) => {
    const drawn = separateFaults.includes(fault) ? new RandomStream(seed, fault) : stream;
    const isOn = drawn.chance(frequentFaults.includes(fault) ? 0.7 : 0.4);
    return isOn && !without.includes(fault);
  });
  const electionTimeout = stream.pick([100, 200, 1000]);
  const drawnMs = electionTimeout * stream.int(15, 60);
  return {
    seed,
    faults,
    voters: stream.pick([1, 2, 3, 3, 3, 3, 4, 5, 5, 5, 7]),
    electionTimeout,
    heartbeatInterval: electionTimeout / stream.pick([5, 10]),
    tickInterval: electionTimeout / stream.pick([10, 20, 40]),
    turnDelay: stream.pick([0, 0, 0.5, 2]),
    limits: drawLimits(stream, faults),
    ...drawEnvironment(stream, { electionTimeout, faults }),
    safetyMs: safetyMs ?? drawnMs,
  };
}

function drawLimits(stream: RandomStream, faults: readonly CoreFault[]): CoreLimits {
  const limits: CoreLimits = {
    appendEntriesMax: stream.pick([1, 1, 2, 8, 64]),
    appendBytesMax: stream.pick([1, 64, 1024, 256 * 1024]),
    inflightMessagesMax: stream.pick([1, 2, 64]),
    inflightBytesMax: stream.pick([1, 1024, 4 * 1024 * 1024]),
    uncommittedBytesMax: stream.pick([200, 4096, 32 * 1024 * 1024]),
    uncommittedEntriesMax: stream.pick([1, 20, 65_536]),
  };
  // A lost change needs room for many uncommitted entries before it.
  const { uncommittedBytesMax, uncommittedEntriesMax } = defaultCoreLimits;
  return faults.includes('lost-changes') ? { ...limits, uncommittedBytesMax, uncommittedEntriesMax } : limits;
}

interface Drawn {
  readonly electionTimeout: number;
  readonly faults: readonly CoreFault[];
}

function drawEnvironment(stream: RandomStream, { electionTimeout, faults }: Drawn) {
  // Each value is drawn even if its fault is off. So switching a fault off does not change the other values.
  const when = <T>(fault: CoreFault, on: T, off: T): T => (faults.includes(fault) ? on : off);
  const wait = (fault: CoreFault): number | undefined =>
    when<number | undefined>(fault, electionTimeout * stream.logUniform(1.5, 15), undefined);
  const length = (longest: number): number => electionTimeout * stream.logUniform(0.1, longest);
  // The round trip is between 1/200 and half of the election timeout.
  const delay = (electionTimeout / stream.pick([2, 8, 40, 40, 200])) * 0.5;
  return {
    network: {
      delay,
      jitter: delay * stream.logUniform(0.1, 4),
      loss: when('loss', stream.logUniform(0.002, 0.3), 0),
      duplicate: when('duplicates', stream.logUniform(0.005, 0.5), 0),
      fifo: !when('reordering', true, false),
      notices: stream.pick([0, 0.5, 1]),
    },
    disk: {
      delay: when('slow-disk', electionTimeout * stream.logUniform(0.01, 0.5), electionTimeout / 400),
      jitter: electionTimeout * stream.logUniform(0.001, 0.05),
      groupCommit: stream.chance(0.7),
    },
    every: {
      partition: wait('partitions'),
      crash: wait('crashes'),
      pause: wait('pauses'),
      stall: wait('stalls'),
      transfer: wait('transfers'),
      replacement: wait('replacements'),
      campaign: wait('campaigns'),
    },
    lasts: { partition: length(12), crash: length(8), pause: length(6), stall: length(4) },
    clockSpread: when('clocks', 0.25, 0),
    checkpoint: when(
      'compaction',
      { every: stream.pick([2, 5, 20, 100]), keep: stream.pick([0, 1, 10, 50]) },
      undefined,
    ),
    applyDelay: when('slow-apply', electionTimeout * stream.logUniform(0.005, 0.5), 0),
    workload: {
      every: electionTimeout * stream.logUniform(0.02, 0.4),
      reads: stream.pick([0.1, 0.5]),
      bytesMax: stream.pick([4, 40, 300]),
      bursts: when('bursts', true, false),
    },
  };
}
