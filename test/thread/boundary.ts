import { firstLevel, type SessionId, type SessionRequest } from '../../src/commands/index.ts';
import type { Gateway, OpenOutcome, Query, Route, SessionListener } from '../../src/gateway/index.ts';
import type { Hold } from '../../src/session/holds/hold.ts';
import type { AcquireOutcome } from '../../src/session/index.ts';
import { SessionPool } from '../../src/session/session-pool.ts';
import { NodeClock, VirtualTime } from '../../src/testing/index.ts';
import { type AcquireSpec, acquireParams } from '../acquire-params.ts';
import { countingRandom } from '../api/virtual-clock.ts';
import { SimulatedThread } from './simulated-thread.ts';

/** So the application sends a heartbeat every 2 s, and each acknowledged one lasts for 9 s. */
export const ttlMs = 10_000;

/** The node or connection in the thread. It opens sessions and acknowledges heartbeats; the test says all else. */
export class ScriptedGateway implements Gateway {
  readonly level: number = firstLevel;
  fleetTtlMs: number | undefined;
  openRequestsMax: number | undefined;
  refused: ReturnType<Gateway['refusal']>;
  clusterId = 'first';
  route: Route = 'open';
  readonly queries: Query[] = [];
  readonly listeners: SessionListener[] = [];
  readonly carried: { readonly release: SessionRequest; readonly write: number }[] = [];
  readonly submitted: SessionRequest[] = [];
  readonly ended: SessionId[] = [];
  /** The virtual times of all heartbeats. */
  readonly beats: number[] = [];
  timesHeldBack = 0;
  readonly #time: VirtualTime;
  #withheld: (() => void)[] | undefined;
  #rerouted: (() => void) | undefined;

  constructor(time: VirtualTime) {
    this.#time = time;
  }

  /** The listener of the newest session. */
  get listener(): SessionListener {
    const listener = this.listeners.at(-1);
    if (listener === undefined) throw new Error('no session was opened');
    return listener;
  }

  /** Sessions are not opened and heartbeats not acknowledged until the returned function is called. */
  withhold(): () => void {
    const withheld: (() => void)[] = [];
    this.#withheld = withheld;
    return () => {
      this.#withheld = undefined;
      for (const answer of withheld) answer();
    };
  }

  reroute(route: Route): void {
    this.route = route;
    this.#rerouted?.();
  }

  watchRoute(changed: () => void): void {
    this.#rerouted = changed;
  }

  heldBack(): void {
    this.timesHeldBack += 1;
  }

  /** Grants the newest request. */
  grant(token: number): void {
    this.listener.answered(this.submitted.at(-1)?.sequence ?? 0, { kind: 'granted', token, grantedAt: 0 });
  }

  revoke({ name, token }: Pick<Hold, 'name' | 'token'>): void {
    this.listener.holdRevoked({ name, token, by: { actor: 'operator', reason: '', session: 2 } });
  }

  /** Every session gets the id 1, as if each were in another cluster. */
  open(_request: unknown, listener: SessionListener, done: (outcome: OpenOutcome) => void): void {
    this.listeners.push(listener);
    this.#answer(() => done({ ok: true, session: 1 }));
  }

  submit(request: SessionRequest): void {
    this.submitted.push(request);
  }

  submitWith(release: SessionRequest, write: number): void {
    this.carried.push({ release, write });
  }

  beat(_session: SessionId, counter: number): void {
    const { listener } = this;
    this.beats.push(Math.round(this.#time.now));
    this.#answer(() => listener.beatAcknowledged(counter));
  }

  end(session: SessionId): void {
    this.ended.push(session);
  }

  query(...[query]: Parameters<Gateway['query']>): void {
    this.queries.push(query);
  }

  refusal(): ReturnType<Gateway['refusal']> {
    return this.refused;
  }

  forget(): void {}
  watchHold(): void {}
  unwatchHold(): void {}
  administer(): void {}

  #answer(answer: () => void): void {
    if (this.#withheld === undefined) this.#time.at(0, answer);
    else this.#withheld.push(answer);
  }
}

interface BoundaryOptions {
  readonly blockMsMax?: number;
  readonly leadMs?: number;
  readonly fleetTtlMs?: number;
}

/** The sessions of an application, whose thread has a `ScriptedGateway`. Virtual time starts at 0. */
export class Boundary {
  readonly time: VirtualTime = new VirtualTime();
  readonly inner: ScriptedGateway = new ScriptedGateway(this.time);
  readonly thread: SimulatedThread;
  readonly pool: SessionPool;
  #token = 0;

  constructor({ blockMsMax = 60_000, leadMs = 5_000, fleetTtlMs }: BoundaryOptions = {}) {
    const { time, inner } = this;
    inner.fleetTtlMs = fleetTtlMs;
    this.thread = new SimulatedThread({ time, gateway: inner, clock: new NodeClock(time), ttlMs, blockMsMax, leadMs });
    const { gateway } = this.thread;
    const stoppedBy = () => gateway.stoppedBy;
    const names = { label: 'p', isHome: false };
    this.pool = new SessionPool({
      gateway,
      clock: gateway.clock,
      random: countingRandom(),
      ttlMs,
      stoppedBy,
      ...names,
    });
  }

  /** Returns when the request has reached the thread. The list gets the outcome. */
  acquire(spec: Partial<AcquireSpec> = {}, done?: () => void): AcquireOutcome[] {
    const outcomes: AcquireOutcome[] = [];
    this.pool.acquire(acquireParams({ name: 'x', waits: true, limitMs: undefined, ...spec }), (outcome) => {
      outcomes.push(outcome);
      done?.();
    });
    this.time.advance(0);
    return outcomes;
  }

  hold(name = 'x'): Hold {
    const outcomes = this.acquire({ name });
    this.#token += 1;
    this.inner.grant(this.#token);
    this.time.advance(0);
    const [outcome] = outcomes;
    if (outcome?.kind !== 'granted') throw new Error(`${name} was not granted`);
    return outcome.hold;
  }

  /** Blocks the event loop of the application, and lets this much time pass. It stays blocked. */
  block(ms = 0): void {
    this.thread.application.pause();
    this.time.advance(ms);
  }

  /** Lets the event loop of the application turn again. */
  unblock(): void {
    this.thread.application.unpause();
    this.time.advance(0);
  }
}
