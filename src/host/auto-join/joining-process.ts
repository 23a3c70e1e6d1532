import type { FleetConnection } from '../../client/index.ts';
import { type Failure, leaveCluster, mayBeCutOff } from '../../gateway/index.ts';
import {
  Backoff,
  type Clock,
  invariant,
  jittered,
  type Logger,
  type Random,
  type Timer,
} from '../../platform/index.ts';
import type { CheckedNode } from '../embedded/index.ts';
import { ClusterFollower } from './cluster-follower.ts';
import type { ClusterSearch, SearchResult } from './cluster-search.ts';
import type { LocalNode, StartNode } from './local-node.ts';
import { MissingFiles } from './missing-files.ts';
import {
  copiedData,
  type FoundData,
  incompleteData,
  type OwnData,
  otherData,
  replacedBy,
  successorOfData,
} from './own-data.ts';
import { PlaceRequest } from './place-request.ts';
import { RivalWatch } from './rival-watch.ts';

export interface JoiningProcessDeps {
  readonly nodeId: string;
  readonly isFounder: boolean;
  /** False with the option `founded`. Only founders ever found a cluster. */
  readonly mayFound: boolean;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly connection: FleetConnection;
  readonly search: ClusterSearch;
  /** `lacksOwnFiles`: an earlier node of this process was a member, and the directory does not hold its files now. */
  readonly readData: (done: (data: FoundData, lacksOwnFiles?: boolean) => void) => void;
  /** Whether the directory has any part of a log or a lock table. That is possible without the identity of a member. */
  readonly hasDataFiles: (done: (hasFiles: boolean) => void) => void;
  /** `failed` is called if the node stops by itself later. */
  readonly start: (
    how: StartNode,
    failed: (failure: Failure) => void,
    done: (
      outcome: { readonly ok: true; readonly node: LocalNode } | { readonly ok: false; readonly failure: Failure },
    ) => void,
  ) => void;
  /** Moves the data of a former member aside, so that the next node is blank. */
  readonly setAside: (done: () => void) => void;
  /** The directory stays locked until `endLeave`, even if the node stops. */
  readonly beginLeave: () => void;
  /** Deletes the files of that node if it has stopped and they are obsolete, but no damaged or other data. Then unlocks. */
  readonly endLeave: (areDataObsolete: boolean, done: () => void) => void;
}

/** Continues a sentence which says that no cluster was found. */
export const foundingIsForbidden: string = `the option founded (--founded) forbids a new one: start its members. ${mayBeCutOff}`;

const filesHaveVanished =
  'it founds no new one, because its files have vanished while it ran: put them back. If they are lost for good, restart the process';

/** When a process with `founded` first logs that it finds no cluster, and how often after that, in milliseconds. */
const adviceMs = { first: 30_000, again: 60_000 } as const;

/** How often this process looks at its situation, in milliseconds. */
const pollMs = 200;

/** How long a process that stops waits at least until its data are deleted, in milliseconds. */
const discardMsMin = 250;

/** The pause before the first request for a place: a random time up to this, in milliseconds. So a fleet does not ask at once. */
const firstAskMs = 5_000;

/** The pause after a refusal: a random time from half of this to one and a half of it, in milliseconds. */
const askAgainMs = 300_000;

/** How long a node waits to be admitted before its process asks for a place again, in milliseconds. */
const renewMs = 5_000;

/**
 * How long a node may be without a leader before its process uses others, in milliseconds: 3 s from the default TTL up, which is
 * longer than an election. The node takes up to 2 s to notice, and the process must look elsewhere when half of its TTL is over.
 */
const graceMsOf = ({ pingIntervalMs }: FleetConnection): number => Math.max(pollMs, 5 * pingIntervalMs - 2_000);

/** Failures after which it makes sense to ask again soon. A new cluster gives no places before it has recorded its founders. */
const passing: ReadonlySet<Failure['code']> = new Set(['CONNECTION', 'OVERLOADED', 'NOT_READY', 'SHUTTING_DOWN']);

interface Hosting {
  readonly how: StartNode['kind'];
  readonly hadData: boolean;
  node: LocalNode | undefined;
  isStopping: boolean;
  /** Called when the start has ended, well or not. */
  started: () => void;
}

/**
 * Decides which node a process uses, and whether it hosts one. Exists once for each process with `join: 'auto'`.
 *
 * - A member starts its node again, unless another cluster has taken the place of its own. A founder without data starts one
 *   that founds a cluster with the other founders, but only while no cluster is found, and never with `founded`.
 * - A member whose files are missing waits for them, and never starts on others. Nor does it found a cluster, unless it has moved
 *   them aside itself.
 * - A refused copy of a running member stays a client, and never leaves the cluster in the name of that member.
 * - Any other process uses the cluster as a client, and hosts a node if the leader has a place for it.
 */
export class JoiningProcess {
  readonly #deps: JoiningProcessDeps;
  readonly #place: PlaceRequest;
  readonly #rivals: RivalWatch;
  readonly #follower: ClusterFollower;
  readonly #files: MissingFiles;
  #hosting: Hosting | undefined;
  /** How many nodes this process has started. */
  #starts = 0;
  /** Whether one of those starts has succeeded, and no other process has taken the data directory since. */
  #hasHosted = false;
  /** A node has ended before it knew that it is no copy, and none has served since. Its verdict may not be on the disk yet. */
  #mayHaveCopy = false;
  #timer: Timer | undefined;
  #askAt = 0;
  #servedAt = Number.NEGATIVE_INFINITY;
  /** This process has no data, although it is a founder or listed among the members. */
  #isMissed = false;
  /** The number of members when this process was refused. */
  #membersThen = 0;
  /** Undefined until the data directory was looked at. */
  #data: FoundData | undefined;
  /** The store has refused the data, because they are damaged. */
  #isDamaged = false;
  /** The last failure of a node of this process, since one has served. */
  #failure: Failure | undefined;
  /** The pause after a node has failed. It doubles with each failure in a row. */
  readonly #failurePause = new Backoff({ minMs: 1_000, maxMs: 60_000 });
  #hostAt = 0;
  /** Undefined unless this process waits for a cluster that it must not found. */
  #adviseAt: number | undefined;
  #refused: (failure: Failure) => void = () => undefined;
  #isDrained = false;
  #isClosed = false;

  constructor(deps: JoiningProcessDeps) {
    this.#deps = deps;
    this.#place = new PlaceRequest(deps);
    this.#rivals = new RivalWatch(deps);
    this.#files = new MissingFiles(deps.clock);
    this.#follower = new ClusterFollower(deps, () => this.#hosting?.node?.runtime.isReady === true);
  }

  /** `refused` is called if the options of this process are wrong, for example because the port is in use. */
  start(refused: (failure: Failure) => void = () => undefined): void {
    this.#refused = refused;
    this.#askAt = this.#deps.clock.now() + jittered(this.#deps.random, firstAskMs, 0);
    this.#readData();
  }

  /** The last search for a cluster, for error messages. */
  get lastSearch(): SearchResult | undefined {
    return this.#follower.lastSearch;
  }

  /** The node of this process, from its start on. */
  get node(): LocalNode | undefined {
    return this.#hosting?.node;
  }

  /** Why this process hosts no node although it tries. */
  get outage(): Failure | undefined {
    return this.#failure ?? this.#hosting?.node?.outage;
  }

  /**
   * What the health checks look at. A founder or listed member is ready only when its node has its place, although other nodes
   * may serve it long before: a platform restarts the next process at that signal.
   */
  get checked(): CheckedNode {
    const { connection, nodeId, isFounder } = this.#deps;
    const runtime = this.#hosting?.node?.runtime;
    if (runtime !== undefined && connection.node !== undefined) return runtime;
    const { outage, view } = connection.gateway;
    const leader = outage === undefined ? view?.leader : undefined;
    const reason = (outage ?? this.outage)?.text;
    return {
      status: () => ({ nodeId, role: 'client', leader, term: 0, appliedIndex: 0, reason }),
      isConnected: outage === undefined,
      hasPlace: !isFounder && !this.#isListed,
      isBehind: false,
      canStop: (done) => {
        if (runtime !== undefined) return runtime.canStop(done);
        // This process has no node, so a cluster that serves it does not need it.
        done(outage === undefined ? { ok: true } : { ok: false, failure: outage });
      },
      isDiskLow: false,
      writeMs: runtime?.writeMs ?? 0,
    };
  }

  /** This process is about to stop. Its node goes on serving, but tells the leader so, and does not accept a transfer of leadership. */
  drain(): void {
    this.#isDrained = true;
    this.node?.runtime.retire();
  }

  /**
   * Stops the node of this process, if it has one. Shortly after `leftMs`, `done` is called at the latest. Many clients are
   * sent away first, because a node that has left cannot serve them.
   */
  close(leftMs: number, done: () => void): void {
    const { clock, isFounder } = this.#deps;
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#follower.close();
    const node = this.#hosting?.node;
    if (node === undefined) return this.#leaveAndClose(leftMs, done);
    const until = clock.now() + leftMs;
    this.#watchForRivals(node);
    node.service.dismissCrowd(isFounder ? leftMs : leftMs / 2, () =>
      this.#leaveAndClose(Math.max(0, until - clock.now()), done),
    );
  }

  /**
   * A node that meets another cluster may belong to the one that must stop granting, so its clients cannot take their time. The
   * watch lasts until the node is stopped, because few clients stay connected while it leaves the cluster.
   */
  #watchForRivals(node: LocalNode): void {
    this.#timer = this.#deps.clock.after(pollMs, () => {
      if (node.runtime.otherClustersAt.length > 0) node.service.dismissCrowdNow();
      else this.#watchForRivals(node);
    });
  }

  /** A member that is not a founder may never come back under the same name, so it leaves the cluster first. */
  #leaveAndClose(leftMs: number, done: () => void): void {
    const { clock, connection, logger, isFounder, nodeId } = this.#deps;
    // Data that this process could not open may belong to another process with its name, whose node must stay.
    const mayBeMember = this.#hasHosted || (this.#isListed && this.#data === 'none');
    const mayBeCopy = this.#mayHaveCopy || this.#data === 'copy' || this.node?.runtime.mayBeCopy === true;
    if (isFounder || !mayBeMember || mayBeCopy || leftMs === 0) return this.#closeNode(leftMs, done);
    const until = clock.now() + leftMs;
    const leaving = { nodeId, gateway: connection.gateway, outage: () => connection.gateway.outage, clock, logger };
    const restMs = (): number => Math.max(0, until - clock.now());
    if (this.#hosting?.isStopping === false) this.#deps.beginLeave();
    leaveCluster(leaving, leftMs / 2, (hasLeft) => {
      // Another cluster confirms the departure too, because it has no such member. A recovery may need the data of the former one.
      const ownCluster = this.node?.status().clusterId;
      const areDataObsolete = hasLeft && ownCluster !== undefined && ownCluster === connection.gateway.clusterId;
      this.#closeNode(restMs(), () => this.#endLeave(areDataObsolete, restMs(), done));
    });
  }

  /** Without obsolete data, the next process need not find out that this member was removed. A disk that hangs delays no stop. */
  #endLeave(areDataObsolete: boolean, leftMs: number, done: () => void): void {
    let isDone = false;
    const end = (): void => {
      limit.cancel();
      if (!isDone) done();
      isDone = true;
    };
    const limit = this.#deps.clock.after(Math.max(leftMs, discardMsMin), end);
    this.#deps.endLeave(areDataObsolete, end);
  }

  #closeNode(leftMs: number, done: () => void): void {
    this.#timer?.cancel();
    const hosting = this.#hosting;
    if (hosting === undefined) return void this.#deps.clock.soon(done);
    if (hosting.node !== undefined) return hosting.node.stop(leftMs, done);
    let isDone = false;
    const end = (): void => {
      if (!isDone) done();
      isDone = true;
    };
    this.#deps.clock.after(leftMs, end);
    hosting.started = () => (hosting.node === undefined ? end() : hosting.node.stop(leftMs, end));
  }

  /** Whether the cluster has a member with the name of this process. */
  get #isListed(): boolean {
    return this.#follower.members.some(({ id }) => id === this.#deps.nodeId);
  }

  #readData(): void {
    this.#deps.readData((data, lacksOwnFiles) => this.#found(data, lacksOwnFiles));
  }

  /**
   * A cluster that serves this process does not depend on its files. The process then looks for them only while it cannot start a
   * blank node: it still waits, or other data are in the way.
   *
   * A process that has found no data looks too, because it may have started before its volume was mounted.
   */
  #lookForFiles(): void {
    const { isServed } = this.#follower;
    const isBlank = this.#data === 'none';
    const isIncomplete = this.#data === 'incomplete';
    const isNeeded = this.#files.areMissing
      ? this.#files.areAwaited || !isBlank || !isServed
      : isIncomplete || (isBlank && !isServed && !this.#isDamaged);
    if (!isNeeded || this.#data === undefined || !this.#files.beginLook()) return;
    this.#deps.readData((data, lacksOwnFiles) => {
      // The process has begun to change the directory, and reads it again afterwards.
      if (this.#hosting !== undefined || this.#data === undefined) return;
      // As at a start, only a new search can tell whether another cluster has taken the place of these data.
      if ((isBlank || isIncomplete) && data !== 'none' && data !== 'incomplete') this.#follower.searchAgain(false);
      this.#found(data, lacksOwnFiles);
    });
  }

  #found(data: FoundData, lacksOwnFiles = false): void {
    this.#data = data;
    if (data === 'incomplete') this.#report(incompleteData);
    else if (data === 'copy') this.#report(copiedData);
    else if (this.#failure === incompleteData) this.#failure = undefined;
    // What was found damaged lay in place of the files that have returned.
    if (this.#files.areMissing && !lacksOwnFiles) this.#isDamaged = false;
    this.#files.looked(lacksOwnFiles);
    this.#act();
  }

  #act(): void {
    if (this.#isClosed) return;
    this.#timer?.cancel();
    this.#timer = this.#deps.clock.after(pollMs, () => this.#act());
    this.#advise();
    const hosting = this.#hosting?.isStopping === false ? this.#hosting : undefined;
    if (hosting?.node !== undefined) this.#compare(hosting, hosting.node);
    if (hosting?.node?.runtime.isReady === true) return this.#serve(hosting.node);
    if (this.#deps.clock.now() - this.#servedAt < graceMsOf(this.#deps.connection)) return;
    const ownCluster = typeof this.#data === 'object' ? this.#data.clusterId : undefined;
    this.#follower.follow(ownCluster, (result) => this.#searched(result));
    if (this.#hosting === undefined) this.#considerHosting();
    else this.#considerGivingUp(this.#hosting);
  }

  /** With `founded`, or after its files have vanished, a process without data hosts no node until there is a leader, so no node says what it waits for. */
  #advise(): void {
    const { clock, logger, mayFound } = this.#deps;
    const { cluster, lastSearch } = this.#follower;
    const isAlone = this.#hosting === undefined && cluster === undefined && lastSearch?.foreign === undefined;
    const isStranded = (!mayFound || this.#files.haveVanished) && isAlone && this.#data === 'none';
    if (isStranded) this.#adviseAt ??= clock.now() + adviceMs.first;
    else this.#adviseAt = undefined;
    if (this.#adviseAt === undefined || clock.now() < this.#adviseAt) return;
    this.#adviseAt = clock.now() + adviceMs.again;
    const why = mayFound ? filesHaveVanished : foundingIsForbidden;
    logger.error({}, `this process has no data and finds no cluster with a leader, and ${why}`);
  }

  /** The node can serve, so this process uses it. */
  #serve(node: LocalNode): void {
    if (this.#isDrained) node.runtime.retire();
    const { refusalOfFounders } = node.runtime;
    if (refusalOfFounders !== undefined) this.#refused(refusalOfFounders);
    const { role, clusterId, members } = node.status();
    this.#deps.search.remember(members.map(({ address }) => address));
    if (clusterId !== undefined) this.#data = { clusterId };
    this.#isMissed = false;
    this.#mayHaveCopy = false;
    this.#failure = undefined;
    this.#failurePause.reset();
    this.#servedAt = this.#deps.clock.now();
    this.#deps.connection.host(node, role === 'learner' ? 'standby' : 'voter');
  }

  #compare(hosting: Hosting, node: LocalNode): void {
    this.#rivals.compare(node, node.runtime.isReady ? [] : (this.#follower.lastSearch?.related ?? []), (failure) => {
      if (this.#hosting === hosting && !this.#isClosed) this.#failed(hosting, failure);
    });
  }

  #searched({ foreign }: SearchResult): void {
    if (foreign?.isRelated === true) {
      this.#refused({ code: 'WRONG_CLUSTER', text: `${foreign.text}: give all processes the same founders` });
    }
    this.#act();
  }

  #considerHosting(): void {
    const { clock, random } = this.#deps;
    const { cluster, lastSearch, members } = this.#follower;
    this.#lookForFiles();
    if (this.#data === undefined || this.#data === 'incomplete' || this.#data === 'copy') return;
    if (clock.now() < this.#hostAt) return;
    if (this.#data !== 'none') return this.#considerReturning(this.#data);
    if (this.#files.areAwaited) return;
    // A blank directory is quarantined, too, if it is an old copy.
    if (this.#isDamaged) return this.#replaceBlankCopy();
    if (cluster === undefined) {
      // A foreign cluster may be the cluster of this fleet, with other options. Two clusters would be worse than none.
      const isAlone = lastSearch !== undefined && lastSearch.foreign === undefined;
      if (this.#founds && isAlone) this.#host({ kind: 'found' });
      return;
    }
    if (!this.#isMissed && (this.#isListed || this.#deps.isFounder)) {
      this.#isMissed = true;
      this.#askAt = clock.now();
    }
    if (members.length < this.#membersThen) {
      this.#membersThen = members.length;
      this.#askAt = Math.min(this.#askAt, clock.now() + jittered(random, firstAskMs, 0));
    }
    if (clock.now() >= this.#askAt) this.#ask(members.length, () => this.#hostBlank());
  }

  /** The leader has a place for this process. Its files may have returned while it asked. */
  #hostBlank(): void {
    if (this.#data === 'none') this.#host(this.#joining);
  }

  /** This process was a member. */
  #considerReturning(data: Exclude<OwnData, 'none'>): void {
    const { search } = this.#deps;
    const { cluster, lastSearch, isServed } = this.#follower;
    const { areMissing } = this.#files;
    // Other data may belong to another process with this name, whose node must stay a member.
    if (areMissing) this.#hasHosted = false;
    if (isServed && (data === 'unreadable' || data.clusterId === cluster?.clusterId)) {
      if (areMissing) return this.#replaceOtherData();
      return this.#isDamaged ? this.#replaceData() : this.#host(this.#joining);
    }
    if (this.#isDamaged || lastSearch === undefined) return;
    const successor = successorOfData(data, lastSearch.related, search.founders, this.#rivals.own);
    if (successor !== undefined) return this.#report({ code: 'WRONG_CLUSTER', text: replacedBy(successor) });
    if (areMissing) return this.#report(otherData);
    this.#host(this.#founds ? { kind: 'found' } : this.#joining);
  }

  /** Other data lie in place of the files of this process. They may be an earlier copy. */
  #replaceOtherData(): void {
    this.#report(otherData);
    this.#hostAt = this.#deps.clock.now() + this.#failurePause.next();
    this.#replaceData();
  }

  /**
   * If the cluster is lost, a new one needs all founders, so a blank copy is moved aside even if no cluster serves this process.
   * But the real data may have been put back since the last read, wholly or in part, and a recovery could need them.
   */
  #replaceBlankCopy(): void {
    const { clock, hasDataFiles, readData } = this.#deps;
    this.#data = undefined;
    readData((data, lacksOwnFiles) => {
      if (data !== 'none') {
        this.#isDamaged = false;
        return this.#found(data, lacksOwnFiles);
      }
      hasDataFiles((hasFiles) => {
        if (!this.#isClosed && (!hasFiles || this.#follower.isServed)) return this.#replaceData();
        this.#hostAt = clock.now() + this.#failurePause.next();
        this.#found(data, lacksOwnFiles);
      });
    });
  }

  /** Call it only if the data are blank, or the cluster goes on and can send this process all of them again. */
  #replaceData(): void {
    this.#data = undefined;
    this.#setAside(() => {
      this.#isDamaged = false;
      this.#readData();
    });
  }

  #setAside(done: () => void): void {
    this.#files.giveUp();
    this.#deps.setAside(done);
  }

  /** A node that is not admitted asks for a place again, and one that would found a cluster joins the one that exists. */
  #considerGivingUp(hosting: Hosting): void {
    const { clock, search } = this.#deps;
    if (hosting.node === undefined || hosting.isStopping) return;
    const { role, reason = '', clusterId } = hosting.node.status();
    if (role === 'quarantined') return this.#failed(hosting, { code: 'QUARANTINED', text: reason });
    if (hosting.hadData || clusterId !== undefined) return;
    const { otherClustersAt } = hosting.node.runtime;
    if (this.#follower.cluster === undefined && otherClustersAt.length > 0) search.remember(otherClustersAt);
    // The cluster that it wanted to join is lost. A founder must be free to found another one.
    if (hosting.how === 'join' && this.#follower.cluster === undefined) return this.#stop(hosting);
    if (this.#follower.cluster === undefined && this.#follower.lastSearch?.foreign === undefined) return;
    if (hosting.how === 'found') return this.#stop(hosting);
    if (clock.now() >= this.#askAt) this.#ask(0, () => undefined);
  }

  get #founds(): boolean {
    return this.#deps.isFounder && this.#deps.mayFound && !this.#files.haveVanished;
  }

  get #joining(): StartNode {
    const { members } = this.#follower;
    return { kind: 'join', members: Object.fromEntries(members.map(({ id, address }) => [id, address])) };
  }

  /** Asks the leader for a place. */
  #ask(members: number, admitted: () => void): void {
    const { clock, logger, random } = this.#deps;
    const [hosting, starts] = [this.#hosting, this.#starts];
    this.#place.ask((failure) => {
      // An answer can take seconds. If a node was started or stopped meanwhile, the question is obsolete.
      if (this.#isClosed || this.#hosting !== hosting || this.#starts !== starts) return;
      const isFull = failure !== undefined && !passing.has(failure.code);
      this.#askAt = clock.now() + (isFull ? jittered(random, 1.5 * askAgainMs, 1 / 3) : renewMs);
      // Its place must be filled in any case, also if the leader knows no such requests.
      if (failure === undefined || this.#isListed) return admitted();
      logger.debug({ reason: failure.text }, 'this process has no place for a node');
      if (!isFull) return;
      this.#membersThen = members;
      if (hosting !== undefined) this.#stop(hosting);
    });
  }

  #host(how: StartNode): void {
    invariant(this.#hosting === undefined, 'a process hosts one node at a time');
    const hadData = this.#data !== 'none';
    const hosting: Hosting = { how: how.kind, hadData, node: undefined, isStopping: false, started: () => undefined };
    this.#hosting = hosting;
    this.#starts += 1;
    const failed = (failure: Failure): void => {
      if (this.#hosting === hosting && !this.#isClosed) this.#failed(hosting, failure);
    };
    this.#deps.start(how, failed, (outcome) => {
      if (outcome.ok) hosting.node = outcome.node;
      this.#hasHosted = outcome.ok || (this.#hasHosted && outcome.failure.code !== 'DATA_DIR_IN_USE');
      hosting.started();
      if (outcome.ok && !this.#isClosed) this.#compare(hosting, outcome.node);
      if (outcome.ok || this.#isClosed) return;
      // A directory that is in use belongs to another process of this node, which has not ended yet.
      const { code, kind } = outcome.failure;
      if (code !== 'DATA_DIR_IN_USE' && kind !== 'directory-changed') this.#refused(outcome.failure);
      failed(outcome.failure);
    });
  }

  /** The process goes on as a client, and tries again later. */
  #failed(hosting: Hosting, failure: Failure): void {
    const { clock } = this.#deps;
    this.#report(failure);
    this.#hostAt = clock.now() + this.#failurePause.next();
    this.#servedAt = Number.NEGATIVE_INFINITY;
    this.#isDamaged = failure.code === 'QUARANTINED';
    this.#stop(hosting, (done) => (failure.code === 'REMOVED' ? this.#setAside(done) : done()));
  }

  /** Each reason is logged once. */
  #report(failure: Failure): void {
    if (failure.text === this.#failure?.text) return;
    this.#failure = failure;
    const context = { code: failure.code, reason: failure.text };
    // A former process that leaves in order deletes its data, even while this one waits for the directory.
    const level = failure.kind === 'directory-changed' ? 'info' : 'error';
    this.#deps.logger[level](context, 'this process runs no node at the moment, and continues as a client');
  }

  #stop(hosting: Hosting, next: (done: () => void) => void = (done) => done()): void {
    if (hosting.isStopping) return;
    hosting.isStopping = true;
    if (hosting.node?.runtime.mayBeCopy === true) this.#mayHaveCopy = true;
    // The files of a member are those to wait for from now on, even if it has never served.
    if (hosting.node?.status().clusterId !== undefined) this.#files.looked(false);
    const isInUse = this.#deps.connection.node !== undefined;
    const former = this.#follower.cluster;
    if (isInUse) this.#deps.connection.connect({ endpoints: former?.endpoints ?? [] });
    const end = (): void =>
      next(() => {
        if (this.#hosting !== hosting) return;
        this.#hosting = undefined;
        this.#data = undefined;
        this.#follower.searchAgain(isInUse);
        this.#readData();
      });
    if (hosting.node === undefined) end();
    else hosting.node.stop(1_000, end);
  }
}
