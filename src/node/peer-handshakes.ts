import { type MemberId, nodeIdOf } from '../../raft/index.ts';
import type { Genesis } from '../../storage/index.ts';
import type { Logger } from '../platform/index.ts';
import type {
  Hello,
  Inquiry,
  Packet,
  PeerAnswer,
  PeerHandlers,
  PeerQuestion,
  Refused,
  Rejection,
} from '../transport/index.ts';
import { BlankWait } from './peers/blank-wait.ts';
import type { LostCluster } from './peers/lost-cluster.ts';
import { OneWayPeers } from './peers/one-way-peers.ts';
import { answerQuestion, type PeerAnswersDeps } from './peers/peer-answers.ts';
import type { PeerRegistry } from './peers/peer-registry.ts';
import { RefusalLog } from './peers/refusal-log.ts';
import type { Replica } from './replica.ts';

interface AdmissionDeps extends Pick<PeerAnswersDeps, 'ask' | 'confirmDirectory'> {
  readonly members: PeerRegistry;
  readonly logger: Logger;
  readonly replica: () => Replica | undefined;
  readonly inquiry: () => Inquiry | undefined;
  /** Set once this node admits nobody any more. */
  readonly withdrawal: () => Refused | undefined;
  /** There is a new peer, or a peer has a new address. */
  readonly moved: () => void;
  /** A peer knows a later run of this data directory, so this one is an old copy. */
  readonly outlived: (text: string) => void;
  /** A peer belongs to another cluster, or a node with data has the id of this one. */
  readonly metRival: (text: string) => void;
  readonly now: () => number;
  /** How long a peer must refuse this node before that counts as a removal, in milliseconds. */
  readonly graceMs: number;
  readonly electionTimeoutMs: number;
  /** Undefined if this node waits for its cluster for ever. */
  readonly lostCluster?: Pick<LostCluster, 'met' | 'isElsewhere'> | undefined;
  /** This node was removed. */
  readonly removed: (text: string) => void;
  /** This blank node has learned enough to become a member. */
  readonly form: (genesis: Genesis) => void;
}

/** Handles handshakes: decides which peers to accept, and notices when this node is accepted or refused. */
export class PeerHandshakes implements PeerHandlers {
  readonly #deps: AdmissionDeps;
  readonly #refusals: RefusalLog;
  readonly #blankWait: BlankWait;
  readonly #oneWayPeers: OneWayPeers;
  /** Since when a peer says that it does not know this node. */
  readonly #unknownSince = new Map<string, number>();
  /** When a peer said that last. One that was wrong may have ended before it could learn better. */
  #unknownAt = Number.NEGATIVE_INFINITY;

  constructor(deps: AdmissionDeps) {
    this.#deps = deps;
    this.#refusals = new RefusalLog(deps.logger);
    this.#blankWait = new BlankWait(deps);
    this.#oneWayPeers = new OneWayPeers({ ...deps, configuration: () => deps.replica()?.configuration.configuration });
  }

  /** What this node waits for while it is blank, and what to do about it. */
  get blankReason(): string {
    return this.#blankWait.reason;
  }

  /** Whether a peer has just said that this node is no longer a member. It may be too early to stop; see `#isRemoved`. */
  get isRefusedAsRemoved(): boolean {
    return this.#unknownSince.size > 0 && this.#deps.now() - this.#unknownAt < this.#deps.graceMs;
  }

  hello(): Hello {
    return this.#deps.members.hello();
  }

  inquiry(): Inquiry | undefined {
    return this.#deps.inquiry();
  }

  answer(question: PeerQuestion, done: (answer: PeerAnswer | Refused) => void): void {
    const { members, ask, confirmDirectory, replica, withdrawal } = this.#deps;
    const refused = withdrawal();
    if (refused !== undefined) return done(refused);
    const isLeader = (): boolean => replica()?.status.leads === true;
    answerQuestion(question, { members, ask, isLeader, confirmDirectory }, done);
  }

  judge(hello: Hello, weDialled: boolean): Refused | undefined {
    const { members, moved, lostCluster, withdrawal, metRival } = this.#deps;
    const withdrawn = withdrawal();
    if (withdrawn !== undefined) return withdrawn;
    const isNamesake = hello.nodeId === members.identity.nodeId && hello.boot !== members.boot;
    if (isNamesake && hello.clusterId !== undefined) metRival(`the node at ${hello.address} has the same id`);
    lostCluster?.met(hello);
    const [before] = members.addressesOf(hello.nodeId);
    const wasPeer = members.isPeer(hello.nodeId);
    const refused = members.judge(hello, weDialled);
    // A blank node stops dialling a member whose claim has ended. With its next claim it is a new peer, at a known address.
    const isNewPeer = !wasPeer && members.isPeer(hello.nodeId);
    if (isNewPeer || members.addressesOf(hello.nodeId)[0] !== before) moved();
    // A refused hello cannot let this node join a cluster, but it may complete what a set of blank nodes needs to form
    // one.
    this.#consider(refused === undefined ? hello : undefined, weDialled);
    const status = this.#deps.replica()?.status;
    const isFromLeader = refused !== undefined && hello.clusterId !== undefined && status?.leads === true;
    return isFromLeader ? { ...refused, leaderTerm: status.term } : refused;
  }

  receive(from: MemberId, packet: Packet): void {
    if (!this.#oneWayPeers.ignores(from, packet)) this.#deps.replica()?.receive(from, packet);
  }

  linkUp(member: MemberId, hello: Hello): void {
    const peer = nodeIdOf(member);
    this.#unknownSince.delete(peer);
    this.#deps.members.connected(hello);
    this.#refusals.connected(peer);
    this.#oneWayPeers.connected(member);
    this.#deps.logger.debug({ peer }, 'a link to a peer is up');
    this.#deps.replica()?.reached(member);
  }

  linkDown(nodeId: string, member: MemberId | undefined, wasRefused: boolean): void {
    this.#deps.members.disconnected(nodeId);
    this.#blankWait.attemptFailed(nodeId, undefined);
    const replica = this.#deps.replica();
    if (replica === undefined) return;
    // Without a handshake the incarnation of the peer is unknown, so it is taken from the configuration.
    const peer =
      member ?? replica.configuration.configuration.voters.find((voter) => nodeIdOf(voter.id) === nodeId)?.id;
    if (peer !== undefined) replica.unreachable(peer, wasRefused);
  }

  refused(nodeId: string, rejection: Rejection): void {
    const { code, text, by, leader } = rejection;
    if (by === 'peer' && leader !== undefined && this.#deps.members.referredTo(leader)) this.#deps.moved();
    this.#blankWait.attemptFailed(nodeId, rejection);
    if (code === 'UNAUTHENTICATED') this.#deps.members.distrusted(nodeId);
    if (code === 'UNKNOWN_MEMBER' && by === 'peer' && this.#isRemoved(nodeId, rejection))
      return this.#deps.removed(text);
    // In a fleet, no administrator has replaced this disk, so none knows that its node must start anew.
    const isReplaced = code === 'OTHER_INCARNATION' && this.#deps.lostCluster !== undefined;
    if (isReplaced && by === 'peer' && this.#isRemoved(nodeId, rejection)) return this.#deps.removed(text);
    if (code === 'WRONG_CLUSTER') {
      this.#deps.lostCluster?.isElsewhere(nodeId);
      this.#deps.metRival(text);
    }
    // If this node refused the peer as an old copy, that says nothing about this node's own data.
    if (code === 'OLD_RUN' && by === 'peer') return this.#deps.outlived(`node ${nodeId} refuses it: ${text}`);
    // In a fleet, the leader admits a blank node by itself. `BlankWait` warns if that takes long.
    const { isBlank, own } = this.#deps.members;
    const isJoining =
      isBlank && own.founders !== undefined && (code === 'UNKNOWN_MEMBER' || code === 'OTHER_INCARNATION');
    this.#refusals.refused(nodeId, isJoining ? { ...rejection, isExpected: true } : rejection);
  }

  /**
   * Whether a peer that does not know this member is right. It is wrong if it does not know yet that this node was
   * admitted, or if it has a removal that will be lost with a change of leader. Both pass soon.
   */
  #isRemoved(peer: string, rejection: Rejection): boolean {
    if (!this.#believes(rejection)) {
      this.#unknownSince.delete(peer);
      return false;
    }
    const now = this.#deps.now();
    const since = this.#unknownSince.get(peer) ?? now;
    this.#unknownSince.set(peer, since);
    this.#unknownAt = now;
    return now - since >= this.#deps.graceMs;
  }

  /**
   * Whether a refusal counts. A node that has not seen its admission is refused by every peer that lags, for any length of
   * time. So it believes only a leader, and none of a term before its own: it has its term from a node that knew of the
   * admission, so such a leader has every admission that can still be committed. Outside a fleet it believes nobody,
   * because an administrator can repeat the admission.
   */
  #believes({ leaderTerm }: Rejection): boolean {
    const replica = this.#deps.replica();
    if (replica === undefined) return false;
    if (replica.wasMember) return true;
    if (this.#deps.lostCluster === undefined || leaderTerm === undefined) return false;
    const { term } = replica.status;
    return term > 0 && leaderTerm >= term;
  }

  /** Forms the cluster if this node is its only first member, or all others have agreed. */
  considerFounding(): void {
    this.#consider(undefined, false);
  }

  #consider(hello: Hello | undefined, weDialled: boolean): void {
    const genesis = this.#deps.members.genesisFrom(hello, weDialled);
    if (genesis !== undefined) this.#deps.form(genesis);
  }
}
