import type { Command, SessionId, TableEvent } from '../../commands/index.ts';
import type { BeatHandler, SessionHeartbeat } from '../../gateway/index.ts';
import type { Duty, DutyDeps } from '../duty.ts';
import type { ReadBarriers } from '../requests/read-barriers.ts';

interface SessionDeadlinesDeps extends Pick<DutyDeps, 'table' | 'clock' | 'electionTimeoutMs' | 'propose' | 'wake'> {
  readonly sweepIntervalMs: number;
  readonly reads: Pick<ReadBarriers, 'confirm'>;
  /** Whether the heartbeats of this session may be acknowledged; see `ReturnWait`. */
  readonly serves: (session: SessionId) => boolean;
}

/** The most expiries that are under way at a time, so that many that are due after an outage are spread out. */
const expiriesPerSweepMax = 512;

interface Group {
  readonly beats: SessionHeartbeat[];
  readonly handlers: { readonly handler: BeatHandler; readonly beats: readonly SessionHeartbeat[] }[];
}

interface RefusedGroup {
  readonly group: Group;
  readonly arrivedAt: number;
}

/** How long refused heartbeats are kept, in election timeouts. A transfer, or making way for another leader, usually ends after one. */
const refusedTimeouts = 2;

/**
 * The leader's deadlines for sessions. They are not in the log: a new leader gives every session its full TTL again, so
 * the TTL is a lower bound.
 *
 * A heartbeat is acknowledged only after a quorum has answered a round that was started after the heartbeat arrived. So
 * a leader that was replaced acknowledges nothing, however long it was paused.
 *
 * A paused leader hears no heartbeats, so deadlines are in *running time*, which leaves out its pauses. If a session has
 * 4 s left when the event loop is blocked, it has about 4 s left afterwards. Running time is never faster than the clock.
 */
export class SessionDeadlines implements Duty {
  readonly #deps: SessionDeadlinesDeps;
  readonly #deadlines = new Map<SessionId, number>();
  /** Sessions whose expiry was proposed and is not decided yet. Their heartbeats are not acknowledged. */
  readonly #expiring = new Set<SessionId>();
  /** Heartbeats that wait for the answer of a quorum. */
  readonly #groups = new Set<Group>();
  #gathering: Group = { beats: [], handlers: [] };
  /** Heartbeats whose round the core has refused, because it transfers leadership or makes way. They get another one. */
  readonly #refused: RefusedGroup[] = [];
  #isRetryDue = false;
  #waitingSince: number | undefined;
  #sweptAt = 0;
  /** The running time at the last sweep. */
  #sweptAtRunning = 0;
  /** No deadline is earlier, so that most sweeps need not look at them. */
  #earliest = Number.POSITIVE_INFINITY;

  constructor(deps: SessionDeadlinesDeps) {
    this.#deps = deps;
  }

  /** Heartbeats wait until this leader has caught up. That can take very long, so they are dropped now and then. */
  catchingUp(now: number): void {
    this.#waitingSince ??= now;
    if (now - this.#waitingSince < this.#deps.electionTimeoutMs) return;
    this.#waitingSince = now;
    this.#gathering = { beats: [], handlers: [] };
  }

  caughtUp(now: number): void {
    this.#sweptAt = now;
    this.#extendAll(now);
    if (this.#gathering.beats.length > 0) this.#deps.wake();
  }

  onEvent(event: TableEvent): void {
    if (event.kind === 'session-opened') this.#renew(event.session, this.#deps.clock.now());
    else if (event.kind === 'session-ended') {
      this.#deadlines.delete(event.session);
      this.#expiring.delete(event.session);
    }
  }

  /** If a session still exists after its `expire`, one of its requests came first, and it gets its full TTL again. */
  executed(command: Command): void {
    if (command.kind !== 'expire' || !this.#expiring.delete(command.session)) return;
    this.#renew(command.session, this.#deps.clock.now());
  }

  /** For how long no heartbeat of the session has counted, in milliseconds of running time. */
  silentMsOf(session: SessionId): number {
    const now = this.#runningTime(this.#deps.clock.now());
    const ttlMs = this.#deps.table().views.session(session)?.ttlMs ?? 0;
    return now - (this.#deadlines.get(session) ?? now) + ttlMs;
  }

  /** A round that is confirmed after this acknowledges nothing. */
  close(): void {
    this.#groups.clear();
  }

  /** Adds heartbeats that arrived in this turn. They share one round. */
  beat(beats: readonly SessionHeartbeat[], handler: BeatHandler): void {
    // Unknown sessions are left out after the round, because a follower can open one before this node knows of it.
    const mine = beats.filter((beat) => !this.#expiring.has(beat.session));
    if (mine.length === 0) return;
    const now = this.#deps.clock.now();
    for (const beat of mine) {
      this.#gathering.beats.push(beat);
      // So that the session does not expire while its heartbeat waits for the round.
      if (this.#deadlines.has(beat.session) && this.#deps.serves(beat.session)) this.#renew(beat.session, now);
    }
    this.#gathering.handlers.push({ handler, beats: mine });
  }

  /** Starts the round for the gathered heartbeats. */
  flush(now: number): void {
    if (this.#isRetryDue) this.#retryRefused(now);
    if (this.#gathering.beats.length === 0) return;
    const group = this.#gathering;
    this.#gathering = { beats: [], handlers: [] };
    this.#confirm(group, now, now);
  }

  /** Otherwise each short interruption would cost a session the whole time until its next heartbeat. */
  #retryRefused(now: number): void {
    const since = now - refusedTimeouts * this.#deps.electionTimeoutMs;
    this.#isRetryDue = false;
    for (const { group, arrivedAt } of this.#refused.splice(0)) {
      if (arrivedAt >= since) this.#confirm(group, arrivedAt, now);
    }
  }

  #confirm(group: Group, arrivedAt: number, now: number): void {
    this.#groups.add(group);
    this.#deps.reads.confirm(now, (isLeader) => {
      if (!isLeader) this.#refused.push({ group, arrivedAt });
      this.#answered(group, isLeader);
    });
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

  /** Proposes the expiry of sessions that were silent for their TTL. */
  sweep(): void {
    // Not the time of the turn, because a pause can come within a turn.
    const now = this.#deps.clock.now();
    this.#isRetryDue = this.#refused.length > 0;
    if (this.#isRetryDue) this.#deps.wake();
    const wasPaused = now - this.#sweptAt > this.#sweepGapMsMax;
    const former = this.#sweptAtRunning;
    this.#sweptAtRunning = this.#runningTime(now);
    this.#sweptAt = now;
    // Heartbeats that arrived during a pause may not have been read yet. Those from before the former sweep have.
    this.#expireUntil(wasPaused ? former : this.#sweptAtRunning);
  }

  /** A sweep waits for the next turn, which can take another interval. Any time beyond that is a pause. */
  get #sweepGapMsMax(): number {
    return 2 * this.#deps.sweepIntervalMs;
  }

  #runningTime(now: number): number {
    return this.#sweptAtRunning + Math.min(now - this.#sweptAt, this.#sweepGapMsMax);
  }

  #expireUntil(runningTime: number): void {
    if (runningTime < this.#earliest) return;
    let room = expiriesPerSweepMax - this.#expiring.size;
    let earliest = Number.POSITIVE_INFINITY;
    for (const [session, deadline] of this.#deadlines) {
      if (room <= 0) return;
      earliest = Math.min(earliest, deadline);
      if (deadline > runningTime || this.#expiring.has(session)) continue;
      room -= 1;
      this.#expire(session);
    }
    this.#earliest = earliest;
  }

  #set(session: SessionId, deadline: number): void {
    this.#deadlines.set(session, deadline);
    this.#earliest = Math.min(this.#earliest, deadline);
  }

  #expire(session: SessionId): void {
    const known = this.#deps.table().views.session(session);
    if (known === undefined) return;
    this.#expiring.add(session);
    this.#deps.propose({ kind: 'expire', session, version: known.version }, () => this.#expiring.delete(session));
  }

  #renew(session: SessionId, now: number): void {
    const known = this.#deps.table().views.session(session);
    if (known !== undefined) this.#set(session, this.#runningTime(now) + known.ttlMs);
  }

  #extendAll(now: number): void {
    for (const { session, ttlMs } of this.#deps.table().views.sessions())
      this.#set(session, this.#runningTime(now) + ttlMs);
  }
}
