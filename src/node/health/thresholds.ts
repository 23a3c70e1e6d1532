// The numbers by which a node judges its peers, outside Raft. How long a request waits for its answer stands with that request.
// `docs/internals/timings.md` lists them with the other failure detectors.

import { silentMsMax } from '../../gateway/index.ts';
import type { Timings } from '../options.ts';

/** The thresholds that follow from the election timeout. */
export interface Thresholds {
  /** The leader stops counting on a silent member. Smaller passes over busy members, larger waits for dead ones. */
  readonly silentMs: number;
  /** A successor must have answered within this time. Smaller declines transfers, larger tries voters that have died. */
  readonly successorSilentMs: number;
  /** Silent voters explain why a leader has stepped down. Smaller blames busy ones, larger leaves the log without a reason. */
  readonly majoritySilentMs: number;
  /** A silent member does not work, also for `doctor`. Smaller raises false alarms, larger overstates the spare voters. */
  readonly faultySilentMs: number;
  /** Silence is logged. Smaller logs every restart, larger tells operators late. */
  readonly loggedSilentMs: number;
  /** A fleet gives up on a non-founder in its way. Smaller moves votes at each pause, larger risks the majority for longer. */
  readonly urgentSilentMs: number;
  /** A replaced voter must prove that it runs. Smaller blames it when the leader is cut off, larger delays the answer. */
  readonly replacedSilentMs: number;
  /** No node answers this one. Smaller takes the pause between two campaigns for isolation, larger names it late. */
  readonly aloneMs: number;
  /** A member believes a peer that calls it removed. Smaller stops it for a peer that lags, larger keeps removed nodes up. */
  readonly removedMs: number;
  /** A longer gap between sweeps restarts all silences. Smaller lets a busy leader find nobody dead, larger blames peers for it. */
  readonly ownStallMs: number;
  /** The most that such a gap adds to the lag of members. Smaller finds lag late, larger blames peers for the gap. */
  readonly countedGapMsMax: number;
  /** A fault or an outage is logged. Smaller logs every election, larger tells operators late. */
  readonly loggedFaultMs: number;
  /** How long an announced stop counts. Smaller can miss it, larger changes voters for a node that has restarted. */
  readonly stoppingMs: number;
  /** A leader that cannot be dialled is ignored. Smaller deposes distant or busy ones, larger lets sessions expire. */
  readonly oneWayMs: number;
  /** A member without a leader asks for another. Smaller does so during elections, larger lets its sessions expire. */
  readonly cutOffMs: number;
  /** A round trip is slow. Smaller moves leadership for jitter, larger keeps a leader that delays every call. */
  readonly slowLinkMs: number;
  /**
   * The leader is told that it can stop only if the others store an entry within this time. An election and the first commit take about six
   * syncs in a row. A smaller value refuses harmless stops, and with a larger one those syncs outlast the sessions.
   */
  readonly electionWriteMs: number;
  /** A snapshot without replies has failed. Smaller restarts it for slow disks, larger delays the next attempt. */
  readonly snapshotSilentMs: number;
}

/** Machines are no steadier in a cluster with short timeouts, so only longer ones change the scale. */
export const scaleMsOf = (electionTimeoutMs: number): number => Math.max(1_000, electionTimeoutMs);

export function thresholdsFor(electionTimeoutMs: number): Thresholds {
  const scaleMs = scaleMsOf(electionTimeoutMs);
  // Within this time, Raft makes a voter without a leader ask for votes, and a leader without a majority step down.
  const electionMsMax = 2 * electionTimeoutMs;
  return {
    silentMs: electionTimeoutMs,
    successorSilentMs: electionTimeoutMs / 2,
    majoritySilentMs: electionTimeoutMs / 2,
    faultySilentMs: silentMsMax(electionTimeoutMs),
    loggedSilentMs: Math.max(5_000, electionMsMax),
    urgentSilentMs: 3 * electionTimeoutMs,
    replacedSilentMs: electionMsMax,
    // The quarter is for the round trip.
    aloneMs: electionMsMax + electionTimeoutMs / 4,
    removedMs: electionMsMax,
    ownStallMs: electionTimeoutMs,
    countedGapMsMax: electionTimeoutMs / 2,
    loggedFaultMs: 3 * scaleMs,
    stoppingMs: electionTimeoutMs,
    oneWayMs: Math.max(2_000, electionTimeoutMs),
    cutOffMs: electionTimeoutMs,
    slowLinkMs: 0.15 * scaleMs,
    electionWriteMs: scaleMs,
    snapshotSilentMs: 5 * electionTimeoutMs,
  };
}

type DiskTimings = Pick<Timings, 'diskStallTimeoutMs' | 'electionTimeoutMs'>;

/**
 * The longest write of a working voter. A leader steps down after that time, if the others can replace it. A smaller value reports
 * faults in a cluster that still commits quickly. A larger one counts on disks that are too slow for an election within a session.
 */
export const workingWriteMsMax = (timings: DiskTimings): number =>
  timings.diskStallTimeoutMs + timings.electionTimeoutMs;

/**
 * The longest write of a live process. After that time a supervisor should restart it, perhaps on another machine with the same
 * volume, so a leader gives up even if nobody can replace it. A smaller value lets shorter pauses of the disks cost locks. A larger
 * one leaves a hanging process in place for longer.
 */
export const liveWriteMsMax = 30_000;

/**
 * How long a member may lack a committed entry. That can wait for one write and then needs another, both of which may take
 * almost `diskStallTimeout`. Smaller makes nodes with slow disks unready, larger counts on those that store nothing.
 */
export const lagMsMax = (timings: DiskTimings): number =>
  3 * Math.max(scaleMsOf(timings.electionTimeoutMs), timings.diskStallTimeoutMs);

/** A slow commit adds at most this many times `lagMsMax`. Smaller blames members of a slow cluster, larger hides lag after an outage. */
export const lagAllowanceMax = 3;

/** A slow member takes this many times as long as a majority. Smaller blames it for the leader's links, larger lets it lead. */
export const slowAnswerFactor = 2;

/** A process of a fleet is present if it was met within this time. Smaller misses it between dials, larger counts stopped ones. */
export const presentMs = 3_000;

/** How long a handshake shows that a peer has lost its data, or has another cluster. Smaller misses that, larger acts on old news. */
export const recentContactMs = 3_000;

/** Members dial a blank node several times within this time. Smaller lets it found a second cluster, larger delays a founding. */
export const claimMs = 3_000;

/** A blank node names a peer's refusal for this time, and then calls it silent. Smaller does so between dials, larger too late. */
export const refusalMs = 5_000;

/** A new or restarted member is connected within this time. Smaller refuses to raise the level, larger delays that refusal. */
export const connectMsMax = 2_000;

/** Snapshots keep failing if so many in a row do, over such a time. Smaller reports a restart of the receiver, larger tells late. */
export const snapshotFailures = { count: 3, electionTimeouts: 2 } as const;

/** A standby that could vote is removed after this many times `deadAfter`. Smaller costs snapshots, larger keeps dead members. */
export const forgetFactor = 10;

/**
 * Members of a fleet whose majority has lost its data give up theirs after this many times the longest session. Smaller lets a
 * disk that is mounted late cost the last copies, larger prolongs the outage.
 */
export const lostClusterTtls = 12;

export const leaderlessMs = {
  /** A member logs what to do. Smaller alarms during restarts, larger tells operators late. */
  logged: 60_000,
  /** A new member without data gives up. Smaller does so during elections, larger delays its next attempt to join. */
  empty: 10_000,
} as const;
