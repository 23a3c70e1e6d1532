import { decodeLock, decodeLocks } from '../../../src/api/queries/views.ts';
import { leasesLevel } from '../../../src/commands/index.ts';
import { DeadlockError, type LockLostError, QueueFullError } from '../../../src/errors.ts';
import type { Gateway } from '../../../src/gateway/index.ts';
import type { Hold } from '../../../src/session/holds/hold.ts';
import type { AcquireOutcome, PendingCall } from '../../../src/session/index.ts';
import type { AskPosition } from '../../../src/session/requests/reply-handler.ts';
import { defaultSessionLimits } from '../../../src/session/requests/session-limits.ts';
import { SessionPool } from '../../../src/session/session-pool.ts';
import { type NodeClock, RandomStream } from '../../../src/testing/index.ts';
import { type AcquireSpec, acquireParams } from '../../acquire-params.ts';
import type { SimulatedThread } from '../../thread/simulated-thread.ts';
import { ElectionWorker } from './election-worker.ts';
import type { Claim, HolderProcess } from './lock-checker.ts';
import { LossChecker } from './loss-checker.ts';
import type { NodeSimulation } from './node-simulation.ts';
import { OperatorWorker } from './operator-worker.ts';
import { RegisterWorker } from './register-worker.ts';
import { type DrawnRequest, nameAt, RequestGenerator } from './request-generator.ts';
import { ResultWorker } from './result-worker.ts';
import { TransferWorker } from './transfer-worker.ts';

/** The connection of a worker to the cluster. */
export interface WorkerConnection {
  readonly name: string;
  readonly gateway: Gateway;
  readonly clock: NodeClock;
  /** Whether the worker runs in the process of a node. */
  readonly isHome: boolean;
  readonly isAlive: () => boolean;
  /** If there is one, `gateway` and `clock` are those of the application. */
  readonly thread?: SimulatedThread;
}

/** Time between attempts after the faults. */
const againMs = 100;

/** Longer than any TTL in the simulator. */
const holdMsMax = 10_000;

/** A process that uses locks: it acquires, holds, releases, cancels and inspects them until it ends. */
export class Worker implements HolderProcess {
  readonly name: string;
  readonly #simulation: NodeSimulation;
  readonly #connection: WorkerConnection;
  readonly #stream: RandomStream;
  readonly #pool: SessionPool;
  readonly #generator: RequestGenerator;
  /** Undefined if the run has no election. */
  readonly #electionWorker: ElectionWorker | undefined;
  readonly #registerWorker: RegisterWorker;
  readonly #resultWorker: ResultWorker;
  readonly #operatorWorker: OperatorWorker;
  readonly #transferWorker: TransferWorker;
  /** A separate random stream, so that runs without local hand-off do not change. */
  readonly #sharing: RandomStream;
  readonly #entries: RandomStream;
  readonly #lossChecker: LossChecker;
  readonly #lossListeners = new WeakMap<Hold, (error: LockLostError) => void>();
  /** The number of requests without a result. */
  #open = 0;

  constructor(simulation: NodeSimulation, connection: WorkerConnection) {
    const { ttl, seed } = simulation.conditions;
    this.name = connection.name;
    this.#simulation = simulation;
    this.#connection = connection;
    this.#lossChecker = new LossChecker(connection.clock, connection.thread?.clock);
    const who = `${connection.name} at ${simulation.cluster.time.now}`;
    // The name of a random stream determines its numbers, so it must stay the same for recorded seeds.
    this.#stream = new RandomStream(seed, `party ${who}`);
    this.#sharing = new RandomStream(seed, `sharing ${who}`);
    this.#entries = new RandomStream(seed, `entries ${who}`);
    const streamFor = (what: string): RandomStream => new RandomStream(seed, `${what} ${who}`);
    const streams = { requests: streamFor('desires'), options: streamFor('options'), delays: streamFor('delays') };
    this.#generator = new RequestGenerator(simulation.conditions.kinds, streams);
    const hasSmallBounds = simulation.conditions.faults.includes('small-bounds');
    this.#pool = new SessionPool({
      gateway: connection.gateway,
      clock: connection.thread?.gateway.clock ?? connection.clock,
      random: simulation.cluster.random,
      ttlMs: ttl,
      label: connection.name,
      isHome: connection.isHome,
      limits: hasSmallBounds ? { ...defaultSessionLimits, pinnedMax: 1 } : undefined,
    });
    const access = { connection, pool: this.#pool, ask: (what: string) => this.#ask(what) };
    this.#registerWorker = new RegisterWorker(simulation, access);
    this.#resultWorker = new ResultWorker(simulation, access);
    this.#transferWorker = new TransferWorker(simulation, {
      ...access,
      acquire: (request, done, heard) => this.acquire(request, done, heard),
      release: (claims, done) => this.release(claims, done),
    });
    this.#operatorWorker = new OperatorWorker(simulation, {
      ...access,
      stream: new RandomStream(seed, `meddling ${who}`),
    });
    if (!simulation.conditions.hasElection || simulation.isOver) return;
    const stream = new RandomStream(seed, `contender ${who}`);
    this.#electionWorker = new ElectionWorker({ simulation, connection, pool: this.#pool, holder: this, stream });
  }

  get isAlive(): boolean {
    return this.#connection.isAlive();
  }

  get clock(): NodeClock {
    return this.#connection.clock;
  }

  get thread(): SimulatedThread | undefined {
    return this.#connection.thread;
  }

  /** Whether the worker is a remote client. */
  get isRemote(): boolean {
    return !this.#connection.isHome;
  }

  get isStopped(): boolean {
    return this.#connection.clock.isStopped;
  }

  get isAsleep(): boolean {
    return this.#connection.clock.isAsleep;
  }

  get sleptMs(): number {
    return this.#connection.clock.sleptMs;
  }

  /** True if the worker has no request, hold or waiter. */
  get isIdle(): boolean {
    return this.#open === 0 && this.#pool.isIdle && this.#electionWorker?.isIdle !== false;
  }

  start(): void {
    for (let task = 0; task < this.#simulation.conditions.concurrency; task += 1) this.#pauseThenAct();
    this.#electionWorker?.start();
  }

  /** Ends the campaign. */
  stopCampaign(): void {
    this.#electionWorker?.stop();
  }

  /**
   * Acquires and releases the lock with this number, counted from 1, and then calls `done`. Repeats failed attempts.
   */
  acquireOnce(at: number, done: () => void): void {
    this.acquire({ ...this.#generator.exclusiveAccessOf(at), waits: true, limitMs: undefined }, (claims) => {
      if (claims !== undefined) this.release(claims, done);
      else this.#connection.clock.after(againMs, () => this.acquireOnce(at, done));
    });
  }

  /** Ends all holds of this lock, as an operator. */
  forceRelease(name: string): void {
    this.#operatorWorker.forceRelease(name);
  }

  whenLost(hold: Hold, listener: (error: LockLostError) => void): void {
    this.#lossListeners.set(hold, listener);
  }

  /** Releases the remaining holds of other workers until `isClear` returns true. */
  clear(isClear: () => boolean): void {
    this.#transferWorker.clear(isClear);
  }

  /** `mayBurst` is false after a refusal. Otherwise a request that is refused at once would be repeated without end. */
  #pauseThenAct(mayBurst = true): void {
    const { conditions, isOver } = this.#simulation;
    if (isOver) return;
    const isBurst = mayBurst && conditions.faults.includes('bursts') && this.#stream.chance(0.7);
    const ms = isBurst ? 0 : 5 + this.#stream.exponential(conditions.think);
    this.#connection.clock.after(ms, () => {
      if (this.#simulation.isOver) return;
      if (this.#operatorWorker.wantsToAct) this.#operatorWorker.act((isDone) => this.#pauseThenAct(isDone));
      else if (this.#stream.chance(0.12)) this.#inspect();
      else if (this.#transferWorker.wantsToAct) this.#takeOver();
      else this.#work();
    });
  }

  #takeOver(): void {
    this.#transferWorker.takeOver((claims) => {
      if (claims === undefined) return this.#pauseThenAct(false);
      const ms = this.#simulation.isOver ? 0 : this.#stream.exponential(this.#simulation.conditions.hold);
      this.#connection.clock.after(ms, () => this.release(claims, () => this.#pauseThenAct()));
    });
  }

  #work(): void {
    const { conditions } = this.#simulation;
    const waits = this.#stream.chance(0.8);
    const limitMs = this.#stream.chance(0.4) ? this.#stream.logUniform(1, 3_000) : undefined;
    const drawn = this.#transferWorker.withTicket(this.#generator.of(this.#anyLock()));
    const steals = this.#operatorWorker.stealing(drawn);
    const acquisition = this.acquire({ ...drawn, waits, limitMs, steals }, (claims) => {
      if (claims === undefined) return this.#pauseThenAct(false);
      // Some locks are held for very long.
      const ms = this.#stream.exponential(conditions.hold) * (this.#stream.chance(0.02) ? 20 : 1);
      const holdMs = this.#simulation.isOver ? 0 : Math.min(this.#generator.holdMsOf(drawn, ms), holdMsMax);
      const nested = this.#generator.nestedIn(drawn);
      if (nested === undefined)
        this.#connection.clock.after(holdMs, () => this.release(claims, () => this.#pauseThenAct()));
      else this.#acquireNested(nested, claims, holdMs);
      for (const claim of claims) this.#change(claim, holdMs);
      if (this.#simulation.has('leases')) for (const claim of claims) this.#extend(claim);
      this.#registerWorker.holds(claims, holdMs);
      this.#resultWorker.holds(claims, holdMs);
    });
    if (!this.#stream.chance(0.1)) return;
    const ms = this.#stream.exponential(conditions.hold);
    this.#connection.clock.after(ms, () => acquisition.giveUp({ kind: 'abort', reason: 'changed its mind' }));
  }

  /** Acquires under the eyes of the checkers. `heard` is called before `settled`. */
  acquire(
    request: AcquireSpec,
    settled: (claims: readonly Claim[] | undefined) => void,
    heard: (outcome: AcquireOutcome) => void = () => {},
  ): PendingCall {
    const { lockChecker } = this.#simulation;
    const { name } = request;
    const settle = this.#ask(`acquire ${name}`);
    const onQueued = this.#generator.asksPosition ? (ask: AskPosition) => this.#askPosition(name, ask) : undefined;
    const isShared = this.#mayShare(request) && this.#sharing.chance(0.8);
    const moment = isShared ? lockChecker.turnTime(name) : lockChecker.requestTime(name, request.reenters === true);
    const isEarly = !this.isRemote && !this.#simulation.cluster.runtime(this.name).isReady;
    const granted = (hold: Hold): Claim => {
      const claim = lockChecker.granted(this, hold, moment);
      claim.isShared = isShared;
      return this.#listened(claim);
    };
    const params = acquireParams({ ...request, onQueued });
    const done = (outcome: AcquireOutcome): void => {
      settle();
      heard(outcome);
      this.#simulation.trace(
        this.name,
        `${name} ${outcome.kind}`,
        outcome.kind === 'granted' ? outcome.hold.token : undefined,
      );
      if (outcome.kind === 'failed' && outcome.error instanceof DeadlockError) this.#simulation.count('deadlocks');
      if (outcome.kind === 'failed' && outcome.error instanceof QueueFullError) this.#simulation.count('full queues');
      if (outcome.kind !== 'granted') return settled(undefined);
      const holds = [outcome.hold, ...outcome.others];
      if (isEarly) this.#simulation.count('grants asked before readiness');
      if (holds.length > 1) this.#simulation.count('composites');
      for (const hold of holds) this.#transferWorker.holds(hold);
      this.#simulation.check(() => settled(holds.map(granted)));
    };
    return isShared ? this.#pool.acquireShared(params, done) : this.#pool.acquire(params, done);
  }

  /** Whether `acquire` with `localHandOff` would share the hold. */
  #mayShare({ parts, owner, options, steals, takesOver, waits }: AcquireSpec): boolean {
    const isExclusive = parts === undefined || (parts.length === 1 && parts[0]?.mode === 'X');
    const isOwn = [owner, options?.queueLengthMax, options?.secret, steals, takesOver].some((one) => one !== undefined);
    return this.#simulation.conditions.sharesHolds && isExclusive && waits && !isOwn;
  }

  /** Asks for the position in the queue. It is null if the request is no longer waiting. */
  #askPosition(name: string, ask: AskPosition): void {
    const settle = this.#ask(`place in the queue of ${name}`);
    ask((outcome) => {
      settle();
      if (!outcome.ok || outcome.value === null) return;
      this.#simulation.count('positions');
      this.#simulation.check(() =>
        this.#simulation.checker.assert(
          Number(outcome.value) >= 1,
          'O5',
          () => `${name}: place ${String(outcome.value)}`,
        ),
      );
    });
  }

  /** Requests another lock while holding one, which can lead to deadlocks. An entry may replace the first one. */
  #acquireNested(drawn: DrawnRequest, claims: readonly Claim[], holdMs: number): void {
    const isReplaced = drawn.reenters === true && this.#entries.chance(0.5);
    if (drawn.reenters === true) this.#transferWorker.reenters(drawn.name);
    this.acquire({ ...drawn, waits: true, limitMs: holdMsMax }, (more = []) => {
      this.#connection.clock.after(this.#simulation.isOver ? 0 : holdMs, () =>
        this.release([...more, ...(isReplaced ? [] : claims)], () => this.#pauseThenAct()),
      );
    });
    if (isReplaced) this.release(claims, () => {});
  }

  /** Upgrades or downgrades some holds in the middle of their time. */
  #change(claim: Claim, holdMs: number): void {
    const { hold } = claim;
    const change = this.#generator.changeOf(hold.mode);
    if (change === undefined) return;
    this.#connection.clock.after(holdMs / 2, () => {
      if (!hold.isHeld || hold.isConverting || claim.isReleased) return;
      const request =
        change === 'upgrade'
          ? this.#generator.upgradeOf()
          : { to: this.#generator.downgradeOf(hold.mode), limitMs: this.#pool.ttlMs };
      const settle = this.#ask(`${change} ${hold.name}`);
      const moment = this.#simulation.lockChecker.requestTime();
      hold.convert(request, (outcome) => {
        settle();
        this.#simulation.trace(this.name, `${change} of ${hold.name} ${outcome.kind}`, hold.token);
        if (outcome.kind !== 'granted') return;
        this.#simulation.count(change === 'upgrade' ? 'upgrades' : 'downgrades');
        if (change === 'upgrade') this.#simulation.check(() => this.#simulation.lockChecker.upgraded(hold, moment));
      });
    });
  }

  /** Extends a hold with `maxHold` at any moment of its time, whatever else is done to it. */
  #extend({ hold }: Claim): void {
    if (!hold.isBounded) return;
    this.clock.after(this.#stream.between(0, 1_000), () => {
      if (this.#simulation.isOver || this.#connection.gateway.level < leasesLevel) return;
      const settle = this.#ask(`extend ${hold.name}`);
      hold.extend(this.#stream.int(1_000, 4_000), (error) => {
        settle();
        if (error === undefined) this.#simulation.count('extensions by workers');
      });
    });
  }

  #checkCause(error: LockLostError, heldMs: number): void {
    const { checker, conditions } = this.#simulation;
    for (const { cause, isTrue } of this.#lossChecker.judge(error, heldMs + conditions.ttl)) {
      checker.count(`named causes: ${cause}`);
      this.#simulation.check(() => checker.assert(isTrue, 'O18', () => `${this.name} is told: ${error.message}`));
    }
  }

  #listened(claim: Claim): Claim {
    const grantedAt = this.clock.now();
    claim.hold.listen({
      jeopardy: () => this.#simulation.trace(this.name, `${claim.hold.name} in jeopardy`, claim.hold.token),
      contended: () => {
        this.#simulation.trace(this.name, `${claim.hold.name} is wanted`, claim.hold.token);
        this.#simulation.check(() => this.#simulation.lockChecker.contention.notified(claim));
      },
      recovered: () => {
        claim.sleptMs = this.sleptMs;
        this.#simulation.trace(this.name, `${claim.hold.name} recovered`, claim.hold.token);
      },
      lost: (error) => {
        if (error.reason === 'overdue') this.#simulation.count('bounded holds');
        claim.knowsLoss = true;
        this.#checkCause(error, this.clock.now() - grantedAt);
        this.#lossListeners.get(claim.hold)?.(error);
        this.#simulation.trace(this.name, `${claim.hold.name} lost: ${error.reason}`, claim.hold.token);
      },
    });
    if (this.#simulation.conditions.watchesContention) claim.hold.watch();
    return claim;
  }

  release(claims: readonly Claim[], done: () => void): void {
    let left = claims.length;
    if (left === 0) return done();
    for (const claim of claims) {
      const { hold } = claim;
      const confirmed = this.#registerWorker.beforeRelease(claim);
      this.#simulation.lockChecker.released(claim);
      this.#simulation.trace(this.name, `${hold.name} let go`, hold.token);
      const settle = this.#ask(`release ${hold.name}`);
      const { knowsLoss } = claim;
      hold.release((outcome) => {
        const isLossReported = !knowsLoss || outcome.kind === 'lost';
        this.#simulation.check(() =>
          this.#simulation.checker.assert(
            isLossReported,
            'O10',
            () => `${this.name} releases ${hold.name}, which it has lost`,
          ),
        );
        settle();
        if (outcome.kind === 'released') confirmed();
        if (outcome.kind === 'released') this.#transferWorker.released(hold);
        left -= 1;
        if (left === 0) done();
      });
    }
  }

  /** Inspects a lock with a linearizable read. */
  #inspect(): void {
    const name = nameAt(this.#anyLock());
    const expect = this.#simulation.lockChecker.expectation(name);
    const settle = this.#ask(`inspect ${name}`);
    this.#connection.gateway.query({ kind: 'inspect', name, consistency: 'linearizable' }, (outcome) => {
      settle();
      if (outcome.ok) {
        this.#simulation.checker.count('inspections');
        const holders = decodeLock(outcome.value)?.holders ?? [];
        this.#simulation.check(() => expect({ name, tokens: holders.map(({ token }) => token) }));
        this.#simulation.check(() => this.#simulation.lockChecker.shown(name, holders));
      }
      this.#pauseThenAct(outcome.ok);
    });
    if (this.#simulation.conditions.limits.querySliceMs === 0) for (let list = 0; list < 3; list += 1) this.#list(name);
  }

  /** A list that has waited for its turn must be as current as an inspection. */
  #list(name: string): void {
    const expect = this.#simulation.lockChecker.expectation(name);
    const settle = this.#ask(`list ${name}`);
    const query = { kind: 'list', prefix: name, limit: 1, after: undefined, consistency: 'linearizable' } as const;
    this.#connection.gateway.query(query, (outcome) => {
      settle();
      if (!outcome.ok) return;
      const holders = decodeLocks(outcome.value).find((lock) => lock.name === name)?.holders ?? [];
      this.#simulation.check(() => expect({ name, tokens: holders.map(({ token }) => token) }));
    });
  }

  #anyLock(): number {
    return this.#stream.int(1, this.#simulation.conditions.locks);
  }

  /** O3: each request has one outcome. The returned function must be called with it. */
  #ask(what: string): () => void {
    let isAnswered = false;
    this.#open += 1;
    return () => {
      this.#simulation.check(() =>
        this.#simulation.checker.assert(!isAnswered, 'O3', () => `${this.name} hears twice what became of: ${what}`),
      );
      isAnswered = true;
      this.#open -= 1;
    };
  }
}
