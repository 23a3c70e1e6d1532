import type { SessionId } from '../../commands/index.ts';
import type { BeatHandler, SessionHeartbeat } from '../../gateway/index.ts';
import type { Clock } from '../../platform/index.ts';
import type { Table } from '../../table/index.ts';
import type { PendingRequests } from '../requests/pending-requests.ts';
import type { ReadBarriers } from '../requests/read-barriers.ts';

interface SessionDeadlinesDeps {
  readonly table: () => Table;
  readonly clock: Pick<Clock, 'now'>;
  readonly reads: Pick<ReadBarriers, 'confirm'>;
  /** Has the heartbeats of the sessions that are attached to this node. */
  readonly requests: Pick<PendingRequests, 'takeBeats' | 'beatsAcknowledged'>;
  /** If two sweeps are further apart than this, the process was paused. */
  readonly stallMs: number;
  /** Whether the heartbeats of this session may be acknowledged; see `ReturnWait`. */
  readonly serves: (session: SessionId) => boolean;
  /** Proposes the expiry of a session. `refused` is called if the command certainly did not enter the log. */
  readonly expire: (session: SessionId, version: number, refused: () => void) => void;
}

/** The most expiries that are under way at a time, so that many that are due after an outage are spread out. */
const expiriesPerSweepMax = 64;

interface Group {
  readonly beats: SessionHeartbeat[];
  readonly handlers: { readonly handler: BeatHandler; readonly beats: readonly SessionHeartbeat[] }[];
}

/**
 * The leader's deadlines for sessions. They are not in the log: a new leader gives every session its full TTL again, so
 * the TTL is a lower bound.
 *
 * A heartbeat is acknowledged only after a quorum has answered a round that was started after the heartbeat arrived. So
 * a leader that was replaced acknowledges nothing, however long it was paused.
 */
export class SessionDeadlines {
  readonly #deps: SessionDeadlinesDeps;
  readonly #deadlines = new Map<SessionId, number>();
  /** Sessions whose expiry was proposed and is not decided yet. Their heartbeats are not acknowledged. */
  readonly #expiring = new Set<SessionId>();
  /** Heartbeats that wait for the answer of a quorum. */
  readonly #groups = new Set<Group>();
  #gathering: Group = { beats: [], handlers: [] };
  #leads = false;
  #sweptAt = 0;

  constructor(deps: SessionDeadlinesDeps) {
    this.#deps = deps;
  }

  /** Starts or stops counting. `leads`: whether this node leads and has applied an entry of its own term. */
  lead(leads: boolean, now: number): void {
    if (leads === this.#leads) return;
    this.#leads = leads;
    this.#deadlines.clear();
    this.#expiring.clear();
    this.#groups.clear();
    this.#gathering = { beats: [], handlers: [] };
    if (leads) this.#extendAll(now);
  }

  opened(session: SessionId, ttlMs: number, now: number): void {
    if (this.#leads) this.#deadlines.set(session, now + ttlMs);
  }

  ended(session: SessionId): void {
    this.#deadlines.delete(session);
    this.#expiring.delete(session);
  }

  /**
   * An `expire` command was executed. If the session still exists, one of its requests came first, and it gets its full
   * TTL again.
   */
  expiryExecuted(session: SessionId, now: number): void {
    if (!this.#leads || !this.#expiring.delete(session)) return;
    this.#renew(session, now);
  }

  /** Adds heartbeats that arrived in this turn. They share one round. */
  beat(beats: readonly SessionHeartbeat[], handler: BeatHandler): void {
    if (!this.#leads) return;
    // Unknown sessions are left out after the round, because a follower can open one before this node knows of it.
    const mine = beats.filter((beat) => !this.#expiring.has(beat.session));
    if (mine.length === 0) return;
    for (const beat of mine) this.#gathering.beats.push(beat);
    this.#gathering.handlers.push({ handler, beats: mine });
  }

  /** Starts the round for the gathered heartbeats, and for those of this node that were not forwarded. Once per turn. */
  flush(now: number): void {
    const { requests } = this.#deps;
    const own = requests.takeBeats();
    if (own.length > 0) this.beat(own, (beats) => requests.beatsAcknowledged(beats));
    if (this.#gathering.beats.length === 0) return;
    const group = this.#gathering;
    this.#groups.add(group);
    this.#gathering = { beats: [], handlers: [] };
    this.#deps.reads.confirm(now, (isLeader) => this.#answered(group, isLeader));
  }

  #answered(group: Group, isLeader: boolean): void {
    if (!this.#groups.delete(group) || !isLeader) return;
    const now = this.#deps.clock.now();
    // If an expiry was proposed since the heartbeat arrived, the heartbeat must not be acknowledged.
    const counts = (beat: SessionHeartbeat): boolean =>
      this.#deadlines.has(beat.session) && !this.#expiring.has(beat.session) && this.#deps.serves(beat.session);
    for (const beat of group.beats) if (counts(beat)) this.#renew(beat.session, now);
    for (const { handler, beats } of group.handlers) handler(beats.filter(counts));
  }

  /** Proposes the expiry of sessions that were silent for their TTL. Call it once per heartbeat interval. */
  sweep(now: number): void {
    const stoodStill = now - this.#sweptAt;
    this.#sweptAt = now;
    if (!this.#leads) return;
    // This process was paused. Heartbeats that arrived meanwhile may not have been read yet, so all sessions get their
    // full TTL again.
    if (stoodStill > this.#deps.stallMs) return this.#extendAll(now);
    let room = expiriesPerSweepMax - this.#expiring.size;
    for (const [session, deadline] of this.#deadlines) {
      if (room <= 0) return;
      if (deadline > now || this.#expiring.has(session)) continue;
      room -= 1;
      this.#expire(session, now);
    }
  }

  #expire(session: SessionId, now: number): void {
    const known = this.#deps.table().views.session(session);
    if (known === undefined) return;
    this.#expiring.add(session);
    this.#deps.expire(session, known.version, () => {
      // The leader may have lost its quorum, so the session's heartbeats may have been lost as well.
      if (this.#expiring.delete(session)) this.#renew(session, now);
    });
  }

  #renew(session: SessionId, now: number): void {
    const known = this.#deps.table().views.session(session);
    if (known !== undefined) this.#deadlines.set(session, now + known.ttlMs);
  }

  #extendAll(now: number): void {
    for (const { session, ttlMs } of this.#deps.table().views.sessions()) this.#deadlines.set(session, now + ttlMs);
  }
}
