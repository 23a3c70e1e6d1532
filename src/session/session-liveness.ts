import type { Clock } from '../platform/index.ts';

/**
 * The session margin in milliseconds: how much earlier than the TTL a holder gives up, as clocks run at different
 * rates.
 */
export const marginOf = (ttlMs: number): number => Math.max(ttlMs / 10, 200);

/**
 * How much earlier than `holdMsMax` the holder gives up, in milliseconds. It covers clocks that run at different rates,
 * and clock jumps that are too small to be noticed.
 */
export const maxHoldMargin = (holdMsMax: number, ttlMs: number): number =>
  Math.max(marginOf(holdMsMax), marginOf(ttlMs));

/** Heartbeats per TTL. */
const beatsPerTtl = 5;

/** The pause between two heartbeats, in milliseconds. */
export const heartbeatIntervalOf = (ttlMs: number): number => ttlMs / beatsPerTtl;

/**
 * Reading the uptime is a system call, and every grant checks the clocks. So the uptime is read at most once per
 * `uptimeEveryMs`, unless the wall clock has moved against the monotonic clock by more than `wallSlackMs` since the
 * last check, which can be a suspend.
 */
const uptimeEveryMs = 1;
const wallSlackMs = 20;

/**
 * The same for the checks at a grant and at a release, because reading the uptime takes a twentieth of an acquire.
 * `isHeld` of the handle looks more closely.
 */
export const uptimeEveryMsAtGrant = 50;

/**
 * Some systems, such as macOS, report the uptime in whole seconds, so a step of one second is not a jump. A system that
 * has ever reported a fraction does not round.
 */
const uptimeStepMs = 1_000;

/**
 * How long a session is certainly alive, by the clocks of this process alone. Only an acknowledged heartbeat extends
 * the deadline, counted from when the heartbeat was sent: the leader cannot have started to count the TTL before that.
 */
export class SessionLiveness {
  readonly intervalMs: number;
  readonly marginMs: number;
  readonly #clock: Clock;
  readonly #ttlMs: number;
  /** Send times of heartbeats that may still be acknowledged, oldest first. */
  readonly #sentAt = new Map<number, number>();
  #counter = 0;
  #deadline: number;
  #acknowledged = 0;
  /**
   * Heartbeats up to this number were sent before the last clock jump, so they do not prove that the session is alive.
   */
  #doubtedUpTo = 0;
  #inDoubt = false;
  /** How long the machine was suspended since the newest acknowledged heartbeat was sent, in milliseconds. */
  #suspendedMs = 0;
  #wallLeadMs: number;
  #uptimeLeadMs: number;
  #uptimeAt: number;
  #isUptimeWhole: boolean;
  #observedAt: number;

  /** `openedAt`: when the request to open the session was first sent. It counts as a heartbeat. */
  constructor(clock: Clock, ttlMs: number, openedAt: number) {
    this.#clock = clock;
    this.#ttlMs = ttlMs;
    this.intervalMs = heartbeatIntervalOf(ttlMs);
    this.marginMs = marginOf(ttlMs);
    this.#deadline = openedAt + ttlMs - this.marginMs;
    const now = clock.now();
    this.#wallLeadMs = clock.wall() - now;
    const uptime = clock.uptime();
    this.#isUptimeWhole = Number.isInteger(uptime);
    this.#uptimeLeadMs = uptime * 1_000 - now;
    this.#uptimeAt = now;
    this.#observedAt = now;
  }

  /** In monotonic milliseconds. After it, another process may get the locks of the session. Never falls. */
  get deadline(): number {
    return this.#deadline;
  }

  /** Milliseconds until the deadline; negative after it. */
  get remainingMs(): number {
    return this.#deadline - this.#clock.now();
  }

  /** When the newest acknowledged heartbeat was sent. */
  get confirmedAt(): number {
    return this.#deadline - this.#ttlMs + this.marginMs;
  }

  /** Milliseconds since the newest acknowledged heartbeat was sent. */
  get heartbeatAgeMs(): number {
    return this.#ttlMs - this.marginMs - this.remainingMs;
  }

  /**
   * Whether a cluster with founders had acknowledged no heartbeat for so long that another one may have taken its place,
   * at the time `at`. `fleetTtlMs`: see `Gateway`. Call `observe` first.
   */
  hasLapsed(fleetTtlMs: number | undefined, at: number = this.#observedAt): boolean {
    if (fleetTtlMs === undefined) return false;
    const limitMs = Math.max(fleetTtlMs, this.#ttlMs);
    const silentMs = at - (this.#deadline - this.#ttlMs + this.marginMs) + this.#suspendedMs;
    return silentMs >= limitMs - marginOf(limitMs);
  }

  /** When `observe` was last called, in monotonic milliseconds. */
  get observedAt(): number {
    return this.#observedAt;
  }

  /** Whether the session was certainly alive at the last `observe`. */
  get isSure(): boolean {
    return !this.#inDoubt && !this.isPast;
  }

  /** Whether the deadline had passed at the last `observe`. */
  get isPast(): boolean {
    return this.#deadline <= this.#observedAt;
  }

  /** Whether the newest heartbeat has been acknowledged. */
  get isAnswered(): boolean {
    return this.#acknowledged === this.#counter;
  }

  /** Records that a heartbeat is sent at this moment, and returns its number. */
  beat(): number {
    this.#counter += 1;
    this.#sentAt.set(this.#counter, this.#clock.now());
    // Two TTLs later, an acknowledgement could not extend the deadline into the future.
    this.#sentAt.delete(this.#counter - 2 * beatsPerTtl);
    return this.#counter;
  }

  /** Extends the deadline. Unknown and repeated acknowledgements have no effect. */
  acknowledge(counter: number): void {
    const sentAt = this.#sentAt.get(counter);
    if (sentAt === undefined) return;
    this.#sentAt.delete(counter);
    this.#acknowledged = Math.max(this.#acknowledged, counter);
    this.#deadline = Math.max(this.#deadline, sentAt + this.#ttlMs - this.marginMs);
    if (counter > this.#doubtedUpTo) this.#inDoubt = false;
    if (!this.#inDoubt) this.#suspendedMs = 0;
  }

  /** Extends the deadline by a heartbeat that a thread has sent. It also answers those that were sent before. */
  keptAlive(sentAt: number): void {
    for (const [counter, at] of this.#sentAt) if (at < sentAt) this.acknowledge(counter);
    this.#deadline = Math.max(this.#deadline, sentAt + this.#ttlMs - this.marginMs);
  }

  /**
   * Compares the clocks. Returns true if the wall clock or the uptime, which run on during a suspend, has jumped ahead
   * of the monotonic clock. Each call compares with the call before, so slow corrections of the wall clock do not add
   * up to a jump. `uptimeAgeMsMax`: how old the last reading of the uptime may be.
   */
  observe(uptimeAgeMsMax: number = uptimeEveryMs): boolean {
    const now = this.#clock.now();
    this.#observedAt = now;
    const wallLeadMs = this.#clock.wall() - now;
    const wallMoved = wallLeadMs - this.#wallLeadMs;
    this.#wallLeadMs = wallLeadMs;
    const isRecent = now - this.#uptimeAt < uptimeAgeMsMax && Math.abs(wallMoved) <= wallSlackMs;
    const uptimeJumped = !isRecent && this.#uptimeJumped(now);
    if (!uptimeJumped && wallMoved <= this.marginMs) return false;
    this.#doubtedUpTo = this.#counter;
    this.#inDoubt = true;
    return true;
  }

  /** How long the machine was suspended since the newest acknowledged heartbeat, also if `observe` has not noticed it yet. */
  measureSuspendMs(): number {
    const unnoticedMs = this.#clock.uptime() * 1_000 - this.#clock.now() - this.#uptimeLeadMs;
    const slackMs = this.#isUptimeWhole ? uptimeStepMs : 0;
    return this.#suspendedMs + (unnoticedMs > this.marginMs + slackMs ? unnoticedMs : 0);
  }

  /** Whether a suspend has lasted beyond the deadline. It reads the uptime only if there is a sign of a suspend. */
  get wasSuspendedTooLong(): boolean {
    const wallMoved = this.#clock.wall() - this.#clock.now() - this.#wallLeadMs;
    if (!this.#inDoubt && wallMoved <= wallSlackMs) return false;
    return this.measureSuspendMs() > Math.max(0, this.remainingMs);
  }

  #uptimeJumped(now: number): boolean {
    const uptime = this.#clock.uptime();
    const lead = uptime * 1_000 - now;
    this.#isUptimeWhole &&= Number.isInteger(uptime);
    const slackMs = this.#isUptimeWhole ? uptimeStepMs : 0;
    const hasJumped = lead - this.#uptimeLeadMs > this.marginMs + slackMs;
    if (hasJumped) this.#suspendedMs += lead - this.#uptimeLeadMs;
    this.#uptimeLeadMs = lead;
    this.#uptimeAt = now;
    return hasJumped;
  }
}
