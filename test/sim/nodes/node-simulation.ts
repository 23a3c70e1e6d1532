import type { Configuration } from '../../../raft/index.ts';
import type { RemoteGateway } from '../../../src/client/index.ts';
import type { Runtime } from '../../../src/node/index.ts';
import type { Table } from '../../../src/table/index.ts';
import { RandomStream, type SimulatedClient } from '../../../src/testing/index.ts';
import type { Hello, Packet } from '../../../src/transport/index.ts';
import type { Checkpoint } from '../../../storage/index.ts';
import { countBacklogEvents } from '../backlogs.ts';
import { AbsenceChecker } from '../disconnects/absence-checker.ts';
import { countRefusedMarks } from '../disconnects/refused-marks.ts';
import { InvariantChecker } from '../invariant-checker.ts';
import { HeartbeatObserver } from '../world/heartbeat-observer.ts';
import { World } from '../world/world.ts';
import { AddressChanges } from './address-changes.ts';
import { checkClientHeartbeats } from './client-heartbeats.ts';
import { ClientRoutes } from './client-routes.ts';
import { DiskDamage } from './disk-damage.ts';
import { ElectionChecker } from './election-checker.ts';
import { EventChecker } from './event-checker.ts';
import { FirstTokenChecker } from './first-token-checker.ts';
import { HeartbeatChecker } from './heartbeat-checker.ts';
import { Leadership } from './leadership.ts';
import { LinkDelays } from './link-delays.ts';
import { LockChecker } from './lock-checker.ts';
import { LockDelayChecker } from './lock-delay-checker.ts';
import { LossMemoryChecker } from './loss-memory-checker.ts';
import { Machines } from './machines.ts';
import { MemberChecker } from './member-checker.ts';
import { clockSpreadMax, type NodeConditions } from './node-conditions.ts';
import { NodeObserver } from './node-observer.ts';
import { OldCopies } from './old-copies.ts';
import { throughCodec } from './packets.ts';
import { countSharedReads } from './register-worker.ts';
import { ResultChecker } from './result-checker.ts';
import { listBesideSnapshots } from './snapshot-lists.ts';
import { StalledLeaders } from './stalled-leaders.ts';
import { TableChecker } from './table-checker.ts';
import { mayUseThread } from './threads.ts';
import type { Ticket } from './transfer-worker.ts';
import { VersionChanges } from './version-changes.ts';
import { type StoreEvents, WatchedStore } from './watched-store.ts';
import { Worker } from './worker.ts';

/** The message of injected disk errors. */
export const injected = 'EIO: i/o error';

/** Simulates whole nodes and remote clients in virtual time, and checks all rules. */
export class NodeSimulation extends World {
  readonly conditions: NodeConditions;
  readonly checker: InvariantChecker;
  readonly lockChecker: LockChecker;
  readonly electionChecker: ElectionChecker;
  readonly resultChecker: ResultChecker;
  readonly workers: Map<string, Worker> = new Map();
  readonly observers: Map<string, NodeObserver> = new Map();
  readonly links: LinkDelays;
  readonly machines: Machines;
  readonly diskDamage: DiskDamage;
  /** That of the present cluster. */
  memberChecker: MemberChecker;
  /** Nodes that may stop by themselves, because a disk fault was injected. */
  readonly mayFail: Set<string> = new Set();
  /** Called when a node has just sent a promise or submitted a write. It may crash there. */
  onCrashPoint: (nodeId: string) => void = () => {};
  /** Called when a leader has just added a configuration to its log. */
  onChangePoint: (leader: string, configuration: Configuration) => void = () => {};
  /** Called when a node has applied an entry. */
  onApplied: (nodeId: string, index: number, table: Table) => void = () => {};
  /** Called when a remote client opens a connection. */
  onDial: (client: string, endpoint: string) => void = () => {};
  /** By remote client: called when a node begins to serve it, and when none does any more. */
  readonly onServed: Map<RemoteGateway, () => void> = new Map();
  readonly oldCopies: OldCopies;
  /** The gateways of the remote clients. */
  readonly gateways: RemoteGateway[] = [];
  /** Those of them that can reach the advertised addresses. */
  readonly directGateways: RemoteGateway[] = [];
  /** Tickets for holds that any worker can take over. */
  readonly tickets: Ticket[] = [];
  /** True when the workers must stop. */
  isOver = false;
  readonly versionChanges: VersionChanges;
  readonly leadership: Leadership;
  readonly #addressChanges: AddressChanges;
  readonly #routes: ClientRoutes;
  readonly #tableChecker: TableChecker;
  readonly #eventChecker: EventChecker;
  readonly #lossMemoryChecker: LossMemoryChecker;
  readonly heartbeats: HeartbeatChecker;
  readonly #heartbeatObservers = new Map<string, HeartbeatObserver>();
  readonly #stalledLeaders = new StalledLeaders(this);
  readonly #firstTokens: FirstTokenChecker;
  readonly #disk: RandomStream;
  readonly #remoteClients = new Map<string, SimulatedClient & { readonly rate: number }>();
  /** The ids of the clusters that have committed an entry. */
  readonly #committedClusters = new Set<string | undefined>();

  constructor(conditions: NodeConditions) {
    const { seed, nodes, timings, network, clockSpread } = conditions;
    const nodeIds = Array.from({ length: nodes + (conditions.administration?.spares ?? 0) }, (_, at) => `n${at + 1}`);
    super(nodeIds.slice(0, nodes), { ...conditions, ttlMs: conditions.ttl });
    this.nodeIds = nodeIds;
    this.conditions = conditions;
    this.checker = new InvariantChecker([], this.journal.counts);
    for (const id of this.nodeIds) this.cluster.addresses.set(id, `${id}:7400`);
    this.cluster.hasTimedTokens = !conditions.faults.includes('versions');
    this.#firstTokens = new FirstTokenChecker(this.checker, this.cluster);
    this.memberChecker = this.#newMemberChecker();
    this.machines = new Machines(this);
    this.diskDamage = new DiskDamage(this);
    this.lockChecker = new LockChecker(this.checker, {
      isBounded: clockSpread <= clockSpreadMax,
      ttlMs: conditions.ttl,
      afterTurn: (check) => this.checkAfterTurn(check),
    });
    this.electionChecker = new ElectionChecker(this.checker);
    this.links = new LinkDelays(network, { seed, time: this.cluster.time, checker: this.checker });
    this.#eventChecker = new EventChecker(this.checker, (check) => this.check(check));
    this.#lossMemoryChecker = new LossMemoryChecker(this.checker);
    const clocks = { now: () => this.cluster.time.now, rateMax: 1 + clockSpread };
    const delays = new LockDelayChecker(this.checker, clocks);
    this.resultChecker = new ResultChecker(this.checker, clocks);
    this.heartbeats = new HeartbeatChecker(this.checker);
    this.#tableChecker = new TableChecker(this.checker, this.lockChecker, {
      delays,
      heartbeats: this.heartbeats,
      firstTokens: this.#firstTokens,
      executing: (command, before) => this.versionChanges.executed(command, before),
    });
    this.oldCopies = new OldCopies(this.checker, {
      hasRecordedNewer: (nodeId, hello) => this.#hasRecordedNewer(nodeId, hello),
      // Not during the handshake.
      acceptedUnknowingly: (nodeId) => this.cluster.time.at(0, () => this.#damageOldCopy(nodeId)),
    });
    this.#disk = new RandomStream(seed, 'disk');
    this.#addressChanges = new AddressChanges(this.cluster, seed, {
      areOn: conditions.faults.includes('moves'),
      contactsFor: (nodeId, needsAll) => this.machines.contactsFor(nodeId, needsAll),
      moved: (nodeId, address) => {
        this.count('moves');
        this.trace(nodeId, `moves to ${address}`);
      },
    });
    this.versionChanges = new VersionChanges(this.cluster, this.checker, {
      seed,
      areOn: conditions.faults.includes('versions'),
      everyMs: timings.electionTimeoutMs * 2,
      faultsMs: conditions.safetyMs,
    });
    this.#routes = new ClientRoutes(this);
    this.leadership = new Leadership(this);
    this.#wire();
    this.#startAll();
  }

  #startAll(): void {
    const { seed, clockSpread, clients, network, timings } = this.conditions;
    const isNetworkGood = network.loss === 0 && network.delay + network.jitter < 100;
    new AbsenceChecker(this.cluster, {
      heartbeatIntervalMs: isNetworkGood ? timings.heartbeatIntervalMs : undefined,
      count: (event) => this.count(event),
      starves: (text) => this.check(() => this.checker.assert(false, 'L11', () => text)),
    });
    this.machines.newCluster();
    const clocks = new RandomStream(seed, 'clocks');
    for (const id of this.nodeIds) this.cluster.clockRates.set(id, 1 + clocks.between(-clockSpread, clockSpread));
    for (const id of this.nodeIds) this.start(id);
    for (let at = 1; at <= clients; at += 1) {
      this.connect(`c${at}`, 1 + clocks.between(-clockSpread, clockSpread));
    }
  }

  /** O4: no hold, waiter or result remains. */
  get isClear(): boolean {
    return this.#tableChecker.isClear;
  }

  /** All disks are lost. The checkers begin anew, except for what users see. */
  newCluster(): void {
    this.checker.newCluster();
    this.#tableChecker.newCluster();
    this.#eventChecker.newCluster();
    this.#lossMemoryChecker.newCluster();
    this.lockChecker.newCluster();
    this.resultChecker.newCluster();
    this.#addressChanges.newCluster();
    this.memberChecker = this.#newMemberChecker();
    this.machines.newCluster();
    this.diskDamage.newCluster();
    this.mayFail.clear();
  }

  /** Workers finish what they have begun, and nodes start only with the newest version. */
  endWork(): void {
    this.isOver = true;
    this.versionChanges.end();
    for (const worker of this.workers.values()) worker.stopCampaign();
  }

  /** Removes a ticket that can no longer be used. */
  forget(ticket: Ticket): void {
    const at = this.tickets.indexOf(ticket);
    if (at >= 0) this.tickets.splice(at, 1);
  }

  /** Starts a process of the node, with a worker in it. */
  override start(nodeId: string): void {
    const { cluster } = this;
    this.#addressChanges.starts(nodeId);
    this.versionChanges.starts(nodeId);
    this.leadership.starts(nodeId);
    this.#firstTokens.starts(nodeId);
    this.#stalledLeaders.writeEnded(nodeId);
    const runtime = cluster.start(nodeId);
    this.versionChanges.started(nodeId);
    const process = cluster.processes.get(nodeId);
    this.trace(nodeId, 'starts');
    this.#observeHeartbeats(nodeId, runtime);
    countSharedReads(runtime, () => this.count('reads that use the round of another'));
    countBacklogEvents(runtime, (event) => this.count(event));
    this.#listBesideSnapshots(nodeId, runtime);
    const connection = mayUseThread(this, {
      name: nodeId,
      gateway: runtime,
      clock: cluster.clock(nodeId),
      isHome: true,
      isAlive: () => process?.isAlive === true && process.failures.length === 0,
    });
    this.workers.get(nodeId)?.thread?.application.kill();
    const worker = new Worker(this, connection);
    this.workers.set(nodeId, worker);
    this.applications.set(nodeId, worker);
    worker.start();
    this.#eventChecker.follow(connection);
  }

  /** Some of the oldest unfinished writes to each of the two databases may be durable. */
  override kill(nodeId: string): void {
    const { cluster } = this;
    if (!cluster.isAlive(nodeId)) return;
    const left = { log: this.#disk.int(0, 2), table: this.#disk.int(0, 2) };
    this.trace(nodeId, 'dies');
    if (cluster.runtime(nodeId).backlog.requests > 0) this.count('crashes with a backlog');
    cluster.kill(nodeId, ({ kind }) => {
      const database = kind === 'checkpoint' ? 'table' : 'log';
      left[database] -= 1;
      return left[database] >= 0;
    });
    this.#forgetWorker(nodeId);
  }

  /** A machine that is absent stays down. */
  override restart(nodeId: string): void {
    if (this.isAlive(nodeId) || this.machines.absent.has(nodeId)) return;
    this.diskDamage.copy(nodeId);
    if (!this.machines.damaged.has(nodeId)) this.mayFail.delete(nodeId);
    this.faults.stopping.delete(nodeId);
    this.start(nodeId);
  }

  override stop(nodeId: string, done: () => void): void {
    super.stop(nodeId, () => {
      if (!this.faults.isOver) this.#forgetWorker(nodeId);
      done();
    });
  }

  #forgetWorker(nodeId: string): void {
    const worker = this.workers.get(nodeId);
    if (worker === undefined) return;
    worker.thread?.application.kill();
    this.lockChecker.died(worker);
  }

  trace(who: string, what: string, detail?: number | string | object): void {
    this.journal.trace.note({ time: this.cluster.time.now, who, what, detail });
    this.journal.trace.foldAll(detail);
  }

  /** Runs a check and keeps its error, because a node would handle it like its own. */
  check(check: () => void): void {
    try {
      check();
    } catch (error) {
      this.journal.fail(error);
      throw error;
    }
  }

  checkAfterTurn(check: () => void): void {
    this.cluster.time.at(0, () => this.check(check));
  }

  protected override inspect(): void {
    this.lockChecker.check();
    this.#checkNodes();
    this.#stalledLeaders.inspect();
  }

  /** N1: no node stops by itself without a disk fault, unless its version does not know the level of the cluster. */
  #checkNodes(): void {
    for (const { nodeId, failures, isAlive } of this.cluster.processes.values()) {
      const [failure] = failures;
      if (failure === undefined || !isAlive || this.mayFail.has(nodeId) || failure.text.includes(injected)) continue;
      if (this.versionChanges.isEarlier(nodeId) && failure.text.startsWith('NEWER_FORMAT')) continue;
      this.checker.assert(failure.code === 'REMOVED', 'N1', () => `${nodeId} stops by itself: ${failure.text}`);
      this.memberChecker.stoppedAsRemoved(this.machines.memberAt(nodeId) ?? nodeId);
    }
  }

  #newMemberChecker(): MemberChecker {
    return new MemberChecker(this.checker, {
      afterTurn: (nodeId, check) => {
        const runtime = this.cluster.runtime(nodeId);
        this.checkAfterTurn(() => check(runtime.status()));
      },
      proposed: (leader, configuration) => this.onChangePoint(leader, configuration),
      committed: (configuration) => {
        this.trace('members', 'are committed', configuration);
        this.announce('a change of members');
      },
    });
  }

  #observeHeartbeats(nodeId: string, runtime: Runtime): void {
    const observer = new HeartbeatObserver(runtime, {
      received: (beat) => this.heartbeats.received(beat),
      acknowledged: (beat) => {
        const appliedIndex = this.observers.get(nodeId)?.appliedIndex ?? 0;
        this.check(() => this.heartbeats.acknowledged(beat, { nodeId, appliedIndex }));
        this.#stalledLeaders.acknowledged(nodeId);
      },
    });
    this.#heartbeatObservers.set(nodeId, observer);
  }

  #listBesideSnapshots(nodeId: string, runtime: Runtime): void {
    const observer = this.observers.get(nodeId);
    if (observer === undefined || !this.conditions.faults.includes('small-bounds')) return;
    listBesideSnapshots({
      observer,
      runtime,
      clock: this.cluster.clock(nodeId),
      count: (event) => this.count(event),
      violated: (fault) => this.check(() => this.checker.assert(false, 'O5', () => `at ${nodeId}, ${fault}`)),
    });
  }

  #hasRecordedNewer(nodeId: string, { nodeId: dialer, incarnation, run }: Hello): boolean {
    const recorded = this.#tableChecker.recorded(dialer);
    const knows = (recorded?.since ?? Number.POSITIVE_INFINITY) <= this.cluster.runtime(nodeId).status().appliedIndex;
    return knows && recorded?.incarnation === incarnation && recorded.run > run;
  }

  #damageOldCopy(nodeId: string): void {
    this.kill(nodeId);
    this.cluster.disks.get(nodeId)?.damage('an old copy that nobody could tell from the original');
  }

  /** Starts a remote client with a worker. Its clock runs at `rate`. */
  connect(name: string, rate: number): RemoteGateway {
    const route = this.#routes.draw(name);
    const served = (): void => this.onServed.get(gateway)?.();
    const { gateway, clock } = this.cluster.connect(name, rate, { ...route, served });
    this.#remoteClients.set(name, { gateway, clock, rate });
    this.gateways.push(gateway);
    checkClientHeartbeats(this, name, gateway);
    this.#countHeldBackCalls(gateway);
    if (route.endpoints === undefined) this.directGateways.push(gateway);
    const isAlive = (): boolean => this.gateways.includes(gateway);
    const worker = new Worker(this, mayUseThread(this, { name, gateway, clock, isHome: false, isAlive }));
    this.workers.set(name, worker);
    this.applications.set(name, worker);
    worker.start();
    return gateway;
  }

  gatewayOf(client: string): RemoteGateway | undefined {
    return this.#remoteClients.get(client)?.gateway;
  }

  #countHeldBackCalls(gateway: RemoteGateway): void {
    const heldBack = gateway.heldBack.bind(gateway);
    gateway.heldBack = () => {
      const { view } = gateway;
      if (view?.isReady === false && view.leader !== undefined) this.count('calls held back for an unready node');
      heldBack();
    };
  }

  /**
   * A client keeps to the first cluster that it finds. If that was given up before its first commit, and the nodes have
   * founded another, the application must connect again (docs/errors.md). Call it while all nodes serve.
   */
  restartClientsOfAbandonedFoundings(): void {
    for (const [name, { gateway, clock, rate }] of [...this.#remoteClients]) {
      if (gateway.clusterId === undefined || this.#committedClusters.has(gateway.clusterId)) continue;
      this.count('clients of abandoned foundings', name);
      gateway.close();
      clock.kill();
      this.#forgetWorker(name);
      for (const list of [this.gateways, this.directGateways]) {
        if (list.includes(gateway)) list.splice(list.indexOf(gateway), 1);
      }
      this.connect(name, rate);
    }
  }

  #applied(nodeId: string, index: number, table: Table): void {
    if (index === 1) this.#committedClusters.add(this.cluster.disks.get(nodeId)?.image.identity?.clusterId);
    this.onApplied(nodeId, index, table);
  }

  #wire(): void {
    const { cluster } = this;
    const { electionTimeoutMs } = this.conditions.timings;
    this.route = () => ({ pingIntervalMs: this.conditions.pingIntervalMs });
    this.stopMs = 2 * electionTimeoutMs;
    this.pace = { askMs: electionTimeoutMs / 10, inspectMs: electionTimeoutMs / 10 };
    cluster.arrivals = (from, to, packet) => this.links.arrivalsOf(from, to, packet);
    cluster.linkMs = (from, to) => this.links.clientDelay() + this.#routes.delayMs(from, to);
    cluster.loadLimits = this.#routes.drawLoadLimits();
    cluster.logged = (who, text, context) => {
      this.journal.logged(who, text, context);
      this.leadership.logged(text);
      this.#routes.logged(text);
    };
    this.writeMs = (nodeId) => {
      this.diskDamage.copyIfBlank(nodeId);
      const { delay, jitter } = this.conditions.disk;
      return this.isOver ? 1 : (cluster.diskMs.get(nodeId) ?? delay) + this.#disk.exponential(jitter);
    };
    cluster.linked = (one, other) => this.check(() => this.oldCopies.linked(one, other));
    cluster.leaving = (from, to, packet) => this.#leaving(from, to, packet);
    if (this.conditions.network.isEncoded) cluster.inTransit = (packet) => throughCodec(packet);
    cluster.observerOf = (nodeId) => {
      const observer = new NodeObserver(this.checker, this.#tableChecker, {
        members: this.memberChecker,
        losses: this.#lossMemoryChecker,
        applied: (index, table) => this.#applied(nodeId, index, table),
        isOldCopy: (member) => this.oldCopies.has(member),
        asked: (effects, status) => this.versionChanges.asked(nodeId, effects, status),
        violated: (error) => {
          this.journal.fail(error);
        },
      });
      countRefusedMarks(observer, (event) => this.count(event));
      this.observers.set(nodeId, observer);
      return observer;
    };
    cluster.wrapStore = (nodeId, store) =>
      new WatchedStore(store, this.#storeEventsOf(nodeId), () => cluster.isAlive(nodeId));
  }

  #storeEventsOf(nodeId: string): StoreEvents {
    return {
      submitted: (write) => {
        this.trace(nodeId, 'writes', write);
        this.#stalledLeaders.writeBegan(nodeId);
        this.onCrashPoint(nodeId);
      },
      durable: (write) => {
        this.observers.get(nodeId)?.wrote(write);
        this.#stalledLeaders.writeEnded(nodeId);
        this.onCrashPoint(nodeId);
      },
      saving: ({ rows }) => {
        this.#countCheckpoint(nodeId, rows);
        this.onCrashPoint(nodeId);
      },
      reading: (finish) => {
        const [ms, clock] = [this.faults.beginRead(nodeId), this.cluster.clock(nodeId)];
        if (ms === 0) return finish();
        this.count('reads that hung', nodeId);
        this.time.at(ms, () => clock.deliver(finish));
      },
    };
  }

  #countCheckpoint(nodeId: string, rows: Checkpoint['rows']): void {
    const [observer, { limits }] = [this.observers.get(nodeId), this.conditions];
    this.count('checkpoints');
    const written = rows.filter(({ value }) => value !== undefined).map(({ key }) => key.toString());
    if (new Set(written).size < written.length) this.count('checkpoints whose rows changed while they were encoded');
    if (observer === undefined) return;
    const { entries, answers } = observer.unsaved;
    if (entries < limits.checkpointEntries && answers >= limits.checkpointCommands)
      this.count('checkpoints after many commands in few entries');
    observer.unsaved = { entries: 0, answers: 0 };
  }

  #leaving(from: string, to: string, packet: Packet): void {
    const what = packet.kind === 'raft' ? packet.message.kind : packet.kind;
    this.trace(from, what, packet.kind === 'raft' ? packet.message : { to, body: packet.body });
    this.#heartbeatObservers.get(from)?.sends(packet);
    if (packet.kind !== 'raft') return;
    // Nodes must not share mutable objects, as they could not on a real network.
    Object.freeze(packet.message);
    this.observers.get(from)?.sends(packet.message);
    if (packet.message.kind.endsWith('reply')) this.onCrashPoint(from);
  }
}
