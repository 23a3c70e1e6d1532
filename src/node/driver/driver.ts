import type { Core, Effects, Input, LogWrite, MemberId, Message, ProposalAnswer } from '../../../raft/index.ts';
import type { Store } from '../../../storage/index.ts';
import type { Histogram } from '../../metrics/index.ts';
import type { Clock, Timer } from '../../platform/index.ts';
import type { Packet, PeerTransport } from '../../transport/index.ts';
import { asError } from '../failure.ts';
import type { Observer } from '../observer.ts';
import type { NodeLimits, Timings } from '../options.ts';
import type { ReadBarriers } from '../requests/read-barriers.ts';
import type { WaitingFollowers } from '../requests/waiting-followers.ts';
import type { Applier } from '../state/applier.ts';
import { CommitNotices } from './commit-notices.ts';
import { LogWriter } from './log-writer.ts';

/** A part of the node that gathers requests between turns, so that they share log entries and messages. */
export interface RequestSource {
  /** Passes the gathered requests on. The core has got all waiting inputs before. `now`: time of the turn. */
  flush(now: number, core: Core): void;
}

/**
 * How often a node needs ticks. `idle`: it is a follower, and has nothing to repeat or measure. `measuring`: it measures its
 * delays, to compare them with those of the leader.
 */
export type TickPace = 'idle' | 'usual' | 'measuring';

/** The work that the driver leaves to others. All methods are called within a turn, and must be synchronous. */
export interface DriverHandlers {
  /** A write that installs a snapshot was passed to the disk. */
  installing(write: LogWrite): void;
  /** The write that installs a snapshot is durable. Load its table, then feed `snapshot-installed`. */
  installed(write: LogWrite): void;
  proposalAnswered(answer: ProposalAnswer): void;
  sendSnapshot(to: MemberId): void;
  /** A heartbeat that needs a reply is about to leave. */
  heartbeatSent(to: MemberId, round: number): void;
  pace(): TickPace;
  /** The last call of a turn, after all its effects. `now`: time of the turn. */
  turnEnded(now: number): void;
  failed(error: Error): void;
}

export interface DriverDeps {
  readonly core: Core;
  readonly applier: Applier;
  readonly reads: ReadBarriers;
  readonly waiting: WaitingFollowers;
  readonly store: Store;
  readonly transport: PeerTransport;
  readonly clock: Clock;
  readonly timings: Timings;
  readonly limits: Pick<NodeLimits, 'delayedCommitBytesMax'>;
  readonly handlers: DriverHandlers;
  readonly observer: Observer | undefined;
}

/**
 * The fewest and most ticks per heartbeat interval. In between, a tick comes when the core has something to do. So idle
 * nodes wake up rarely, and an election or heartbeat is late by at most the shortest interval.
 */
const ticksPerHeartbeat = { min: 1, max: 5 };

/**
 * An idle follower ticks when a heartbeat wakes it. Its own timer is longer than the pauses of an idle leader, and shorter than
 * what the core takes for a stall of the process.
 */
const idleTicksPerElection = 4;

/**
 * How many entries a follower applies in one turn. A node that catches up has thousands, and its process has sessions
 * whose heartbeats must go on meanwhile. The limit grows by `step` while it is reached, so that a follower with slow turns
 * keeps up. A leader applies all at once, because it decides by its table.
 */
const appliedPerTurn = { first: 128, step: 32 };

/**
 * The event loop of a node. Each turn feeds all waiting inputs to the core, and then carries out what the core asks
 * for: write, send and apply. A turn is synchronous. An exception in it is a violated invariant, which stops the driver
 * for good.
 */
export class Driver {
  readonly #deps: DriverDeps;
  readonly #logWriter: LogWriter;
  readonly #commitNotices: CommitNotices;
  #sources: readonly RequestSource[] = [];
  #mailbox: Input[] = [];
  /** The first turn waits for `start`. */
  #isScheduled = true;
  #isInTurn = false;
  #isTickDue = false;
  #applyMax = appliedPerTurn.first;
  #isStalled = false;
  #isStopped = false;
  #ticker: Timer | undefined;
  #tickAt = 0;
  #tickedAt = 0;
  #longestLateMs = 0;

  constructor(deps: DriverDeps) {
    this.#deps = deps;
    const limits = { delayMs: deps.timings.commitNoticeDelayMs ?? 0, bytesMax: deps.limits.delayedCommitBytesMax };
    this.#commitNotices = new CommitNotices(deps.clock, limits, (message) =>
      deps.transport.send(message.to, [{ kind: 'raft', message }]),
    );
    this.#logWriter = new LogWriter(deps.store, deps.clock, {
      durable: (write, released) => {
        this.#send(released);
        if (this.#isStalled) this.feed({ kind: 'disk-stalled', stalled: false });
        this.#isStalled = false;
        this.feedUrgent({ kind: 'durable', write });
      },
      installed: (write) => deps.handlers.installed(write),
      failed: (error) => this.#fail(error),
    });
  }

  /** Each turn flushes the `sources`, in this order. */
  start(sources: readonly RequestSource[]): void {
    this.#sources = sources;
    this.#tickedAt = this.#deps.clock.now();
    // A cluster of one node elects it at once.
    this.#isTickDue = true;
    this.#isScheduled = false;
    this.wake();
  }

  /** Stops all turns and callbacks. A write that is under way still completes on disk. */
  stop(): void {
    this.#isStopped = true;
    this.#mailbox = [];
    this.#ticker?.cancel();
    this.#commitNotices.clear();
    this.#logWriter.close();
  }

  /** Milliseconds since the start of the current write to the log; 0 if there is none. */
  get writeMs(): number {
    return this.#logWriter.busyMs;
  }

  /** Durations of all writes to the log. */
  get diskWrites(): Histogram {
    return this.#logWriter.durations;
  }

  /** See `LogWriter.takeLongestMs`. */
  takeLongestWriteMs(): number | undefined {
    return this.#logWriter.takeLongestMs();
  }

  /** The longest delay of a tick since the last call, because the event loop was blocked or the process did not run. */
  takeLongestLateMs(): number {
    const ms = this.#longestLateMs;
    this.#longestLateMs = 0;
    return ms;
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  /** Gives an input to the core in the next turn, which comes soon. */
  feed(input: Input): void {
    if (this.#isStopped) return;
    this.#mailbox.push(input);
    this.wake();
  }

  /**
   * Like `feed`, for an input that a commit waits for. If the node has nothing else to do, the turn happens within this
   * call. A busy node gains more from one turn for all inputs. After a pause of the process, the turn must also wait
   * until the other sockets were read, or it would take their senders for silent.
   */
  feedUrgent(input: Input): void {
    const hasOtherWork = this.#isScheduled || this.#isInTurn || !this.#logWriter.isIdle;
    const wasPaused = this.#deps.clock.now() >= this.#tickAt;
    if (this.#isStopped || hasOtherWork || wasPaused) return this.feed(input);
    this.#mailbox.push(input);
    this.#guardedTurn();
  }

  /** Requests a turn, for example because a source has gathered something. */
  wake(): void {
    if (this.#isScheduled || this.#isStopped) return;
    this.#isScheduled = true;
    this.#deps.clock.soon(this.#scheduledTurn);
  }

  /**
   * A tick shows only the part of a pause after it was due. Say that a process runs briefly every 120 ms. Ticks that are
   * 100 ms apart are then always 20 ms late. So a follower that must prove its speed ticks as often as it may.
   */
  #longestTickIntervalMs(): number {
    const { handlers, timings } = this.#deps;
    const pace = handlers.pace();
    if (pace === 'idle' && !this.#logWriter.isBusy) return timings.electionTimeoutMs / idleTicksPerElection;
    return timings.heartbeatIntervalMs / (pace === 'measuring' ? ticksPerHeartbeat.max : ticksPerHeartbeat.min);
  }

  /** Schedules the next tick, or moves it forward if the core needs one earlier. */
  #armTicker(): void {
    const { core, clock, timings } = this.#deps;
    const earliest = this.#tickedAt + timings.heartbeatIntervalMs / ticksPerHeartbeat.max;
    const latest = this.#tickedAt + this.#longestTickIntervalMs();
    const at = Math.min(latest, Math.max(earliest, core.due ?? latest));
    if (this.#ticker !== undefined && at >= this.#tickAt) return;
    this.#ticker?.cancel();
    this.#tickAt = at;
    this.#ticker = clock.after(Math.max(0, at - clock.now()), () => {
      this.#longestLateMs = Math.max(this.#longestLateMs, clock.now() - at);
      this.#ticker = undefined;
      this.#isTickDue = true;
      this.wake();
    });
  }

  readonly #scheduledTurn = (): void => {
    this.#isScheduled = false;
    if (!this.#isStopped) this.#guardedTurn();
  };

  #guardedTurn(): void {
    this.#isInTurn = true;
    try {
      this.#turn();
    } catch (error) {
      this.#fail(asError(error));
    }
    this.#isInTurn = false;
  }

  #turn(): void {
    const { core, clock, waiting, handlers } = this.#deps;
    const now = clock.now();
    const inputs = this.#mailbox;
    this.#mailbox = [];
    for (const input of inputs) this.#step(input, now);
    for (const source of this.#sources) source.flush(now, core);
    // Last: a process that was paused must handle the messages of its peers before it concludes from silence that they
    // are gone.
    if (this.#isTickDue || this.#savesWakeUp(now)) this.#tick(now);
    let applyMax = core.role === 'leader' ? Number.POSITIVE_INFINITY : this.#applyMax;
    for (let effects = core.take(applyMax); effects !== undefined; effects = core.take(applyMax)) {
      this.#perform(effects, now);
      if (this.#isStopped) return;
      applyMax -= effects.apply.length;
    }
    this.#applyMax = applyMax === 0 ? this.#applyMax + appliedPerTurn.step : appliedPerTurn.first;
    if (applyMax === 0) this.wake();
    this.#commitNotices.turnEnded(waiting.take());
    handlers.turnEnded(now);
    this.#armTicker();
  }

  /** Whether a tick in this turn can replace the timer. One that is overdue must fire, because it measures the delay. */
  #savesWakeUp(now: number): boolean {
    return now - this.#tickedAt >= this.#deps.timings.heartbeatIntervalMs && now < this.#tickAt;
  }

  #tick(now: number): void {
    this.#ticker?.cancel();
    this.#ticker = undefined;
    this.#isTickDue = false;
    this.#tickedAt = now;
    const isStalled = this.#logWriter.busyMs > this.#deps.timings.diskStallTimeoutMs;
    if (isStalled && !this.#isStalled) {
      this.#isStalled = true;
      this.#step({ kind: 'disk-stalled', stalled: true }, now);
    }
    this.#step({ kind: 'tick' }, now);
  }

  #step(input: Input, now: number): void {
    const { core, observer } = this.#deps;
    core.step(input, now);
    observer?.stepped(input, core);
  }

  #perform(effects: Effects, now: number): void {
    const { core, applier, reads, handlers, observer } = this.#deps;
    observer?.asked(effects, core.status);
    // The write begins first, because it takes longest, and a follower that commits by itself waits for it.
    if (effects.persist !== undefined) {
      if (effects.persist.write.install !== undefined) handlers.installing(effects.persist.write);
      this.#logWriter.ask(effects.persist);
    }
    this.#send(effects.send);
    const last = effects.apply.at(-1);
    if (last !== undefined) {
      this.#commitNotices.beforeApplying(effects.apply);
      applier.apply(effects.apply);
      reads.applied(last.index);
      this.#step({ kind: 'applied', index: last.index }, now);
    }
    for (const answer of effects.proposals) handlers.proposalAnswered(answer);
    for (const answer of effects.reads) reads.answered(answer);
    for (const member of effects.snapshots) handlers.sendSnapshot(member);
  }

  /** Makes one call to the transport per receiver. */
  #send(messages: readonly Message[]): void {
    if (messages.length === 0) return;
    // A list is faster than a map for so few receivers.
    const groups: { readonly to: MemberId; readonly packets: Packet[] }[] = [];
    for (const message of messages) {
      if (this.#commitNotices.delays(message)) continue;
      if (message.kind === 'heartbeat' && message.round > 0)
        this.#deps.handlers.heartbeatSent(message.to, message.round);
      const group = groups.find(({ to }) => to === message.to);
      if (group === undefined) groups.push({ to: message.to, packets: [{ kind: 'raft', message }] });
      else group.packets.push({ kind: 'raft', message });
    }
    for (const { to, packets } of groups) this.#deps.transport.send(to, packets);
  }

  #fail(error: Error): void {
    if (this.#isStopped) return;
    this.stop();
    this.#deps.handlers.failed(error);
  }
}
