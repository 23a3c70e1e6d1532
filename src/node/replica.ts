import {
  type Configuration,
  type ConfigurationAt,
  Core,
  type CoreStatus,
  type MemberId,
  type Restored,
  type SnapshotHead,
} from '../../raft/index.ts';
import type { Store } from '../../storage/index.ts';
import { type Command, type Founders, knownLevels, type TableEvent } from '../commands/index.ts';
import type { FailedSnapshots } from '../gateway/index.ts';
import { invariant } from '../platform/index.ts';
import type { Table, TableReader } from '../table/index.ts';
import type { Packet, PeerTransport } from '../transport/index.ts';
import { Driver, type DriverHandlers, type RequestSource } from './driver/driver.ts';
import type { EventBufferLimits } from './events/event-buffer.ts';
import { asError } from './failure.ts';
import type { Fitness } from './fitness/fitness.ts';
import { AdminRoutes } from './forwarding/admin-routes.ts';
import { Forwarder, type ForwardHandlers } from './forwarding/forwarder.ts';
import { RevocationIndexes } from './forwarding/revocation-indexes.ts';
import { liveWriteMsMax } from './health/thresholds.ts';
import { LeadershipServices } from './leader/leadership-services.ts';
import { LevelRecord } from './levels/level-record.ts';
import { demotedIn } from './membership/voter-keeper.ts';
import type { NodeLimits, RuntimeOptions } from './options.ts';
import { AddressReports } from './peers/address-reports.ts';
import { Departures } from './peers/departures.ts';
import type { PeerRegistry } from './peers/peer-registry.ts';
import { Connections } from './presence/connections.ts';
import { type PresenceMessage, presencePacket } from './presence/messages.ts';
import type { ContentionWatches } from './requests/contention-watches.ts';
import type { PendingRequests } from './requests/pending-requests.ts';
import type { Queries } from './requests/queries.ts';
import { ReadBarriers } from './requests/read-barriers.ts';
import { WaitingFollowers } from './requests/waiting-followers.ts';
import { SnapshotInstaller } from './snapshots/installer.ts';
import type { ReceivedSnapshot } from './snapshots/receiver.ts';
import { SnapshotTransfers } from './snapshots/transfers.ts';
import { Applier, type TableListener } from './state/applier.ts';
import { Checkpoints } from './state/checkpoints.ts';
import { DiskWatch } from './status/disk-watch.ts';
import { QuotaWatch } from './status/quota-watch.ts';
import { RoleReports } from './status/role-reports.ts';
import type { StatusWatchers } from './status/status-watchers.ts';
import { LimitClock } from './time-limits/limit-clock.ts';
import { TimeMarks } from './time-limits/time-marks.ts';
import type { WorkingVoters } from './voters/working-voters.ts';

export interface ReplicaDeps {
  readonly options: RuntimeOptions;
  readonly store: Store;
  readonly transport: PeerTransport;
  readonly members: PeerRegistry;
  /** This process has just formed the cluster. */
  readonly isFounder: boolean;
  readonly loggedFounders: Founders | undefined;
  readonly pendingRequests: PendingRequests;
  readonly queries: Queries;
  readonly watches: ContentionWatches;
  /** The leader, the configuration, or the address of a peer has changed. */
  readonly changed: () => void;
  readonly statusWatchers: Pick<StatusWatchers, 'notify'>;
  readonly failed: (error: Error) => void;
}

const eventBufferLimitsOf = ({ keptEvents, keptEventBytes }: NodeLimits): EventBufferLimits => ({
  eventsMax: keptEvents,
  bytesMax: keptEventBytes,
});

function coreOf(self: MemberId, { chainOf, random, timings, limits }: RuntimeOptions, restored: Restored): Core {
  const { heartbeatIntervalMs: heartbeatInterval, electionTimeoutMs: electionTimeout } = timings;
  const stallTolerance = Math.max(0, liveWriteMsMax - timings.diskStallTimeoutMs);
  const times = { heartbeatInterval, electionTimeout, stallTolerance };
  return new Core({ self, chainOf, seed: random.u32(), limits: limits.core, demotedIn, ...times }, restored);
}

/** A member of a cluster: connects the Raft core with the parts that act for it. */
export class Replica {
  readonly #deps: ReplicaDeps;
  readonly #core: Core;
  readonly #applier: Applier;
  readonly #reads: ReadBarriers;
  readonly #revocations: RevocationIndexes;
  readonly #waiting: WaitingFollowers;
  readonly #leaderServices: LeadershipServices;
  readonly #checkpoints: Checkpoints;
  readonly #forwarder: Forwarder;
  readonly #snapshots: SnapshotTransfers;
  readonly #installer: SnapshotInstaller;
  readonly #levelRecord: LevelRecord;
  readonly #diskWatch: DiskWatch;
  readonly #quotaWatch: QuotaWatch;
  readonly #addressReports: AddressReports = new AddressReports();
  readonly #departures: Departures = new Departures();
  readonly driver: Driver;
  readonly roles: RoleReports;
  readonly admin: AdminRoutes;
  readonly connections: Connections;
  /** As of the last change of leader, term or members. */
  #status: CoreStatus;
  #limitClock: LimitClock;
  readonly #timeMarks: TimeMarks;
  #owesDowntime = false;
  #sweptAt = 0;
  #heardAt: number | undefined;
  /** A snapshot was received, and the core has not yet decided whether to install it. */
  #isSnapshotUndecided = false;

  constructor(deps: ReplicaDeps, restored: Restored, table: Table) {
    const { options, store, transport, pendingRequests, members } = deps;
    const { clock, timings, limits, observer, levels = knownLevels } = options;
    this.#deps = deps;
    this.roles = new RoleReports(options);
    this.#core = coreOf(members.self, options, restored);
    this.#status = this.#core.status;
    this.#timeMarks = new TimeMarks({ store, clock });
    this.#limitClock = this.#firstLimitClock(restored, table);
    this.#applier = new Applier(
      { head: restored.checkpoint, table },
      {
        executed: (command) => this.#executed(command),
        processesChanging: () => members.processesChanged(),
        observer,
        levelMax: levels.max,
        eventBuffer: eventBufferLimitsOf(limits),
      },
    );
    this.#levelRecord = new LevelRecord({
      store,
      recorded: members.identity.level,
      levelMax: levels.max,
      failed: (error) => this.#fail(error),
    });
    this.#reads = new ReadBarriers(this.#core, restored.checkpoint.position.index);
    this.#revocations = new RevocationIndexes(this.#applier);
    this.#waiting = new WaitingFollowers(pendingRequests, (id) => this.views.session(id) !== undefined);
    this.driver = new Driver({
      core: this.#core,
      applier: this.#applier,
      reads: this.#reads,
      handlers: this.#driverHandlers(),
      waiting: this.#waiting,
      store,
      transport,
      clock,
      timings,
      limits,
      observer,
    });
    this.connections = this.#newConnections();
    this.#leaderServices = this.#newLeadershipServices(deps);
    this.#checkpoints = new Checkpoints(store, limits, members.identity.incarnation, {
      written: (head) => this.#compactTo(head.position.index),
      checkMemo: options.checkMemo,
      wake: () => this.driver.wake(),
      failed: (error) => this.#fail(error),
    });
    this.#forwarder = new Forwarder(transport, clock, this.#forwardHandlers(), members.identity.run);
    this.admin = this.#adminRoutes();
    this.#installer = new SnapshotInstaller(store, limits.table, {
      loaded: (head, table) => this.#guarded(() => this.#loaded(head, table)),
      failed: (error) => this.#fail(error),
    });
    this.#diskWatch = new DiskWatch(options);
    this.#quotaWatch = new QuotaWatch(options, () => this.views.quotas());
    this.#snapshots = this.#snapshotTransfers();
  }

  get status(): CoreStatus {
    return this.#core.status;
  }

  get term(): number {
    return this.#core.term;
  }

  get failedSnapshots(): readonly FailedSnapshots[] {
    return this.#snapshots.repeatedFailures;
  }

  /** The newest configuration in the log, committed or not. */
  get configuration(): ConfigurationAt {
    const { configIndex, configuration } = this.#core;
    return { index: configIndex, configuration };
  }

  /** Whether this node has seen itself as a member. After a restart, the lock table lacks what only the log has. */
  get wasMember(): boolean {
    const { nodeId, incarnation } = this.#deps.members.identity;
    return this.#core.wasMember || this.views.runOf(nodeId)?.incarnation === incarnation;
  }

  /** The configuration that this node has applied last. It is committed. */
  get applied(): Configuration {
    return this.#applier.head.configuration.configuration;
  }

  /** Whether there is another voter that can become the leader. */
  get hasPeers(): boolean {
    return this.#core.configuration.voters.length > 1;
  }

  /** A new cluster counts as sealed from its start. Otherwise an `unseal` right after `open` would not wait. */
  get isSealed(): boolean {
    return this.#applier.table.isSealed || this.#leaderServices.awaitsSeal;
  }

  get fitness(): Fitness {
    return this.#leaderServices.fitness;
  }

  get voters(): WorkingVoters {
    return this.#leaderServices.voters;
  }

  /** Queries of the lock table. */
  get views(): TableReader {
    return this.#applier.table.views;
  }

  get applier(): Applier {
    return this.#applier;
  }

  get limitClock(): LimitClock {
    return this.#limitClock;
  }

  /** Whether the time since the last run is known, and not logged yet. Status watchers are told when that ends. */
  get owesDowntime(): boolean {
    return this.#owesDowntime;
  }

  start(): void {
    this.#recordLevel();
    const { pendingRequests, watches, queries } = this.#deps;
    const leader = this.#leaderServices;
    const copyCheck: TableListener = { onEvent: (event) => this.#refuseCopy(event) };
    this.#applier.subscribe(
      leader,
      copyCheck,
      this.#revocations,
      this.#waiting,
      pendingRequests,
      watches,
      this.connections,
    );
    const dueQueries: RequestSource = { flush: (now) => queries.flush(now, this.#reads, this) };
    // The forwarder is first, because it leaves requests to the others only at the leader. Proposals are last, so that
    // one entry has all commands of a turn.
    this.driver.start([this.#forwarder, this.connections, leader, dueQueries, this.admin, leader.proposals]);
  }

  /** When another member was last heard. */
  get heardAt(): number | undefined {
    return this.#heardAt;
  }

  /** Messages are dropped after the node has stopped. */
  receive(from: MemberId, packet: Packet): void {
    if (!this.driver.isStopped) this.#guarded(() => this.#received(from, packet));
  }

  #received(from: MemberId, packet: Packet): void {
    switch (packet.kind) {
      case 'raft': {
        const { message } = packet;
        this.#heardAt = this.#deps.options.clock.now();
        if (message.kind === 'heartbeat-reply') this.fitness.delays.roundTrips.heartbeatAnswered(from, message.round);
        const isPartOfCommit = message.kind === 'append' || message.kind === 'append-reply';
        if (isPartOfCommit) return this.driver.feedUrgent({ kind: 'message', message });
        return this.driver.feed({ kind: 'message', message });
      }
      case 'forward':
        return this.#forwarder.receive(from, packet.body);
      case 'snapshot':
        return this.#snapshots.receive(from, packet);
      default:
        packet satisfies never;
    }
  }

  unreachable(peer: MemberId, refused: boolean): void {
    this.driver.feed({ kind: 'unreachable', peer, refused });
    if (refused && !this.connections.isRefusedBy(peer)) {
      this.connections.peerRefused(peer);
      this.#leaderServices.absences?.peerRefused();
    }
    this.#forwarder.unreachable(peer);
    this.#snapshots.linkChanged(peer);
  }

  /** A new connection to the peer is ready. Messages on the former one may be lost. */
  reached(peer: MemberId): void {
    this.connections.peerReached(peer);
    this.#snapshots.linkChanged(peer);
    if (peer !== this.#core.leader) return;
    this.#deps.pendingRequests.resendBeats();
    this.driver.wake();
  }

  /** See `LeaderTransfers.resign`. */
  resign(askMs: number): void {
    this.#leaderServices.resign(askMs);
  }

  /** See `LimitDeadlines.logBeforeStop`. */
  logTimeBeforeStop(done: () => void): boolean {
    const { proposals, limits } = this.#leaderServices;
    const isAllApplied = proposals.isEmpty && this.#core.status.lastIndex === this.#applier.head.position.index;
    const isLogging = limits?.logBeforeStop(this.#deps.options.clock.now(), isAllApplied, done) === true;
    if (isLogging) this.driver.wake();
    return isLogging;
  }

  stop(): void {
    this.driver.stop();
    this.roles.stopped(this.#status.term);
    this.#leaderServices.stop();
    this.#forwarder.failAdminRequests('this node has stopped');
    this.#checkpoints.close();
    this.#snapshots.close();
  }

  /** This node may never apply the command that raised the level, so the level comes with the snapshot. */
  #snapshotReceived(from: MemberId, term: number, { head, level }: ReceivedSnapshot): void {
    this.#levelRecord.require(level, () => {
      this.#isSnapshotUndecided = true;
      this.driver.feed({ kind: 'snapshot-received', from, term, head });
    });
  }

  #executed(command: Command): void {
    this.#leaderServices.executed(command);
    if (command.kind !== 'raise-level') return;
    this.#recordLevel();
    this.#deps.pendingRequests.sendHeldOpenings();
    this.#deps.statusWatchers.notify();
  }

  #recordLevel(): void {
    this.#levelRecord.require(this.#applier.table.level, () => this.driver.wake());
  }

  get #isOnlyVoter(): boolean {
    const { voters, outgoing } = this.#core.configuration;
    return voters.length === 1 && outgoing.length === 0 && voters[0]?.id === this.#deps.members.self;
  }

  #firstLimitClock(restored: Restored, table: Table): LimitClock {
    const appliedIndex = (): number => this.#applier.position.index;
    const earlier = this.#isOnlyVoter ? this.#timeMarks.earlierRun(restored, appliedIndex) : undefined;
    this.#owesDowntime = earlier !== undefined;
    return new LimitClock(table.timeLimits, this.#deps.options.clock, earlier);
  }

  /** Logs the time since the last run, and leaves marks for the next one. */
  #countAcrossRuns(isSweepDue: boolean): void {
    if (this.#owesDowntime) {
      this.#owesDowntime = false;
      this.logTimeBeforeStop(() => undefined);
      this.#deps.statusWatchers.notify();
    }
    if (!this.#isOnlyVoter) return;
    this.#timeMarks.turnEnded(this.#applier.position, this.#limitClock);
    if (isSweepDue) this.#timeMarks.sweep(this.#applier.position, this.#limitClock);
  }

  #newLeadershipServices(deps: ReplicaDeps): LeadershipServices {
    const { options, members, pendingRequests } = deps;
    return new LeadershipServices({
      options,
      members,
      requests: pendingRequests,
      isFounder: deps.isFounder,
      core: this.#core,
      loggedFounders: deps.loggedFounders,
      driver: this.driver,
      reads: this.#reads,
      table: () => this.#applier.table,
      limitClock: () => this.#limitClock,
      connections: this.connections,
      sendPresence: (to, message) => this.#sendPresence(to, message),
      sendOverdue: (to, index) => this.#forwarder.sendOverdue(to, index),
      askMember: (member, request, done) => this.#forwarder.sendAdmin(member, request, done),
    });
  }

  #newConnections(): Connections {
    return new Connections({
      core: this.#core,
      members: this.#deps.members,
      requests: this.#deps.pendingRequests,
      table: () => this.#applier.table,
      send: (to, message) => this.#sendPresence(to, message),
      wake: () => this.driver.wake(),
    });
  }

  #sendPresence(to: MemberId, message: PresenceMessage): void {
    const { members, transport, options } = this.#deps;
    const packet = presencePacket(message);
    if (to === members.self) options.clock.soon(() => this.receive(to, packet));
    else transport.send(to, [packet]);
  }

  #presenceReceived(from: MemberId, message: PresenceMessage): void {
    switch (message.kind) {
      case 'disconnects':
        return this.#leaderServices.absences?.reported(from, message.disconnects);
      case 'disconnect-acks':
        return this.connections.acknowledged(message.disconnects);
      case 'roll-call':
        return this.connections.answer(from, message);
      case 'roll-call-reply':
        return this.#leaderServices.absences?.replied(from, message);
      default:
        message satisfies never;
    }
  }

  #snapshotTransfers(): SnapshotTransfers {
    const { options, store, transport } = this.#deps;
    return new SnapshotTransfers({
      options,
      store,
      transport,
      term: () => this.#core.term,
      level: () => this.#applier.table.level,
      sent: (to, delivered) => this.driver.feed({ kind: 'snapshot-sent', to, delivered }),
      received: (from, term, snapshot) => this.#snapshotReceived(from, term, snapshot),
    });
  }

  #adminRoutes(): AdminRoutes {
    return new AdminRoutes({
      options: this.#deps.options,
      members: this.#deps.members,
      core: this.#core,
      driver: this.driver,
      reads: this.#reads,
      leader: this.#leaderServices,
      forwarder: this.#forwarder,
    });
  }

  #forwardHandlers(): ForwardHandlers {
    const { members, pendingRequests, options, changed } = this.#deps;
    return {
      requests: pendingRequests,
      proposals: this.#leaderServices.proposals,
      deadlines: this.#leaderServices,
      waiting: this.#waiting,
      reads: this.#reads,
      revocations: this.#revocations,
      wake: () => this.driver.wake(),
      administer: (request, done) => this.#leaderServices.administer(request, done),
      address: (process) => members.reported(process) && changed(),
      presence: (from, message) => this.#presenceReceived(from, message),
      overdue: (index) => this.voters.owes(index),
      malformed: (from, reason) => options.logger.warn({ from, reason }, 'a forwarded message is malformed'),
    };
  }

  #driverHandlers(): DriverHandlers {
    return {
      installing: (write) => this.#installer.begin(write),
      installed: (write) => this.#installer.load(write),
      proposalAnswered: (answer) => this.#leaderServices.proposals.answered(answer),
      sendSnapshot: (to) => this.#snapshots.send(to, this.#core.term),
      pace: () => {
        const { pace } = this.#leaderServices.fitness.delays;
        if (pace !== 'idle') return pace;
        return this.#core.role === 'follower' && this.#deps.pendingRequests.isEmpty ? 'idle' : 'usual';
      },
      heartbeatSent: (to, round) => this.fitness.delays.roundTrips.heartbeatSent(to, round),
      turnEnded: (now) => this.#turnEnded(now),
      failed: (error) => this.#deps.failed(error),
    };
  }

  #turnEnded(now: number): void {
    const { leader, term, configIndex } = this.#core;
    const former = this.#status;
    const isOtherLeader = leader !== former.leader || term !== former.term;
    if (isOtherLeader || configIndex !== former.configIndex) this.#status = this.#core.status;
    this.#leaderServices.turnEnded(this.applied, now);
    if (isOtherLeader) this.#leaderChanged(this.#status);
    if (former.role === 'leader' && this.#core.role !== 'leader') this.#snapshots.stopSending();
    if (this.#isSnapshotUndecided) this.#snapshots.decided(this.#installer.isUnderWay);
    this.#isSnapshotUndecided = false;
    if (configIndex !== former.configIndex) this.#deps.changed();
    if (configIndex !== this.#departures.configIndex || this.#deps.members.hasUnverified) this.#disconnectDeparted();
    if (this.#checkpoints.hasWork(this.#applier)) this.#saveTable();
    const isSweepDue = now - this.#sweptAt >= this.#deps.options.timings.heartbeatIntervalMs;
    if (this.#core.leads) this.#countAcrossRuns(isSweepDue);
    if (isSweepDue) this.#sweep(now);
  }

  #disconnectDeparted(): void {
    const { members, transport } = this.#deps;
    for (const member of this.#departures.since(this.#core, () => members.takeUnverified()))
      transport.disconnect(member);
  }

  #saveTable(): void {
    const canSave = !this.#installer.isUnderWay && this.#levelRecord.covers(this.#applier.table.level);
    if (canSave) this.#checkpoints.consider(this.#applier, this.#core.durableIndex);
  }

  /** The work that depends on the time, once per heartbeat interval. */
  #sweep(now: number): void {
    this.#sweptAt = now;
    this.#leaderServices.sweep(now);
    this.#reportAddresses(this.#core.status, now);
    this.#forwarder.sendReceipts();
    this.connections.sweep();
    this.#diskWatch.check();
    this.#quotaWatch.check(this.#applier.position);
    this.#deps.statusWatchers.notify();
    const { lastIndex } = this.#core.status;
    this.#deps.pendingRequests.retry(now, { appliedIndex: this.#applier.position.index, lastIndex });
    if (this.#deps.pendingRequests.hasOutbox || !this.#leaderServices.proposals.isEmpty) this.driver.wake();
  }

  #reportAddresses(status: CoreStatus, now: number): void {
    const { leader } = status;
    const due = this.#addressReports.due(status, this.#deps.members.moved(), now);
    if (leader !== undefined) for (const process of due) this.#forwarder.sendAddress(leader, process);
  }

  #leaderChanged(status: CoreStatus): void {
    this.#forwarder.leaderChanged();
    this.roles.changed(status);
    this.#waiting.forget();
    if (status.leader !== undefined) {
      this.#deps.pendingRequests.resendAll();
      this.connections.sweep();
      this.driver.wake();
    }
    this.#deps.changed();
  }

  #refuseCopy(event: TableEvent): void {
    if (event.kind === 'started' && event.isCurrent && this.#deps.members.isDouble(event)) {
      throw new Error(`another process runs as node ${event.node}: its data directory is a copy of this one`);
    }
  }

  /**
   * Compacts the log after a checkpoint. Keeps entries for peers that lag a little and for snapshots that are being
   * sent.
   */
  #compactTo(index: number): void {
    const { keptEntries, keptBytes } = this.#deps.options.limits;
    const kept = this.#core.status.logBytes > keptBytes ? 0 : keptEntries;
    const until = Math.min(index - kept, this.#snapshots.oldestIndex);
    if (until > 0) this.driver.feed({ kind: 'compact', index: until });
  }

  #loaded(head: SnapshotHead, table: Table): void {
    if (this.driver.isStopped) return;
    const { members, pendingRequests, watches, options } = this.#deps;
    const { index } = head.position;
    invariant(this.#levelRecord.covers(table.level), 'the level of a snapshot is recorded before its installation');
    this.#snapshots.installed();
    this.#checkpoints.forget();
    this.#applier.replaceBy({ head, table });
    this.#limitClock = new LimitClock(table.timeLimits, options.clock);
    this.#revocations.loaded();
    pendingRequests.settleBy(this.#applier.table, members.identity.nodeId);
    watches.checkAll();
    this.#reads.applied(index);
    this.driver.feed({ kind: 'snapshot-installed', index });
    options.logger.info({ index }, 'a snapshot was installed');
  }

  #guarded(run: () => void): void {
    try {
      run();
    } catch (error) {
      this.#fail(asError(error));
    }
  }

  #fail(error: Error): void {
    if (!this.driver.isStopped) this.#deps.failed(error);
  }
}
