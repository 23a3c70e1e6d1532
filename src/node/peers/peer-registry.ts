import {
  type Configuration,
  type ConfigurationAt,
  type LogIndex,
  type Member,
  type MemberId,
  memberId,
  membersOf,
  nodeIdOf,
} from '../../../raft/index.ts';
import type { Genesis, Identity } from '../../../storage/index.ts';
import type { Started } from '../../commands/index.ts';
import { servedLevel } from '../../commands/index.ts';
import { admissionNeedsLeader, type NodeSummary, tooOld } from '../../gateway/index.ts';
import type { Hello, NamedLeader, PeerAddress, Refused } from '../../transport/index.ts';
import { levelsOf, refusalOfLevels } from '../levels/level-support.ts';
import { Memo, type MemoCheck } from '../memo.ts';
import { Claims } from './claims.ts';
import { clusterIdOf, genesisOf, genesisRow } from './first-members.ts';
import type { OwnProcess } from './founding-agreement.ts';
import { FoundingAgreement } from './founding-agreement.ts';
import { type JoinRequest, JoinRequests } from './join-requests.ts';
import { KnownPeerProcesses, type RecordedNode } from './known-processes.ts';
import { NamedLeaders } from './named-leaders.ts';
import { PeerAddresses, type ProcessAddress } from './peer-addresses.ts';

export interface PeerRegistryDeps {
  configuration(): ConfigurationAt | undefined;
  /** The newest process of a node that the lock table has recorded. Call `processesChanged` when that changes. */
  runOf(nodeId: string): RecordedNode | undefined;
  commitIndex(): LogIndex;
  /** Undefined if this node knows no leader. */
  leader(): MemberId | undefined;
  isQuarantined(): boolean;
  /** Whether this blank node has listened long enough for an earlier cluster. `isAlone`: it is the only first member. Default: true. */
  mayFound?(isAlone: boolean): boolean;
  /** The feature level of the cluster. */
  level(): number;
  /** See `RuntimeOptions`. */
  readonly servedLevel?: number | undefined;
  /**
   * Set for founders of a fleet: claims on this blank node end, and nothing is founded before members of a cluster that
   * exists had the time to connect.
   */
  readonly now?: (() => number) | undefined;
  readonly checkMemo?: MemoCheck | undefined;
}

/** Where the members of a configuration are. */
interface MemberAddresses {
  readonly all: NodeSummary['members'];
  readonly moved: readonly ProcessAddress[];
}

/** Knows the identity of this node, decides which peers to accept, and tells a blank node when it can be a member. */
export class PeerRegistry {
  #identity: Identity;
  readonly #own: OwnProcess;
  readonly #deps: PeerRegistryDeps;
  readonly #agreement: FoundingAgreement;
  readonly #claims: Claims;
  /** Peers that may not be members, with the index of their newest configuration. */
  readonly #unverified = new Map<MemberId, LogIndex>();
  readonly #leaders = new NamedLeaders();
  readonly #addresses = new PeerAddresses();
  /** The peers whose latest attempt to connect has failed because of credentials. */
  readonly #distrusted = new Set<string>();
  readonly #joinRequests = new JoinRequests();
  readonly #runs: KnownPeerProcesses;
  readonly #introductions: Memo<ReadonlyMap<MemberId, Hello>>;
  readonly #memberAddresses: Memo<MemberAddresses, Configuration | undefined>;

  constructor(identity: Identity, self: OwnProcess, deps: PeerRegistryDeps) {
    this.#identity = identity;
    this.#own = self;
    this.#deps = deps;
    this.#claims = new Claims(deps.now);
    this.#agreement = new FoundingAgreement(identity, self);
    this.#runs = new KnownPeerProcesses((nodeId) => deps.runOf(nodeId));
    this.#introductions = new Memo('introductions', () => this.#findIntroductions(), deps.checkMemo);
    this.#memberAddresses = new Memo('addresses', () => this.#findMemberAddresses(), deps.checkMemo);
  }

  get identity(): Identity {
    return this.#identity;
  }

  get self(): MemberId {
    return memberId(this.#identity.nodeId, this.#identity.incarnation);
  }

  get boot(): string {
    return this.#own.boot;
  }

  get own(): OwnProcess {
    return this.#own;
  }

  get isBlank(): boolean {
    return this.#identity.clusterId === undefined;
  }

  hello(): Hello {
    const configuration = this.#deps.configuration();
    return {
      clusterId: this.#identity.clusterId,
      nodeId: this.#identity.nodeId,
      incarnation: this.#identity.incarnation,
      run: this.#identity.run,
      boot: this.#own.boot,
      configIndex: configuration?.index ?? 0,
      membersHash: this.#agreement.membersHash,
      address: this.#own.address,
      // While it is blank, the set that it announces. Later the first configuration, for a first member that has not
      // joined yet.
      genesis: (this.isBlank ? this.#announced : genesisOf(configuration)).map(genesisRow),
      levels: this.#own.levels,
    };
  }

  /**
   * Decides whether to accept a peer. `weDialled`: the hello answers one of this node, so the peer has accepted this
   * node.
   */
  judge(hello: Hello, weDialled: boolean): Refused | undefined {
    const refusal = this.#refusal(hello, weDialled);
    if (refusal !== undefined) return refusal;
    this.#addresses.introduced(hello);
    this.#runs.met(hello);
    this.processesChanged();
    return undefined;
  }

  /** Undefined unless this node and the peer are members of different clusters. */
  refusalOfCluster(hello: Hello): Refused | undefined {
    const { nodeId, clusterId } = this.#identity;
    if (clusterId === undefined || hello.clusterId === undefined || hello.clusterId === clusterId) return undefined;
    const text = `node ${nodeId} belongs to cluster ${clusterId}, ${hello.nodeId} to ${hello.clusterId}`;
    return { code: 'WRONG_CLUSTER', text };
  }

  /** The cluster id and configuration with which this blank node can become a member; undefined if it cannot yet. */
  genesisFrom(hello: Hello | undefined, weDialled: boolean): Genesis | undefined {
    if (!this.isBlank) return undefined;
    if (hello?.clusterId === undefined) return this.#founded();
    // A member that has dialled has not judged this node yet, and may know that its data directory is a copy.
    return weDialled ? this.#joined(hello.clusterId, hello.genesis) : undefined;
  }

  get hasUnverified(): boolean {
    return this.#unverified.size > 0;
  }

  /**
   * The peers that were accepted before this node could tell whether they are members, and of which it can tell that now.
   * Each is returned once.
   */
  takeUnverified(): readonly MemberId[] {
    const due = [...this.#unverified].flatMap(([member, index]) => (this.#canJudge(index) ? [member] : []));
    for (const member of due) this.#unverified.delete(member);
    return due;
  }

  /** Where members of a cluster that exists are, if they have connected to this blank node lately. */
  get claimedFrom(): readonly string[] {
    return this.isBlank ? this.#claims.nodeIds.flatMap((nodeId) => this.#addresses.ofNode(nodeId)) : [];
  }

  /** The stored log has these starts, which the lock table shows only once there is a leader. */
  logged(starts: readonly Started[]): void {
    for (const started of starts) this.#runs.logged(started);
    this.processesChanged();
  }

  /** Drops what is derived from the known processes of nodes and the connections to them. The next read computes it again. */
  processesChanged(): void {
    this.#introductions.clear();
    this.#memberAddresses.clear();
  }

  /** The store has made this node a member. */
  formed(identity: Identity): void {
    this.#identity = identity;
    this.processesChanged();
  }

  /**
   * Whether this is a newer process with the same incarnation. Then one of the two runs on a copy of the data
   * directory.
   */
  isDouble({ incarnation, run, boot }: Pick<Started, 'incarnation' | 'run' | 'boot'>): boolean {
    return incarnation === this.identity.incarnation && boot !== this.#own.boot && run >= this.identity.run;
  }

  /** The connection that this node has opened to this process is ready. */
  connected(hello: Hello): void {
    this.#addresses.connected(hello);
    this.#distrusted.delete(hello.nodeId);
    this.processesChanged();
  }

  /** The connection broke or could not be opened. */
  disconnected(nodeId: string): void {
    this.#addresses.disconnected(nodeId);
    this.#distrusted.delete(nodeId);
    this.processesChanged();
  }

  /** One side of a handshake with this peer has not accepted the credentials of the other. */
  distrusted(nodeId: string): void {
    this.#distrusted.add(nodeId);
  }

  isDistrusted(nodeId: string): boolean {
    return this.#distrusted.has(nodeId);
  }

  /** A peer reports the address of a member. Returns true if this node should try to connect there. */
  reported(process: ProcessAddress): boolean {
    const isNew = this.#isMember(process.member) && this.#addresses.reported(process);
    if (isNew) this.processesChanged();
    return isNew;
  }

  /** A member has named the leader to this node. Returns true if this node should try to connect there. */
  referredTo(leader: NamedLeader): boolean {
    return this.#leaders.add(leader);
  }

  /**
   * The current process and address of a member, if that is certain: this node has an open connection to it, and knows
   * of no newer process.
   */
  provenProcess(member: MemberId): ProcessAddress | undefined {
    if (member === this.self) return { member, run: this.#identity.run, address: this.#own.address };
    const hello = this.introductionOf(member);
    return hello === undefined || hello.address === '' ? undefined : { member, run: hello.run, address: hello.address };
  }

  /** How a member introduced itself on a connection that is open now. Undefined if a newer process of it is known. */
  introductionOf(member: MemberId): Hello | undefined {
    return this.#introductions.get().get(member);
  }

  #findIntroductions(): ReadonlyMap<MemberId, Hello> {
    return new Map(this.#addresses.connections.filter(([, hello]) => this.#runs.proofOfCopy(hello) === undefined));
  }

  /** Members whose address is certain and differs from that in the configuration. */
  moved(): readonly ProcessAddress[] {
    return this.#memberAddresses.get(this.#deps.configuration()?.configuration).moved;
  }

  /** All members by node id, each with its certain address, or else that in the configuration. */
  get addresses(): NodeSummary['members'] {
    return this.#memberAddresses.get(this.#deps.configuration()?.configuration).all;
  }

  #findMemberAddresses(): MemberAddresses {
    const found = this.#known().map(({ id, address }) => ({ id, address, process: this.provenProcess(id) }));
    return {
      all: found.map(({ id, address, process }) => ({ id: nodeIdOf(id), address: process?.address ?? address })),
      moved: found.flatMap(({ address, process }) =>
        process === undefined || process.address === address ? [] : [process],
      ),
    };
  }

  /** The last blank node with this id that tried to connect. */
  joinRequestOf(nodeId: string): JoinRequest | undefined {
    return this.#joinRequests.of(nodeId);
  }

  /** The nodes to connect to. */
  peers(): readonly PeerAddress[] {
    const { nodeId: self } = this.#identity;
    const known = new Set(this.#known().map(({ id }) => nodeIdOf(id)));
    known.delete(self);
    // A new learner has no configuration yet, so it keeps connecting to the first members.
    const nodeIds =
      this.isBlank || known.size === 0 ? new Set([...Object.keys(this.#own.first), ...this.#claims.nodeIds]) : known;
    if (!this.#isMember(this.self)) for (const nodeId of this.#leaders.nodeIds) nodeIds.add(nodeId);
    return [...nodeIds].flatMap((nodeId) => {
      const [address] = this.addressesOf(nodeId);
      if (nodeId === self || address === undefined) return [];
      return [{ nodeId, address, alternatives: () => this.addressesOf(nodeId) }];
    });
  }

  isPeer(nodeId: string): boolean {
    return this.peers().some((peer) => peer.nodeId === nodeId);
  }

  /**
   * The possible addresses of a node, the most likely first: where it was last met, that of the configuration, and that
   * of the `members` option. Any of them can be outdated. The handshake shows which node answers.
   */
  addressesOf(nodeId: string): readonly string[] {
    const lives = this.#known().filter(({ id }) => nodeIdOf(id) === nodeId);
    // A replacement follows the incarnation that it replaces. The newest incarnation is tried first.
    lives.reverse();
    const addresses = [
      ...lives.map(({ id }) => this.#addresses.of(id)),
      ...lives.map(({ address }) => address),
      this.#own.first[nodeId],
      ...this.#addresses.ofNode(nodeId),
      this.#leaders.addressOf(nodeId),
    ].filter((address) => address !== undefined);
    // An outdated address can be the present one of this node, which would then connect to itself.
    const isElsewhere = (address: string): boolean => address !== '' && (this.isBlank || address !== this.#own.address);
    return [...new Set(addresses)].filter(isElsewhere);
  }

  /** The other first members would found the cluster as soon as they have this, and be a majority without this node. */
  get #announced(): readonly Member[] {
    const { announced } = this.#agreement;
    return announced.length === 1 || this.#deps.mayFound?.(false) !== false ? announced : [];
  }

  #known(): readonly Member[] {
    const at = this.#deps.configuration();
    return at === undefined ? [] : membersOf(at.configuration);
  }

  #refusal(hello: Hello, weDialled: boolean): Refused | undefined {
    const { nodeId } = this.#identity;
    if (this.#deps.isQuarantined()) {
      const remedy = this.#own.founders === undefined ? 'replace it' : 'it joins again by itself';
      return { code: 'QUARANTINED', text: `node ${nodeId} is quarantined: its data is damaged; ${remedy}` };
    }
    if (hello.nodeId === nodeId && hello.boot === this.#own.boot) {
      const remedy = 'correct that address, or wait until DNS has the new one';
      return {
        code: 'WRONG_NODE',
        text: `node ${nodeId} has reached itself at the address of another node: ${remedy}`,
      };
    }
    if (hello.nodeId === nodeId) {
      return { code: 'WRONG_NODE', text: `both sides are called ${nodeId}: every node needs an id of its own` };
    }
    // Also while this node is blank, so that it founds and joins no cluster with such a peer.
    if (levelsOf(hello).max < (this.#deps.servedLevel ?? servedLevel)) {
      return { code: 'PROTOCOL', text: tooOld(`node ${hello.nodeId}`) };
    }
    if (this.isBlank) return this.#refusalOfBlank(hello, weDialled);
    const refused = this.refusalOfCluster(hello) ?? refusalOfLevels(hello, this.#deps.level());
    if (refused !== undefined) return refused;
    const proof = this.#runs.proofOfCopy(hello);
    if (proof !== undefined) {
      return { code: 'OLD_RUN', text: `${proof}: its data directory is an old copy or in use twice` };
    }
    return hello.clusterId === undefined ? this.#refusalOfBlankPeer(hello) : this.#refusalOfMember(hello);
  }

  #refusalOfBlank(hello: Hello, weDialled: boolean): Refused | undefined {
    if (hello.clusterId === undefined) return this.#agreement.meet(hello);
    if (weDialled || this.#isIn(hello.genesis)) return undefined;
    this.#claims.add(hello.nodeId);
    // Remember where it is: if the cluster has left the addresses in the `members` option, this node can ask to join
    // only there.
    this.#addresses.introduced(hello);
    this.processesChanged();
    return {
      code: 'NOT_READY',
      text: `node ${this.#identity.nodeId} is blank and not a member of cluster ${hello.clusterId} yet`,
    };
  }

  /**
   * Decides about a blank peer: a first member that has not joined yet, a new learner, or a node that is not a member.
   */
  #refusalOfBlankPeer(hello: Hello): Refused | undefined {
    const { nodeId } = hello;
    if (this.#isMember(memberId(nodeId, hello.incarnation))) return undefined;
    const hasLostDisk = this.#isMemberName(nodeId);
    const code = hasLostDisk ? 'OTHER_INCARNATION' : 'UNKNOWN_MEMBER';
    const isExpected = this.#own.founders !== undefined;
    const command = `holdfast ${hasLostDisk ? 'replace' : 'members add'} ${nodeId}`;
    const byHand = this.#deps.leader() === undefined ? admissionNeedsLeader : `run "${command}" to let the new one in`;
    const remedy = isExpected ? 'the leader lets the new one in' : byHand;
    const found = hasLostDisk
      ? `${nodeId} runs without its data (check its path and volume first)`
      : `${nodeId} is not a member of this cluster`;
    return this.#askToJoin(hello, { code, text: `${found}: ${remedy}`, isExpected });
  }

  #refusalOfMember(hello: Hello): Refused | undefined {
    const { nodeId, configIndex } = hello;
    const member = memberId(nodeId, hello.incarnation);
    // Where this node cannot judge, as a new learner without a configuration, its Raft core still can.
    if (this.#known().length === 0) return undefined;
    if (!this.#canJudge(configIndex)) {
      this.#unverified.set(member, configIndex);
      return undefined;
    }
    if (this.#isMember(member)) return undefined;
    const refused: Refused = this.#isMemberName(nodeId)
      ? {
          code: 'OTHER_INCARNATION',
          text: `${nodeId} is a member under another incarnation: this one was replaced or never let in`,
        }
      : { code: 'UNKNOWN_MEMBER', text: `${nodeId} is not a member of this cluster, or was removed` };
    // A leader accepted the peer, but that was lost or undone before the peer had caught up. It can still join.
    const isFirstMember = hello.genesis.some(([id, of]) => memberId(id, of) === member);
    const isNewcomer = !isFirstMember && (configIndex === 0 || !this.#runs.hasStarted(hello));
    return isNewcomer ? this.#askToJoin(hello, refused) : refused;
  }

  /**
   * Whether this node can tell that a peer is not a member, given the index of the peer's newest configuration. That needs a
   * committed configuration, and the committed log up to that index: the peer's entry there is then old, or was lost.
   */
  #canJudge(configIndex: LogIndex): boolean {
    return Math.max(configIndex, this.#deps.configuration()?.index ?? 0) <= this.#deps.commitIndex();
  }

  /** Notes the request of a refused node, and names the leader, because only that can admit it. */
  #askToJoin(hello: Hello, refused: Refused): Refused {
    this.#joinRequests.add(hello);
    const leader = this.#deps.leader();
    if (leader === undefined || leader === this.self) return refused;
    const nodeId = nodeIdOf(leader);
    const [address] = this.addressesOf(nodeId);
    return address === undefined ? refused : { ...refused, leader: { nodeId, address } };
  }

  #isMember(member: MemberId): boolean {
    return this.#known().some(({ id }) => id === member);
  }

  #isMemberName(nodeId: string): boolean {
    return this.#known().some(({ id }) => nodeIdOf(id) === nodeId);
  }

  #isIn(genesis: Hello['genesis']): boolean {
    const { nodeId, incarnation } = this.#identity;
    return genesis.some(([id, of]) => id === nodeId && of === incarnation);
  }

  /** A member has accepted this blank node, as a first member or as a learner. */
  #joined(clusterId: string, genesis: Hello['genesis']): Genesis {
    const first = this.#isIn(genesis) ? genesis : [];
    const voters = first.map(([id, incarnation, address]) => ({ id: memberId(id, incarnation), address }));
    return { clusterId, configuration: { voters, outgoing: [], learners: [] } };
  }

  /**
   * All first members have announced the same set, so each of them computes this configuration and cluster id. Never if a
   * cluster that exists has contacted this node: it is a member there whose disk was lost.
   */
  #founded(): Genesis | undefined {
    const voters = this.#agreement.agreed;
    if (voters === undefined || !this.#claims.allowFounding) return undefined;
    if (this.#deps.mayFound?.(voters.length === 1) === false) return undefined;
    return { clusterId: clusterIdOf(voters), configuration: { voters, outgoing: [], learners: [] } };
  }
}
