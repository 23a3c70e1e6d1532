import {
  type ConfigurationAt,
  incarnationOf,
  type Member,
  type MemberId,
  memberId,
  membersOf,
  nodeIdOf,
} from '../../raft/index.ts';
import type { Genesis, Identity } from '../../storage/index.ts';
import type { Started } from '../commands/index.ts';
import type { Hello, PeerAddress, Refused } from '../transport/index.ts';
import { Claims } from './claims.ts';
import { byNodeId, clusterIdOf, genesisOf, genesisRow, hashOfMembers, memberSetDigest } from './first-members.ts';
import { type JoinRequest, JoinRequests } from './join-requests.ts';
import { KnownPeerProcesses, type NodeProcess } from './known-processes.ts';
import { refusalOfLevels } from './level-support.ts';
import type { OwnProcess } from './own-process.ts';
import { PeerAddresses, type ProcessAddress } from './peer-addresses.ts';

export interface PeerRegistryDeps {
  configuration(): ConfigurationAt | undefined;
  /** The newest process of a node that the lock table has recorded. */
  runOf(nodeId: string): NodeProcess | undefined;
  /** Whether the newest configuration is committed. */
  isCommitted(): boolean;
  isQuarantined(): boolean;
  /** The feature level of the cluster. */
  level(): number;
  /**
   * Set for founders of a fleet: claims on this blank node end, other first members can lose their disks, and nothing is
   * founded before members of a cluster that exists had the time to connect.
   */
  readonly now?: (() => number) | undefined;
}

interface BootstrapPeer {
  readonly incarnation: string;
  readonly address: string;
  /** The set of members that it has announced; see `memberSetDigest`. Empty until it has met all first members. */
  readonly promise: string;
}

/**
 * Knows the identity of this node, decides which peers to accept, and forms a cluster from a set of blank nodes. Blank
 * nodes exchange their incarnations. When all have met and announced the same set, each of them computes the same first
 * configuration.
 */
export class PeerRegistry {
  #identity: Identity;
  readonly #own: OwnProcess;
  readonly #membersHash: string;
  readonly #deps: PeerRegistryDeps;
  /** What each first member has said of itself while this node was blank. */
  readonly #met = new Map<string, BootstrapPeer>();
  /**
   * The first members with their incarnations, as this node has announced them. Set when all have been met, and never
   * changed. A cluster is formed only if all of its members have announced the same set, so a node cannot take part in
   * forming two clusters.
   */
  #promise: readonly Member[] | undefined;
  readonly #claims: Claims;
  #mayFoundAlone = false;
  readonly #unverified = new Set<string>();
  readonly #addresses = new PeerAddresses();
  readonly #joinRequests = new JoinRequests();
  readonly #runs = new KnownPeerProcesses();

  constructor(identity: Identity, self: OwnProcess, deps: PeerRegistryDeps) {
    this.#identity = identity;
    this.#own = self;
    this.#membersHash = hashOfMembers(self.first, self);
    this.#deps = deps;
    this.#claims = new Claims(deps.now);
    this.#met.set(identity.nodeId, { incarnation: identity.incarnation, address: self.address, promise: '' });
    this.#promiseIfAllMet();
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
      membersHash: this.#membersHash,
      address: this.#own.address,
      // While it is blank, the set that it announces. Later the first configuration, for a first member that has not
      // joined yet.
      genesis: (this.isBlank ? (this.#promise ?? []) : genesisOf(configuration)).map(genesisRow),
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
    return undefined;
  }

  /** The cluster id and configuration with which this blank node can become a member; undefined if it cannot yet. */
  genesisFrom(hello: Hello | undefined, weDialled: boolean): Genesis | undefined {
    if (!this.isBlank) return undefined;
    if (hello?.clusterId !== undefined) return this.#joined(hello, weDialled);
    return this.#founded();
  }

  /** The peers that were accepted since the last call although this node could not tell whether they are members. */
  takeUnverified(): readonly string[] {
    const nodeIds = [...this.#unverified];
    this.#unverified.clear();
    return nodeIds;
  }

  /** Where members of a cluster that exists are, if they have connected to this blank node lately. */
  get claimedFrom(): readonly string[] {
    return this.isBlank ? this.#claims.nodeIds.flatMap((nodeId) => this.#addresses.ofNode(nodeId)) : [];
  }

  /** From now on this node may form a cluster alone, if it is the only first member. */
  allowFoundingAlone(): void {
    this.#mayFoundAlone = true;
  }

  /** The store has made this node a member. */
  formed(identity: Identity): void {
    this.#identity = identity;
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
  }

  /** The connection broke or could not be opened. */
  disconnected(nodeId: string): void {
    this.#addresses.disconnected(nodeId);
  }

  /** A peer reports the address of a member. Returns true if this node should try to connect there. */
  reported(process: ProcessAddress): boolean {
    return this.#known().some(({ id }) => id === process.member) && this.#addresses.reported(process);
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
    const hello = this.#addresses.connectionTo(member);
    if (hello === undefined) return undefined;
    return this.#runs.newerThan(hello, this.#deps.runOf(hello.nodeId)) === undefined ? hello : undefined;
  }

  /** Members whose address is certain and differs from that in the configuration. */
  moved(): readonly ProcessAddress[] {
    return this.#known().flatMap(({ id, address }) => {
      const process = this.provenProcess(id);
      return process === undefined || process.address === address ? [] : [process];
    });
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
    return [...nodeIds].flatMap((nodeId) => {
      const [address] = this.addressesOf(nodeId);
      if (nodeId === self || address === undefined) return [];
      return [{ nodeId, address, alternatives: () => this.addressesOf(nodeId) }];
    });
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
    ].filter((address) => address !== undefined);
    // An outdated address can be the present one of this node, which would then connect to itself.
    const isElsewhere = (address: string): boolean => address !== '' && (this.isBlank || address !== this.#own.address);
    return [...new Set(addresses)].filter(isElsewhere);
  }

  #known(): readonly Member[] {
    const at = this.#deps.configuration();
    return at === undefined ? [] : membersOf(at.configuration);
  }

  #refusal(hello: Hello, weDialled: boolean): Refused | undefined {
    const { nodeId } = this.#identity;
    if (this.#deps.isQuarantined())
      return { code: 'QUARANTINED', text: `node ${nodeId} is quarantined: its data is damaged; replace it` };
    if (hello.nodeId === nodeId) {
      return { code: 'WRONG_NODE', text: `both sides are called ${nodeId}: every node needs an id of its own` };
    }
    if (this.isBlank) return this.#refusalOfBlank(hello, weDialled);
    if (hello.clusterId !== undefined && hello.clusterId !== this.#identity.clusterId) {
      const ours = this.#identity.clusterId ?? '';
      return {
        code: 'WRONG_CLUSTER',
        text: `node ${nodeId} belongs to cluster ${ours}, ${hello.nodeId} to ${hello.clusterId}`,
      };
    }
    const refused = refusalOfLevels(hello, this.#deps.level());
    if (refused !== undefined) return refused;
    return hello.clusterId === undefined ? this.#refusalOfJoinRequest(hello) : this.#refusalOfMember(hello);
  }

  #refusalOfBlank(hello: Hello, weDialled: boolean): Refused | undefined {
    const { nodeId } = this.#identity;
    if (hello.clusterId !== undefined) {
      if (weDialled || this.#isIn(hello.genesis)) return undefined;
      this.#claims.add(hello.nodeId);
      // Remember where it is: if the cluster has left the addresses in the `members` option, this node can ask to join
      // only there.
      this.#addresses.introduced(hello);
      return {
        code: 'NOT_READY',
        text: `node ${this.#identity.nodeId} is blank and not a member of cluster ${hello.clusterId} yet`,
      };
    }
    if (this.#own.joins === true)
      return { code: 'NOT_READY', text: `node ${nodeId} is blank and waits to be admitted` };
    if (hello.membersHash !== this.#membersHash) {
      return {
        code: 'MEMBERS_DIFFER',
        text: `${hello.nodeId} and ${this.#identity.nodeId} were started with different members or founders, or only one of them with --sealed: give both the same`,
      };
    }
    const promised = this.#promise?.find((member) => nodeIdOf(member.id) === hello.nodeId);
    if (promised !== undefined && incarnationOf(promised.id) !== hello.incarnation) {
      const text = `another data directory of ${hello.nodeId} has been met before: is it running twice? If the former is gone, restart ${nodeId}`;
      if (this.#deps.now === undefined) return { code: 'MEMBERS_DIFFER', text };
      // Founders can lose their disks one after the other. As after a restart, this node announces another set.
      this.#promise = undefined;
    }
    const { incarnation, address, genesis } = hello;
    const promise = memberSetDigest(genesis.map(([id, of]) => memberId(id, of)));
    this.#met.set(hello.nodeId, { incarnation, address, promise });
    this.#promiseIfAllMet();
    // Blank nodes keep no connections, so that each new handshake carries the latest announcement, until both are
    // members.
    return { code: 'NOT_READY', text: `node ${nodeId} is blank and waits until all first members agree` };
  }

  #promiseIfAllMet(): void {
    if (this.#promise !== undefined || !this.isBlank || this.#own.joins === true) return;
    const members: Member[] = [];
    for (const [nodeId, address] of Object.entries(this.#own.first).sort(byNodeId)) {
      const met = this.#met.get(nodeId);
      if (met === undefined) return;
      members.push({ id: memberId(nodeId, met.incarnation), address: met.address === '' ? address : met.address });
    }
    this.#promise = members;
  }

  /**
   * Decides about a blank peer: a first member that has not joined yet, a new learner, or a node that is not a member.
   */
  #refusalOfJoinRequest(hello: Hello): Refused | undefined {
    const id = memberId(hello.nodeId, hello.incarnation);
    if (this.#known().some((member) => member.id === id)) return undefined;
    this.#joinRequests.add(hello);
    if (this.#known().some((member) => nodeIdOf(member.id) === hello.nodeId)) {
      return {
        code: 'OTHER_INCARNATION',
        text: `the data directory of ${hello.nodeId} was lost: run "holdfast replace ${hello.nodeId}" to let the new one in`,
      };
    }
    return { code: 'UNKNOWN_MEMBER', text: `${hello.nodeId} is not a member of this cluster` };
  }

  #refusalOfMember(hello: Hello): Refused | undefined {
    const newer = this.#runs.newerThan(hello, this.#deps.runOf(hello.nodeId));
    if (newer !== undefined) {
      const text = `${hello.nodeId} says run ${hello.run}, the cluster knows a process of run ${newer.run}: its data directory is an old copy or in use twice`;
      return { code: 'OLD_RUN', text };
    }
    const at = this.#deps.configuration();
    // Without a configuration (a new learner), or with an older one than the peer's, this node cannot judge. The same is
    // true for one that may still be lost. The Raft core still can.
    if (at === undefined || at.configuration.voters.length === 0) return undefined;
    const id = memberId(hello.nodeId, hello.incarnation);
    if (hello.configIndex > at.index || !this.#deps.isCommitted()) {
      this.#unverified.add(hello.nodeId);
      return undefined;
    }
    if (this.#known().some((member) => member.id === id)) return undefined;
    const isKnownName = this.#known().some((member) => nodeIdOf(member.id) === hello.nodeId);
    // A leader accepted the peer, but its change of the configuration was lost. The peer has no data yet, so it can
    // still join.
    if (hello.configIndex === 0 && hello.genesis.length === 0) this.#joinRequests.add(hello);
    return isKnownName
      ? {
          code: 'OTHER_INCARNATION',
          text: `${hello.nodeId} is a member under another incarnation: this one was replaced or never let in`,
        }
      : { code: 'UNKNOWN_MEMBER', text: `${hello.nodeId} is not, or no longer, a member of this cluster` };
  }

  #isIn(genesis: Hello['genesis']): boolean {
    const { nodeId, incarnation } = this.#identity;
    return genesis.some(([id, of]) => id === nodeId && of === incarnation);
  }

  /** A member has accepted this blank node, as a first member or as a learner. */
  #joined(hello: Hello, weDialled: boolean): Genesis | undefined {
    if (hello.clusterId === undefined) return undefined;
    if (this.#isIn(hello.genesis)) {
      const voters = hello.genesis.map(([id, incarnation, address]) => ({ id: memberId(id, incarnation), address }));
      return { clusterId: hello.clusterId, configuration: { voters, outgoing: [], learners: [] } };
    }
    if (!weDialled) return undefined;
    return { clusterId: hello.clusterId, configuration: { voters: [], outgoing: [], learners: [] } };
  }

  /**
   * All first members have announced the same set, so each of them computes this configuration and cluster id. Never if a
   * cluster that exists has contacted this node: it is a member there whose disk was lost.
   */
  #founded(): Genesis | undefined {
    const voters = this.#promise;
    if (voters === undefined || !this.#claims.allowFounding) return undefined;
    if (voters.length === 1 && !this.#mayFoundAlone) return undefined;
    const digest = memberSetDigest(voters.map((voter) => voter.id));
    const agree = voters.every(
      (voter) => voter.id === this.self || this.#met.get(nodeIdOf(voter.id))?.promise === digest,
    );
    if (!agree) return undefined;
    return { clusterId: clusterIdOf(voters), configuration: { voters, outgoing: [], learners: [] } };
  }
}
