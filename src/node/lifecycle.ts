import type { Restored } from '../../raft/index.ts';
import type { Genesis, Opened, RowConsumer, SoundDataVerdict } from '../../storage/index.ts';
import { type Founders, firstLevel, knownLevels } from '../commands/index.ts';
import type { Failure } from '../gateway/index.ts';
import { invariant } from '../platform/index.ts';
import { Table } from '../table/index.ts';
import type { PeerTransport, Refused } from '../transport/index.ts';
import { type LogFindings, type LoggedBootstrap, scanLog } from './bootstrap/bootstrap-in-log.ts';
import { failureOf, NewerFormatError, recoveryOf } from './failure.ts';
import { lostClusterTtls, thresholdsFor } from './health/thresholds.ts';
import { NewerRows } from './levels/newer-rows.ts';
import type { EndedState, LifecycleState, Links, MemberParts } from './lifecycle-state.ts';
import { type RuntimeOptions, storeCloseMs } from './options.ts';
import { recordStart } from './own-start.ts';
import { PeerHandshakes } from './peer-handshakes.ts';
import { warnOfOtherMembers } from './peers/first-members.ts';
import { FormerClients } from './peers/former-clients.ts';
import { isLoneCluster, loneWithoutJoin, loneWithRival } from './peers/lone-cluster.ts';
import { LostCluster } from './peers/lost-cluster.ts';
import { OriginalInquiry } from './peers/original-inquiry.ts';
import { PeerRegistry } from './peers/peer-registry.ts';
import { Replica } from './replica.ts';
import type { ContentionWatches } from './requests/contention-watches.ts';
import type { PendingRequests } from './requests/pending-requests.ts';
import type { Queries } from './requests/queries.ts';
import { TableLoader } from './state/table-loader.ts';
import { StatusWatchers } from './status/status-watchers.ts';

export type StartOutcome = { readonly ok: true } | { readonly ok: false; readonly failure: Failure };

type Done = (outcome: StartOutcome) => void;

/** How a node has become a member. */
interface Origin extends Pick<MemberParts, 'logged' | 'starts'> {
  /** This process has formed its cluster together with the other first members. */
  readonly isFounder: boolean;
}

/** The data of a member, as its store has opened them. */
interface StoredMember extends LogFindings {
  readonly restored: Restored;
  readonly table: ReturnType<TableLoader['finish']>;
}

/** The parts that keep the open requests of this node's sessions. */
export interface RequestTrackers {
  readonly pendingRequests: PendingRequests;
  readonly queries: Queries;
  readonly watches: ContentionWatches;
}

/** How often a leader that stops checks whether another member has become leader, in milliseconds. */
const transferPollMs = 10;

/** The part of its deadline that a leader may take to transfer leadership. The rest is for closing the store. */
const transferShare = 0.8;

/** The part of its time in which a leader that stops waits for a fit voter to agree. */
const askingShare = 0.25;

/** A node from the opening of its store to its end: blank, then a member, or else quarantined, failed or stopped. */
export class NodeLifecycle {
  readonly statusWatchers: StatusWatchers;
  readonly #options: RuntimeOptions;
  readonly #pendingRequests: PendingRequests;
  readonly #queries: Queries;
  readonly #watches: ContentionWatches;
  readonly #joined: (replica: Replica) => void;
  readonly #boot: string;
  readonly #formerClients: FormerClients;
  #readyWaiters: Done[] = [];
  #state: LifecycleState = { kind: 'new' };
  #inquiry: OriginalInquiry | undefined;
  /** What this node tells every peer, once it dials and admits nobody any more. */
  #withdrawal: Refused | undefined;
  #hasRun = false;
  #isStoreClosed = false;
  readonly #closeWaiters: (() => void)[] = [];

  /** `joined` is called once, when the node becomes a member. */
  constructor(
    options: RuntimeOptions,
    { pendingRequests, queries, watches }: RequestTrackers,
    joined: (replica: Replica) => void,
  ) {
    this.statusWatchers = new StatusWatchers(options.clock);
    this.#joined = joined;
    this.#options = options;
    this.#pendingRequests = pendingRequests;
    this.#queries = queries;
    this.#watches = watches;
    this.#boot = options.random.hex(16);
    const allowed = (): void => {
      if (this.#state.kind === 'blank') this.#state.links.handshakes.considerFounding();
    };
    this.#formerClients = new FormerClients({ clock: options.clock, logger: options.logger, allowed });
  }

  get phase(): LifecycleState['kind'] {
    return this.#state.kind;
  }

  /** Why this node does not serve any more; undefined if it does. */
  get failure(): Failure | undefined {
    return 'failure' in this.#state ? this.#state.failure : undefined;
  }

  /** Why this node does not serve any more, or what it waits for while it is blank. */
  get reason(): string | undefined {
    if (this.#state.kind !== 'blank') return this.failure?.text;
    const { members, links } = this.#state;
    return (members.claimedFrom.length === 0 ? this.#formerClients.reason : undefined) ?? links.handshakes.blankReason;
  }

  get isRefusedAsRemoved(): boolean {
    return this.#links?.handshakes.isRefusedAsRemoved === true;
  }

  get members(): PeerRegistry | undefined {
    return 'members' in this.#state ? this.#state.members : undefined;
  }

  /** Undefined before this node is a member, and after its end. */
  get runningReplica(): Replica | undefined {
    return this.#state.kind === 'member' ? this.#state.membership.replica : undefined;
  }

  get #links(): Links | undefined {
    return 'links' in this.#state ? this.#state.links : undefined;
  }

  get #membership(): MemberParts | undefined {
    return 'membership' in this.#state ? this.#state.membership : undefined;
  }

  get #replica(): Replica | undefined {
    return this.#membership?.replica;
  }

  get #hasBegun(): boolean {
    return this.#membership?.hasBegun === true;
  }

  /** What the stored log adds to the lock table, until the node has caught up. */
  get logged(): LoggedBootstrap | undefined {
    return this.#hasBegun ? undefined : this.#membership?.logged;
  }

  /**
   * Whether this node can serve: it is a member, has caught up once, and reaches a leader. False while its disk hangs,
   * because answers come from its table, which may then not advance. Remote clients use another node in that case;
   * embedded sessions have to wait.
   */
  get isReady(): boolean {
    return this.#hasBegun && this.runningReplica?.fitness.canServe === true;
  }

  /** Like `isReady`, but whatever its disk does. */
  get isConnected(): boolean {
    return this.#hasBegun && this.runningReplica?.fitness.reachesLeader === true;
  }

  start(done: Done): void {
    invariant(this.#state.kind === 'new', 'a node starts once');
    this.#state = { kind: 'opening' };
    const table = new TableLoader(this.#options.limits.table);
    const newer = new NewerRows();
    const take: RowConsumer = (rows) => {
      newer.check(rows);
      table.add(rows);
    };
    this.#options.store.open(take, (outcome) => {
      if (this.phase !== 'opening') return;
      if (!outcome.ok) return this.#refuse(failureOf(outcome.error), done);
      // Only the rows of a member have been read completely and verified.
      const found = outcome.value.kind === 'member' ? newer.found : undefined;
      if (found !== undefined) return this.#refuse(failureOf(new NewerFormatError(found)), done);
      const stored = outcome.value.kind === 'member' ? readMember(outcome.value.restored, table) : undefined;
      // Before the port opens: meeting this node would stop the one that has `join`.
      if (stored !== undefined && lacksJoin(stored, this.#options))
        return this.#refuse(loneWithoutJoin(this.#options), done);
      this.#options.store.watchDirectory?.((error) => this.#fail(failureOf(error)));
      this.#opened(outcome.value, stored, done);
    });
  }

  dialledByClientOf(clusterId: string): void {
    if (this.phase === 'blank' && this.#heedsFormerClients) this.#formerClients.heard(clusterId);
  }

  /** Other nodes found no cluster, or one that grants nothing at first: a sealed one, or a fleet, which waits for its longest TTL. */
  get #heedsFormerClients(): boolean {
    const { joins, isSealed, founders, foundsAfterMs = 0 } = this.#options;
    return foundsAfterMs > 0 && joins !== true && isSealed !== true && founders === undefined;
  }

  whenReady(done: Done): void {
    const { failure } = this;
    if (failure !== undefined) return done({ ok: false, failure });
    if (this.#hasBegun) return done({ ok: true });
    this.#readyWaiters.push(done);
  }

  stop(deadlineMs: number, done: () => void): void {
    const { clock, timings } = this.#options;
    const giveUpAt = clock.now() + deadlineMs;
    const replica = this.runningReplica;
    if (replica?.status.role !== 'leader') return this.#halt(giveUpAt, done);
    if (!replica.hasPeers)
      return this.#logTime(replica, Math.max(deadlineMs - storeCloseMs, deadlineMs / 5), () =>
        this.#halt(giveUpAt, done),
      );
    const askMs = Math.min(deadlineMs, timings.electionTimeoutMs) * askingShare;
    replica.resign(askMs);
    // After an election timeout, the other members elect a leader by themselves.
    const transferUntil = clock.now() + Math.min(deadlineMs * transferShare, timings.electionTimeoutMs);
    const check = (): void => {
      // Not as soon as this node has stepped down: if a third one is sick, the successor needs the vote of this one.
      const { role, leader } = replica.status;
      const isReplaced = role !== 'leader' && (leader !== undefined || !replica.fitness.reachesMajority);
      const isOver = isReplaced || clock.now() >= transferUntil || this.phase !== 'member';
      if (isOver) this.#halt(giveUpAt, done);
      else clock.after(transferPollMs, check);
    };
    check();
  }

  /** The only voter logs how long its time limits have run. Calls `done` once, after `limitMs` at the latest. */
  #logTime(replica: Replica, limitMs: number, done: () => void): void {
    const { clock } = this.#options;
    let isDone = false;
    const finish = (): void => {
      timer.cancel();
      if (isDone) return;
      isDone = true;
      done();
    };
    const timer = clock.after(limitMs, finish);
    if (limitMs <= 0 || !replica.logTimeBeforeStop(() => clock.soon(finish))) finish();
  }

  /** Fails the start, and leaves the data unchanged. */
  #refuse(failure: Failure, done: Done): void {
    this.#state = this.#ended('failed', failure);
    this.#endEverything(failure);
    this.#closeStore();
    done({ ok: false, failure });
  }

  #opened(opened: Opened, stored: StoredMember | undefined, done: Done): void {
    const { nodeId, address, clock, logger, members: given, levels = knownLevels } = this.#options;
    const { joins, isSealed, founders } = this.#options;
    const first = given ?? { [nodeId]: address };
    const self = { boot: this.#boot, address, first, joins, isSealed, founders, levels };
    const members = new PeerRegistry(opened.identity, self, {
      configuration: () => this.#replica?.configuration,
      runOf: (id) => this.#replica?.views.runOf(id),
      commitIndex: () => this.#replica?.status.commitIndex ?? 0,
      leader: () => this.#replica?.status.leader,
      isQuarantined: () => this.phase === 'quarantined',
      level: () => this.#replica?.applier.table.level ?? firstLevel,
      servedLevel: this.#options.servedLevel,
      // The members of a lost cluster give up when they notice that.
      now: founders && (() => clock.now()),
      mayFound: (isAlone) => this.#formerClients.allowFounding || !(isAlone || this.#heedsFormerClients),
      checkMemo: this.#options.checkMemo,
    });
    if (opened.kind === 'quarantined') this.#quarantine(opened.reason, members);
    // A quarantined node answers handshakes too.
    const links = this.#connect(members);
    this.#state = 'failure' in this.#state ? { ...this.#state, links } : { kind: 'opened', members, links };
    if (stored !== undefined) this.#load(stored, members);
    if (opened.kind === 'blank' && this.phase === 'opened') {
      this.#state = { kind: 'blank', members, links };
      // Only the members know whether it is new, or has lost its disk. Their refusals name the command.
      const waitsFor = joins === true ? 'its cluster to admit it' : 'all first members to meet';
      logger.info({ nodeId, members: self.first }, `this node is blank: it waits for ${waitsFor}`);
      this.#setPeers();
      // If this node was a member of a cluster and has lost its disk, the other members and its clients contact it meanwhile.
      const { foundsAfterMs = 0, whenPortIsOpen = (listen) => listen() } = this.#options;
      whenPortIsOpen(() => this.#formerClients.listen(foundsAfterMs));
    }
    done({ ok: true });
  }

  #connect(members: PeerRegistry): Links {
    const { clock, logger, founders } = this.#options;
    const lostCluster = founders && this.#watch(founders, members);
    const handshakes = new PeerHandshakes({
      members,
      logger,
      replica: () => this.runningReplica,
      inquiry: () => (this.#inquiry?.isOpen === true ? this.#inquiry : undefined),
      withdrawal: () => this.#withdrawal,
      ask: (...question) => transport.ask(...question),
      confirmDirectory: (done) => this.#confirmDirectory(done),
      metRival: (text) => this.#metRival(text),
      form: (genesis) => this.#form(genesis),
      moved: () => clock.soon(() => this.#clusterChanged()),
      outlived: (text) => this.#quarantineAndFail(text),
      lostCluster,
      removed: (text) => this.#removed(text),
      now: () => clock.now(),
      graceMs: thresholdsFor(this.#options.timings.electionTimeoutMs).removedMs,
      electionTimeoutMs: this.#options.timings.electionTimeoutMs,
    });
    const transport: PeerTransport = this.#options.transport(handshakes);
    return { handshakes, transport, lostCluster };
  }

  #load({ restored, table, bootstrap, starts }: StoredMember, members: PeerRegistry): void {
    warnOfOtherMembers(this.#options.members, restored, this.#options.logger);
    // The rows have passed their checksums and are not from a newer version, but do not form a valid table.
    if (!table.ok) return this.#quarantine(table.error.message, members);
    const logged = table.value.founders === undefined ? bootstrap : undefined;
    this.#join(restored, table.value, { isFounder: false, logged, starts });
  }

  #form(genesis: Genesis): void {
    if (this.#state.kind !== 'blank') return;
    const { members, links } = this.#state;
    this.#state = { kind: 'forming', members, links };
    this.#options.store.form(genesis, (outcome) => {
      if (this.phase !== 'forming') return;
      if (!outcome.ok) return this.#fail(failureOf(outcome.error));
      members.formed(outcome.value.identity);
      this.#options.logger.info({ clusterId: genesis.clusterId }, 'this node is now a member of a cluster');
      const isFounder = genesis.configuration.voters.length > 0;
      const origin: Origin = { isFounder, logged: undefined, starts: [] };
      this.#join(outcome.value.restored, new Table(this.#options.limits.table), origin);
    });
  }

  #join(restored: Restored, table: Table, { isFounder, logged, starts }: Origin): void {
    if (this.#state.kind !== 'opened' && this.#state.kind !== 'forming') return;
    const { kind, members, links } = this.#state;
    const replica = new Replica(
      {
        options: this.#options,
        store: this.#options.store,
        transport: links.transport,
        members,
        isFounder,
        loggedFounders: logged?.founders,
        pendingRequests: this.#pendingRequests,
        queries: this.#queries,
        watches: this.#watches,
        changed: () => this.#clusterChanged(),
        statusWatchers: this.statusWatchers,
        failed: (error) => this.#fail(failureOf(error)),
      },
      restored,
      table,
    );
    invariant(this.failure === undefined, 'a node that has ended does not become a member');
    const membership: MemberParts = { replica, logged, starts, hasBegun: false };
    this.#state = { kind: 'member', members, links, membership };
    members.logged(starts);
    this.#joined(replica);
    this.#options.observer?.began(replica.status, restored, members.identity.run);
    const peers = kind === 'opened' ? members.peers().map(({ nodeId }) => nodeId) : [];
    if (peers.length === 0) return this.#run(membership, members);
    const decided = (originalAt: string | undefined): void =>
      originalAt === undefined ? this.#run(membership, members) : this.#failAsCopy(originalAt);
    this.#inquiry = new OriginalInquiry({ clock: this.#options.clock, peers, decided });
    this.#clusterChanged();
  }

  #run(membership: MemberParts, members: PeerRegistry): void {
    this.#hasRun = true;
    const { replica } = membership;
    const { nodeId: node, incarnation, run } = members.identity;
    const started = { kind: 'started', node, incarnation, run, boot: this.#boot } as const;
    const deps = { replica, pendingRequests: this.#pendingRequests, statusWatchers: this.statusWatchers };
    recordStart(started, { ...deps, logger: this.#options.logger }, (isCurrent) => this.#begun(membership, isCurrent));
    this.#clusterChanged();
    replica.start();
  }

  #begun(membership: MemberParts, isCurrent: boolean): void {
    if (!isCurrent) {
      const what = `the cluster has seen a later run of node ${this.#options.nodeId}`;
      return this.#quarantineAndFail(`${what}: this data directory is an old copy, or the node was replaced`);
    }
    membership.hasBegun = true;
    this.#notifyReady({ ok: true });
  }

  #notifyReady(outcome: StartOutcome): void {
    const waiters = this.#readyWaiters;
    this.#readyWaiters = [];
    this.statusWatchers.notify();
    for (const waiter of waiters) waiter(outcome);
  }

  /** The leader, the members or an address have changed. */
  #clusterChanged(): void {
    this.#setPeers();
    this.statusWatchers.notify();
  }

  #setPeers(): void {
    const { members } = this;
    if (members !== undefined) this.#links?.transport.setPeers(this.#withdrawal === undefined ? members.peers() : []);
  }

  /** The process of a node that has ended can live on, and its handshakes would still have an effect on others. */
  #withdraw(code: Refused['code'], why: string): void {
    this.#withdrawal = { code, text: `node ${this.#options.nodeId} at ${this.#options.address} ${why}` };
    this.#setPeers();
  }

  #confirmDirectory(done: (isConfirmed: boolean) => void): void {
    if (this.phase !== 'member') return done(false);
    this.#options.store.confirmDirectory((outcome) => {
      if (!outcome.ok) this.#fail(failureOf(outcome.error));
      done(outcome.ok && outcome.value);
    });
  }

  #failAsCopy(originalAt: string): void {
    this.#withdraw('QUARANTINED', 'is quarantined: it runs on a copy');
    const finding = `another process answers as node ${this.#options.nodeId} at ${originalAt}, so this one runs on a copy of its data`;
    this.#quarantineAndFail(`${finding} (see "Copies and snapshots" in docs/backup.md)`, 'copy');
  }

  #metRival(rival: string): void {
    if (this.#state.kind !== 'member') return;
    const { replica, starts } = this.#state.membership;
    if (!isLoneCluster(this.#options, replica.configuration.configuration, replica.views, starts)) return;
    this.#withdraw('SHUTTING_DOWN', 'has stopped');
    this.#fail(loneWithRival(this.#options, rival));
  }

  #quarantine(reason: string, members: PeerRegistry): void {
    const { nodeId, logger } = this.#options;
    const text = `node ${nodeId} is quarantined and does not take part in the cluster: ${reason}. ${recoveryOf(this.#options)}`;
    const failure: Failure = { code: 'QUARANTINED', text };
    this.#state = { ...this.#ended('quarantined', failure), members };
    logger.error({ reason }, text);
    this.#endEverything(failure);
  }

  /**
   * A peer knows a later run of this data directory, so this is an old copy. The quarantine is permanent: each start
   * raises the run of the copy, which would otherwise pass for the newest one day.
   */
  #quarantineAndFail(reason: string, kind: SoundDataVerdict['kind'] = 'outlived'): void {
    if (this.failure !== undefined) return;
    const { nodeId, store } = this.#options;
    store.quarantine({ kind, reason }, () => {});
    const remedy = kind === 'copy' ? 'Stop this process, and leave the other one running' : recoveryOf(this.#options);
    const text = `${reason}; node ${nodeId} is quarantined from now on. ${remedy}`;
    this.#fail({ code: 'CORRUPT_STORAGE', text });
  }

  /** A member says that the cluster goes on without this node. */
  #removed(reason: string): void {
    if (this.phase !== 'member') return;
    const { nodeId, founders } = this.#options;
    const remedy =
      founders === undefined
        ? 'its data can no longer be used. To let it join again, start it with --join and an empty data directory'
        : 'its process moves the data aside, continues as a client, and joins again by itself when the fleet has a place';
    this.#fail({ code: 'REMOVED', text: `node ${nodeId} was removed from its cluster (${reason}); ${remedy}` });
  }

  /** Only clusters with founders are founded anew by themselves. All others wait for their disks. */
  #watch({ ttlMax }: Founders, members: PeerRegistry): LostCluster {
    return new LostCluster({
      clock: this.#options.clock,
      graceMs: lostClusterTtls * ttlMax,
      membership: () => this.runningReplica?.status,
      clusterId: () => members.identity.clusterId,
      addressesOf: (nodeId) => members.addressesOf(nodeId),
      lost: (failure) => this.#fail(failure),
      leaderless: (text) => this.#options.logger.error({}, text),
    });
  }

  /** True from the question for its original on, until that has ended without an answer. */
  get mayBeCopy(): boolean {
    return this.#inquiry !== undefined && !this.#hasRun;
  }

  /** The addresses of nodes of other clusters that this node has met lately. */
  get otherClustersAt(): readonly string[] {
    return [...(this.members?.claimedFrom ?? []), ...(this.#links?.lostCluster?.othersAt ?? [])];
  }

  #fail(failure: Failure): void {
    if (this.phase === 'failed' || this.phase === 'stopped') return;
    this.#state = this.#ended('failed', failure);
    this.#options.logger.error({ code: failure.code }, failure.text);
    // The owner of the handles ends them first and gives the reason. Closing the store may never finish on a failing
    // disk.
    this.#options.onFailed(failure);
    this.#endEverything(failure);
    this.#replica?.stop();
    this.#closeStore();
  }

  /** Enter this state before any callback, because that may call the node again. */
  #ended(kind: EndedState['kind'], failure: Failure): EndedState {
    return { kind, failure, members: this.members, links: this.#links, membership: this.#membership };
  }

  #closeStore(): void {
    this.#options.store.close(() => {
      this.#isStoreClosed = true;
      for (const waiter of this.#closeWaiters.splice(0)) waiter();
    });
  }

  /** Ends all sessions and requests of this node, before anything else happens to it. */
  #endEverything(failure: Failure): void {
    this.#links?.lostCluster?.close();
    if (this.#inquiry?.isOpen === true) {
      // Nothing shows yet that this process is no copy.
      if (this.#withdrawal === undefined) this.#withdraw('SHUTTING_DOWN', 'has stopped');
      this.#inquiry.close();
    }
    this.#pendingRequests.endAll({ ok: false, failure });
    this.#queries.close({ ok: false, failure });
    this.#notifyReady({ ok: false, failure });
  }

  #halt(giveUpAt: number, done: () => void): void {
    const { clock, nodeId } = this.#options;
    const isClosing = this.phase === 'failed' || this.phase === 'stopped';
    if (!isClosing) {
      const failure: Failure = { code: 'SHUTTING_DOWN', text: `node ${nodeId} is shutting down` };
      this.#state = this.#ended('stopped', failure);
      this.#endEverything(failure);
      this.#replica?.stop();
    }
    if (this.#isStoreClosed) return clock.soon(done);
    let isDone = false;
    const finish = (): void => {
      if (isDone) return;
      isDone = true;
      timer.cancel();
      done();
    };
    const timer = clock.after(Math.max(0, giveUpAt - clock.now()), finish);
    this.#closeWaiters.push(finish);
    if (!isClosing) this.#closeStore();
  }
}

const readMember = (restored: Restored, rows: TableLoader): StoredMember => ({
  restored,
  table: rows.finish(),
  ...scanLog(restored),
});

const lacksJoin = ({ table, configuration, starts }: StoredMember, options: RuntimeOptions): boolean =>
  options.joins !== true && table.ok && isLoneCluster(options, configuration, table.value.views, starts);
