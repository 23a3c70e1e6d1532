import type { Part } from '../../src/commands/index.ts';
import type { Hold } from '../../src/session/holds/hold.ts';
import { SessionPool } from '../../src/session/session-pool.ts';
import type { SimulatedCluster } from '../../src/testing/index.ts';
import { type AcquireSpec, acquireParams } from '../acquire-params.ts';
import { linksOf } from '../sim/world/faults.ts';
import { World } from '../sim/world/world.ts';
import type { Command, Scenario } from './commands.ts';
import { Recorder } from './index.ts';
import { noBug, type PlantedBug } from './planted-bugs.ts';
import { clientOf, RecordingGateway, SharedHistory } from './recording-gateway.ts';
import * as simulationLocks from './simulation-locks.ts';

interface SimulatedClient {
  readonly nodeId: string;
  readonly gateway: RecordingGateway;
  pool: SessionPool;
  /** False until the node has joined and caught up. Clients cannot use it before that. */
  isOpen: boolean;
}

/** Simulates whole nodes in virtual time, executes commands, and records the history. */
export class RecordedSimulation {
  readonly lines: string[] = [];
  readonly #scenario: Scenario;
  readonly #bug: PlantedBug;
  readonly #world: World;
  readonly #cluster: SimulatedCluster;
  readonly #history: SharedHistory;
  readonly #seats = new Map<string, SimulatedClient>();
  readonly #held: { readonly hold: Hold; readonly seat: SimulatedClient }[] = [];
  /** After the faults, each granted lock is released at once. */
  #isCalm = false;
  #limitAsked: number = simulationLocks.permitsInAll;
  #lastNs = 0n;

  constructor(scenario: Scenario, bug: PlantedBug = noBug) {
    this.#scenario = scenario;
    this.#bug = bug;
    const nodeIds = Array.from({ length: scenario.nodes }, (_, at) => `n${at + 1}`);
    const limits = scenario.checkpoints ? { checkpointEntries: 20, keptEntries: 5 } : {};
    this.#world = new World(nodeIds, { seed: scenario.seed, ttlMs: scenario.ttlMs, limits });
    this.#cluster = this.#world.cluster;
    this.#cluster.linkMs = () => 1 + (this.#cluster.random.u32() % scenario.linkMs);
    for (const [at, id] of this.#world.nodeIds.entries())
      this.#cluster.clockRates.set(id, 1 + simulationLocks.rateSpread * ((at % 3) - 1));
    const recorder = new Recorder({
      meta: simulationLocks.metaOf(scenario, simulationLocks.rateSpread),
      now: () => this.#now(),
      sink: (line) => this.lines.push(line),
    });
    this.#history = new SharedHistory(recorder);
  }

  /** Executes all commands. After that, each client must be able to acquire each lock. Returns the history. */
  run(): readonly string[] {
    this.runCommands();
    this.#heal();
    return this.lines;
  }

  /** Executes only the commands. */
  runCommands(): readonly string[] {
    for (const id of this.#world.nodeIds) this.#start(id);
    this.#cluster.untilReady();
    for (const command of this.#scenario.commands) {
      this.#take(command);
      this.#recordHolds();
    }
    return this.lines;
  }

  /** Strictly rising, so that consecutive events of the simulation do not seem simultaneous. */
  #now(): bigint {
    const now = BigInt(Math.floor(this.#cluster.time.now * 1e6));
    this.#lastNs = now > this.#lastNs ? now : this.#lastNs + 1n;
    return this.#lastNs;
  }

  #start(nodeId: string): void {
    // The new run of the node may end the sessions of the former one.
    for (const session of this.#seats.get(nodeId)?.gateway.living ?? []) {
      this.#history.end(this.#history.begin({ f: 'close', client: clientOf(session) }));
    }
    const runtime = this.#cluster.start(nodeId);
    const clock = this.#cluster.clock(nodeId);
    const gateway = new RecordingGateway(runtime, {
      history: this.#history,
      soon: (run) => clock.soon(run),
      bug: this.#bug,
    });
    const seat: SimulatedClient = { nodeId, gateway, pool: this.#poolOf(nodeId, gateway), isOpen: false };
    this.#seats.set(nodeId, seat);
    runtime.whenReady((outcome) => {
      seat.isOpen = outcome.ok;
    });
  }

  #poolOf(nodeId: string, gateway: RecordingGateway): SessionPool {
    return new SessionPool({
      gateway,
      clock: this.#cluster.clock(nodeId),
      random: this.#cluster.random,
      ttlMs: this.#scenario.ttlMs,
      label: nodeId,
      isHome: true,
    });
  }

  #take(command: Command): void {
    const nodeId = this.#world.nodeIds[command.node % this.#world.nodeIds.length] ?? 'n1';
    switch (command.kind) {
      case 'acquire':
        return this.#acquire(nodeId, command);
      case 'release': {
        const held = this.#held[command.which % Math.max(1, this.#held.length)];
        if (held !== undefined && this.#runs(held.seat)) held.hold.release(() => {});
        return;
      }
      case 'acquire-all':
        return this.#acquireAll(nodeId, command);
      case 'upgrade':
      case 'downgrade':
        return simulationLocks.convertOne(this.#able(), command, this.#scenario.ttlMs);
      case 'lease':
        return this.#lease(nodeId, command);
      case 'extend': {
        const held = this.#able().filter((hold) => hold.isHeld);
        return held[command.which % Math.max(1, held.length)]?.extend(command.ms, () => {});
      }
      case 'enter':
        return this.#enter(command.which);
      case 'limit':
        return this.#limit(nodeId, command.permits);
      case 'inspect':
        return this.#inspect(nodeId, `lock-${command.lock}`, command.isLocal);
      case 'close':
        return this.#close(nodeId);
      case 'pass':
        return this.#pass(command.ms);
      case 'kill':
      case 'restart':
      case 'isolate':
      case 'pause':
      case 'resume':
      case 'cut':
      case 'heal':
      case 'slow-disk':
        this.#history.recorder.nemesis({
          f: command.kind,
          phase: simulationLocks.isRecovery(command.kind) ? 'stop' : 'start',
          node: nodeId,
        });
        return this.#fault(nodeId, command);
      default:
        return command satisfies never;
    }
  }

  #acquire(nodeId: string, command: Extract<Command, { readonly kind: 'acquire' }>): void {
    const { lock, waits, limitMs, how = 0, owner, reenters } = command;
    if (this.#scenario.hasLeases === true) {
      const part = { name: `lock-${lock}`, mode: 'X', ...simulationLocks.plain } as const;
      return this.#ask(nodeId, { name: part.name, parts: [part], options: { holdMsMax: 2_000 }, waits, limitMs });
    }
    const named = simulationLocks.ownerOf(owner);
    const isPlain = named === undefined && (lock === 0 || lock === 3);
    const parts = isPlain ? undefined : this.#partsOf([lock], how);
    const mayEnter = reenters === true && named !== undefined && parts?.[0]?.mode === 'X';
    this.#ask(nodeId, { name: `lock-${lock}`, parts, owner: named, reenters: mayEnter, waits, limitMs });
  }

  #acquireAll(nodeId: string, command: Extract<Command, { readonly kind: 'acquire-all' }>): void {
    const { locks, how, waits, limitMs, owner } = command;
    const parts = this.#partsOf(
      [3, 2, 1, 0].filter((lock) => (locks & (1 << lock)) !== 0),
      how,
    );
    this.#ask(nodeId, { name: parts?.[0]?.name ?? '', parts, owner: simulationLocks.ownerOf(owner), waits, limitMs });
  }

  #lease(nodeId: string, { call, id, ms }: Extract<Command, { readonly kind: 'lease' }>): void {
    const seat = this.#seats.get(nodeId);
    if (seat === undefined || !this.#runs(seat)) return;
    const [lease, undone] = [{ name: 'lock-0', id }, 'no answer'];
    const kind = call === 'tryAcquire' ? 'take-lease' : 'extend-lease';
    seat.pool.run({ body: { kind, ...lease, ttlMs: call === 'release' ? 0 : ms }, undone }, (outcome) => {
      if (call !== 'release' || !outcome.ok || outcome.answer.kind !== 'leased') return;
      seat.pool.run(
        {
          body: { kind: 'release-lease', ...lease, token: outcome.answer.token, extensions: outcome.answer.extensions },
          undone,
        },
        () => {},
      );
    });
  }

  #enter(which: number): void {
    const able = this.#held.filter(({ hold, seat }) => hold.mode === 'X' && hold.owner && this.#runs(seat));
    const held = able[which % Math.max(1, able.length)];
    if (held === undefined) return;
    const { name, owner } = held.hold;
    this.#ask(held.seat.nodeId, {
      name,
      parts: [{ name, mode: 'X', ...simulationLocks.plain }],
      owner,
      reenters: true,
      waits: false,
      limitMs: 500,
    });
  }

  #ask(nodeId: string, request: AcquireSpec): void {
    const seat = this.#seats.get(nodeId);
    if (seat === undefined || !this.#runs(seat)) return;
    seat.pool.acquire(acquireParams(request), (outcome) => {
      if (outcome.kind !== 'granted') return;
      for (const hold of [outcome.hold, ...outcome.others]) {
        if (this.#isCalm) hold.release(() => {});
        else this.#held.push({ hold, seat });
      }
    });
  }

  #partsOf(locks: readonly number[], how: number): readonly Part[] | undefined {
    return simulationLocks.partsIn(this.#scenario, locks, { how, limit: this.#limitAsked });
  }

  #able(): readonly Hold[] {
    return this.#held.filter(({ seat }) => this.#runs(seat)).map(({ hold }) => hold);
  }

  #limit(nodeId: string, limit: number): void {
    const seat = this.#seats.get(nodeId);
    if (seat === undefined || !this.#runs(seat)) return;
    this.#limitAsked = limit;
    const undone = 'the limit was not changed';
    seat.pool.run({ body: { kind: 'limit', name: 'lock-2', limit }, undone }, () => {});
  }

  #inspect(nodeId: string, name: string, isLocal: boolean): void {
    const seat = this.#seats.get(nodeId);
    if (seat === undefined || !this.#runs(seat)) return;
    const process = this.#history.begin({ f: 'holder', name, consistency: isLocal ? 'stale' : 'linearizable' });
    const consistency = isLocal ? 'local' : 'linearizable';
    seat.gateway.query({ kind: 'inspect', name, consistency }, (outcome) => {
      this.#history.end(process, outcome.ok ? simulationLocks.seenIn(outcome.value) : undefined);
    });
  }

  #close(nodeId: string): void {
    const seat = this.#seats.get(nodeId);
    if (seat === undefined || !this.#runs(seat)) return;
    seat.pool.close(() => {});
    seat.pool = this.#poolOf(nodeId, seat.gateway);
  }

  #fault(nodeId: string, command: Extract<Command, { readonly kind: (typeof simulationLocks.faults)[number] }>): void {
    const { faults, nodeIds } = this.#world;
    switch (command.kind) {
      case 'kill':
        return faults.crash(nodeId);
      case 'restart':
        faults.crash(nodeId);
        return this.#start(nodeId);
      case 'isolate':
        return faults.isolate(nodeId);
      case 'pause':
        return faults.halt('pause', this.#world.clocksOf(nodeId));
      case 'resume':
        return faults.resume(this.#world.clocksOf(nodeId));
      case 'cut':
        return faults.cut(linksOf(nodeId, [nodeIds[command.other % nodeIds.length] ?? nodeId]));
      case 'heal':
        return this.#cluster.heal();
      case 'slow-disk':
        return faults.slowDown(nodeId, command.ms);
      default:
        return command satisfies never;
    }
  }

  #pass(ms: number): void {
    for (let left = ms; left > 0; left -= 100) {
      this.#world.run(Math.min(left, 100));
      this.#recordHolds();
    }
  }

  /** Records `isHeld` of all holds. It must be correct at this moment. */
  #recordHolds(): void {
    for (const { hold, seat } of this.#held) {
      const client = this.#history.ownerOf.get(hold.token);
      // During an upgrade, the hold may already have its new token.
      if (client === undefined || !this.#runs(seat) || hold.isConverting) continue;
      if (!hold.isHeld && !(this.#bug.keepsClaiming && hold.loss !== undefined)) continue;
      const process = this.#history.begin({ f: 'validate', name: hold.name, client, token: hold.token });
      this.#history.end(process, { held: true });
    }
  }

  /** A process that is dead or stopped does not run. */
  #runs({ nodeId, gateway, isOpen }: SimulatedClient): boolean {
    const isCurrent = this.#seats.get(nodeId)?.gateway === gateway;
    return isOpen && isCurrent && this.#cluster.isAlive(nodeId) && !this.#cluster.clock(nodeId).isStopped;
  }

  /** Ends all faults, releases all locks, and acquires each lock once from each node. */
  #heal(): void {
    this.#world.faults.heal();
    for (const id of this.#world.nodeIds) if (!this.#cluster.isAlive(id)) this.#start(id);
    this.#isCalm = true;
    this.#cluster.untilReady();
    this.#pass(200);
    for (const { hold, seat } of this.#held) if (this.#runs(seat)) hold.release(() => {});
    this.#history.recorder.mark('healed');
    let served = 0;
    for (const seat of this.#seats.values()) {
      this.#serve(seat, () => {
        served += 1;
      });
    }
    this.#cluster.time.until(
      () => served === this.#world.nodeIds.length,
      simulationLocks.servedWithinMs,
      'everybody gets the lock once more',
    );
    if (this.#scenario.hasLeases !== true) this.#inspect(this.#world.nodeIds[0] ?? 'n1', 'lock-0', false);
    this.#pass(1_000);
  }

  /** Repeated until it succeeds, because the faults may have ended the session. */
  #serve(seat: SimulatedClient, done: () => void): void {
    const parts = this.#scenario.isMixed === true ? this.#partsOf([0, 1, 3], 2) : undefined;
    seat.pool.acquire(acquireParams({ name: 'lock-0', parts, waits: true, limitMs: undefined }), (outcome) => {
      if (outcome.kind === 'granted') {
        for (const hold of [outcome.hold, ...outcome.others]) hold.release(() => {});
        done();
      } else this.#cluster.clock(seat.nodeId).after(100, () => this.#serve(seat, done));
    });
  }
}
