import { type MemberId, memberId, nodeIdOf } from '../../../raft/index.ts';
import { BoundedMap } from '../../platform/index.ts';
import type { Hello } from '../../transport/index.ts';

/** The address of one process of a member. A process has the same address for its whole life. */
export interface ProcessAddress {
  readonly member: MemberId;
  /** The run of the process: how often its data directory has been started. */
  readonly run: number;
  readonly address: string;
}

/**
 * The addresses of peers that this node has learned from handshakes and reports. Kept in memory only; the log has them
 * as well.
 */
export class PeerAddresses {
  /** By member: its newest known process. */
  readonly #heard = new BoundedMap<MemberId, ProcessAddress>(processesMax);
  /** By node id: the hello received on the connection that this node has opened. */
  readonly #connected = new Map<string, Hello>();

  /** The last known address of a member. */
  of(member: MemberId): string | undefined {
    return this.#heard.get(member)?.address;
  }

  /** The last known addresses of all incarnations of a node, the most recently learned first. */
  ofNode(nodeId: string): readonly string[] {
    const lives = [...this.#heard.values()].filter(({ member }) => nodeIdOf(member) === nodeId);
    return lives.reverse().map(({ address }) => address);
  }

  /** A process was accepted in a handshake. */
  introduced(hello: Hello): void {
    if (hello.address === '') return;
    const { nodeId, incarnation, run, address } = hello;
    const member = memberId(nodeId, incarnation);
    if (this.#runOf(member) <= run) this.#heard.set(member, { member, run, address });
  }

  /**
   * A peer reports the address of a process. Returns true if that is new; this node should then try to connect there.
   */
  reported(process: ProcessAddress): boolean {
    if (this.#runOf(process.member) >= process.run) return false;
    this.#heard.set(process.member, process);
    return true;
  }

  connected(hello: Hello): void {
    this.#connected.set(hello.nodeId, hello);
  }

  disconnected(nodeId: string): void {
    this.#connected.delete(nodeId);
  }

  /** The hellos on the open connections of this node, by member. Without those of whose member a newer process is known. */
  get connections(): readonly (readonly [MemberId, Hello])[] {
    return [...this.#connected.values()]
      .map((hello) => [memberId(hello.nodeId, hello.incarnation), hello] as const)
      .filter(([member, hello]) => hello.run >= this.#runOf(member));
  }

  /** The newest known run of a member; 0 if none is known. */
  #runOf(member: MemberId): number {
    return this.#heard.get(member)?.run ?? 0;
  }
}

/**
 * The most members that are remembered, including former incarnations. The one learned longest ago is dropped first.
 */
const processesMax = 100;
