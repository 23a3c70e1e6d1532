import { incarnationOf, type Member, memberId, nodeIdOf } from '../../../raft/index.ts';
import type { Identity } from '../../../storage/index.ts';
import type { Founders, LevelRange } from '../../commands/index.ts';
import { waitsForAgreement } from '../../gateway/index.ts';
import type { Hello, Refused } from '../../transport/index.ts';
import type { FirstMembers } from './first-members.ts';
import { byNodeId, hashOfMembers, memberSetDigest } from './first-members.ts';

/** What this process tells others of itself, besides the identity of its data directory. */
export interface OwnProcess {
  readonly boot: string;
  readonly address: string;
  readonly first: FirstMembers;
  /** This node is not a first member, and never forms a cluster: it waits until one admits it. */
  readonly joins?: boolean | undefined;
  /** The first members seal their cluster. They must agree on that. */
  readonly isSealed?: boolean | undefined;
  /** See `RuntimeOptions`. */
  readonly founders?: Founders | undefined;
  readonly levels?: LevelRange | undefined;
}

interface BootstrapPeer {
  readonly incarnation: string;
  readonly address: string;
  /** The set of members that it has announced; see `memberSetDigest`. Empty until it has met all first members. */
  readonly promise: string;
}

/**
 * Lets blank nodes agree on their first configuration. They exchange their incarnations. When all have met and announced
 * the same set, each of them computes the same configuration.
 */
export class FoundingAgreement {
  readonly membersHash: string;
  readonly #nodeId: string;
  readonly #own: OwnProcess;
  /** What each first member has said of itself. */
  readonly #met = new Map<string, BootstrapPeer>();
  /**
   * The first members with their incarnations, as this node has announced them. Set when all have been met, and never
   * changed. A cluster is formed only if all of its members have announced the same set, so a node cannot take part in
   * forming two clusters.
   */
  #promise: readonly Member[] | undefined;

  constructor({ nodeId, incarnation }: Identity, own: OwnProcess) {
    this.membersHash = hashOfMembers(own.first, own);
    this.#nodeId = nodeId;
    this.#own = own;
    this.#met.set(nodeId, { incarnation, address: own.address, promise: '' });
    this.#promiseIfAllMet();
  }

  /** Empty until all first members have been met. */
  get announced(): readonly Member[] {
    return this.#promise ?? [];
  }

  /** The first members, once all of them have announced the same set. */
  get agreed(): readonly Member[] | undefined {
    const voters = this.#promise;
    if (voters === undefined) return undefined;
    const digest = memberSetDigest(voters.map((voter) => voter.id));
    const agrees = (nodeId: string): boolean => nodeId === this.#nodeId || this.#met.get(nodeId)?.promise === digest;
    return voters.every((voter) => agrees(nodeIdOf(voter.id))) ? voters : undefined;
  }

  /**
   * Notes the introduction of a blank peer. It is always refused: blank nodes keep no connections, so that each new
   * handshake carries the latest announcement.
   */
  meet(hello: Hello): Refused {
    const nodeId = this.#nodeId;
    if (this.#own.joins === true) {
      const why = this.#own.founders === undefined ? 'was started with --join, so it will not' : 'may not';
      return { code: 'NOT_READY', text: `node ${nodeId} is blank and ${why} start a new cluster` };
    }
    if (hello.membersHash !== this.membersHash) {
      return {
        code: 'MEMBERS_DIFFER',
        text: `${hello.nodeId} and ${nodeId} were started with different members or founders, or only one of them with --sealed: give both the same`,
      };
    }
    const promised = this.#promise?.find((member) => nodeIdOf(member.id) === hello.nodeId);
    if (promised !== undefined && incarnationOf(promised.id) !== hello.incarnation) {
      const text = `${hello.nodeId} was seen before with another data directory: is it running twice? If the earlier one is gone, restart ${nodeId}`;
      if (this.#own.founders === undefined) return { code: 'MEMBERS_DIFFER', text };
      // Founders can lose their disks one after the other. As after a restart, this node announces another set.
      this.#promise = undefined;
    }
    const { incarnation, address, genesis } = hello;
    const promise = memberSetDigest(genesis.map(([id, of]) => memberId(id, of)));
    this.#met.set(hello.nodeId, { incarnation, address, promise });
    this.#promiseIfAllMet();
    return { code: 'NOT_READY', text: waitsForAgreement(nodeId) };
  }

  #promiseIfAllMet(): void {
    if (this.#promise !== undefined || this.#own.joins === true) return;
    const members: Member[] = [];
    for (const [nodeId, address] of Object.entries(this.#own.first).sort(byNodeId)) {
      const met = this.#met.get(nodeId);
      if (met === undefined) return;
      members.push({ id: memberId(nodeId, met.incarnation), address: met.address === '' ? address : met.address });
    }
    this.#promise = members;
  }
}
