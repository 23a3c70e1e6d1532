// The numbers by which a client chooses its node. An "interval" is that of its pings: a tenth of the session TTL, and
// a second at most. Smaller values mostly cost needless moves and connections, and larger ones cost locks.

import type { BackoffRange } from '../../platform/index.ts';

/** The thresholds that depend on the client's TTL, the node's load and the network. */
export interface Thresholds {
  /** A result is late after this time, and the two nodes are compared. */
  readonly lateMs: number;
  /** The spare link must stay ahead for at least this time. */
  readonly leadMs: number;
  /** Earlier slow reads and open requests lengthen that lead by at most this time, because locks are at stake. */
  readonly addedLeadMsMax: number;
  /** After this time without a result, an endpoint is dialled even if it has just failed. */
  readonly redialMs: number;
  /** After this time without a result, the node is left even if that fails a call or ends a session. */
  readonly stalledMs: number;
  /** After this time without a result, a third node is tried. It is about the last moment to save the locks. */
  readonly lastResortMs: number;
  /** If no node can have a leader, a client waits for this time. Then it looks for a cluster that has moved. */
  readonly outageMs: number;
}

/** `spreadMs`: that of the node in use. `nearestMs`: the round trip to the nearest node. */
export function thresholdsFor(intervalMs: number, spreadMs: number, nearestMs: number): Thresholds {
  // Nodes gather heartbeats for half of the least time.
  const aloneMs = Math.max(100, 0.2 * intervalMs);
  // The more clients a node has, the later they compare, because they all do so at once.
  const inCrowdMs = Math.min(0.1 * spreadMs, 1.5 * intervalMs);
  const lateMs = Math.max(aloneMs, inCrowdMs) + Math.min(nearestMs, intervalMs);
  return {
    lateMs,
    leadMs: 0.75 * lateMs,
    addedLeadMsMax: 2 * intervalMs,
    redialMs: intervalMs,
    stalledMs: 3 * intervalMs,
    lastResortMs: 6 * intervalMs,
    outageMs: 10 * intervalMs,
  };
}

/** How much longer the clients of a loaded node wait. They all meet the same delay, and dials would lengthen it. */
export const crowdWaitMsFor = (intervalMs: number, spreadMs: number): number => Math.min(spreadMs, 2 * intervalMs);

export const dialling = {
  /** After this time for one step of a connection, its endpoint counts as failed. The time grows after each timeout. */
  stepLimit: { firstMs: 2_000, factorMax: 8 },
  /** How long an accepted attempt keeps its place. A node with turns of 50 ms needs 26 s for a full queue of 511. */
  keepMs: 30_000,
  /** The pause before a further attempt, while others at the same endpoint have no answer. */
  pause: { minMs: 1_000, maxMs: 8_000 },
  /** Near the deadline of a session, that pause shrinks to this time. */
  lastPauseMs: 250,
  /** The longest pause of a client with a session. A node that has lost its disk listens for a second for those who hold locks. */
  sessionPauseMsMax: 500,
  /** Unless an attempt was accepted, a client pauses for at most this share of the time until that deadline. */
  shareOfTimeLeft: 0.25,
} as const;

export const pings = {
  /** A link is closed if no message arrives for this many intervals after a ping. */
  missesMax: 3,
  /** A quiet node is pinged after this many intervals. Heartbeats come more often, so a session needs no pings. */
  quietIntervals: { serving: 3, spare: 30 },
  /** A node that owes an answer is pinged after this many. The pings of a crowd would double a slow node's work. */
  owingIntervals: { usual: 0.25, crowded: 1 },
  /** For how many intervals a link counts as slow after it has owed an answer for the usual time. */
  slowIntervals: 5,
  /** The interval after a long pause of this process. A proxy may have dropped the connection, and a call waits. */
  afterPauseMs: 200,
} as const;

export const comparison = {
  /** How long a slow read counts against a node. */
  memoryMs: 10_000,
  /** The lead grows by this many times the node's slowest read, so that luck does not decide between erratic nodes. */
  slowReadFactor: 2,
  /** A node that is still late must lead for this many times that read. Through a follower, a read has more hops. */
  lateReadFactor: 4,
  /** A read waits behind the client's own requests, which would be just as slow elsewhere. */
  msPerOpenRequest: 0.5,
  /** Reads during a lead. With only one, a node that pauses regularly could be awake for both the first and last. */
  reads: { usual: 3, crowded: 2 },
} as const;

export const spareLink = {
  /** It is replaced if its node has not been ready for this time. Nodes with slow disks are not ready for moments. */
  unreadyMsMax: 3_000,
  /** How often late results cause a dial in one slow period. A balancer may lead to the same node each time. */
  urgentDialsMax: 4,
  /** A slow period ends after this time without a late result. */
  slowPeriodEndMs: 60_000,
  /** For how many reviews in a row a slow, crowded node keeps a client from opening it. */
  slowReviewsMax: 2,
} as const;

export const failover = {
  /** How long a node may be without a leader. Elections are short, so one that takes longer may be cut off. */
  leaderWaitMs: 1_000,
  /** How long the target of a move may take to attach the sessions. */
  attachWaitMs: 2_000,
  /** How often a new client passes over a node with too little disk space, before it assumes that there is no other. */
  lowDisksMax: 3,
  /** How long a client whose node runs short of disk space may take to find another. */
  lowDiskWaitMs: 1_000,
} as const;

export const sickNode = {
  /** How long it is avoided. That doubles with each relapse, and begins anew after the longest time without one. */
  avoidance: { minMs: 30_000, maxMs: 600_000 },
  /** How many comparisons in a row it must pass after that. A node that loses packets often passes one. */
  trials: 8,
  /** A node whose links end twice within this time keeps crashing. Once is a restart. */
  crashLoopMs: 60_000,
} as const;

/**
 * A client that makes this many requests within `withinMs` gains from the leader, and stays there for `stayMs`. A slow
 * cluster lowers its rate, so `stillWithinMs` is enough to stay longer.
 */
export const busy = { requests: 20, withinMs: 5_000, stillWithinMs: 10_000, stayMs: 60_000 } as const;

export const home = {
  /** How many intervals a client stays at another node before it moves there. */
  afterIntervals: 10,
  /** A node whose round trip is this much longer than that of the nearest one is no home. */
  distantMs: 50,
} as const;

/** How long an endpoint that failed is not dialled, unless the client has no node at all. */
export const postponement: BackoffRange = { minMs: 2_000, maxMs: 120_000 };

/** How long a node that has sent the client away may go on stopping. It refuses connections meanwhile. */
export const stopMs = 20_000;

/** The most endpoints, nodes or reads that are remembered. */
export const rememberedMax = 256;
