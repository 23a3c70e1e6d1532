import { memberId, nodeIdOf } from '../../raft/index.ts';
import type { Hello, Packet, PeerAddress, PeerHandlers, PeerTransport, Refused } from '../transport/index.ts';
import type { SimulatedProcess } from './simulated-process.ts';
import type { VirtualTime } from './virtual-time.ts';

/** What links between nodes need from the simulated network. */
export interface PeerNetworkDeps {
  readonly time: VirtualTime;
  readonly processes: ReadonlyMap<string, SimulatedProcess>;
  /** The running process that listens on this address, if any. */
  processAt(address: string): SimulatedProcess | undefined;
  /** Whether messages from one host to another are lost: all, or those that `path` carries. */
  isCut(from: string, to: string, path?: Path): boolean;
  /** Delays in ms until each copy of a packet arrives. An empty list loses the packet, two entries duplicate it. */
  arrivals(from: string, to: string, packet: Packet | undefined): readonly number[];
  /** Returns the packet as the receiver gets it. */
  inTransit(packet: Packet): Packet;
  /** Called before a packet is sent. The callee may kill the sender. */
  leaving(from: string, to: string, packet: Packet): void;
  /** Called when two processes have accepted each other's handshake. */
  linked(one: Hello, other: Hello): void;
}

/**
 * A node opens two connections to each peer. `bulk` carries log entries and snapshots, and `control` all other messages.
 * `log` stands for log entries and snapshots on any connection, as if only small packets got through.
 */
export type Path = 'control' | 'bulk' | 'log';

const redialMs = 50;

/** After this time without answers, a node gives up a connection. */
const keepaliveMs = 500;

/** Links between simulated nodes. Each node dials its peers, and is notified when a link is established or broken. */
export class PeerNetwork {
  readonly #deps: PeerNetworkDeps;

  constructor(deps: PeerNetworkDeps) {
    this.#deps = deps;
  }

  transportOf(process: SimulatedProcess, handlers: PeerHandlers): PeerTransport {
    process.handlers = handlers;
    let peers: readonly PeerAddress[] = [];
    const dial = (): void => {
      if (!process.isAlive) return;
      for (const peer of peers) {
        if (!process.links.has(peer.nodeId) && !process.breaking.has(peer.nodeId)) this.#poll(process, peer);
      }
      this.#deps.time.at(redialMs, dial);
    };
    this.#deps.time.at(1, dial);
    return {
      setPeers: (next) => {
        const isKept = (nodeId: string): boolean => addressIn(next, nodeId) === addressIn(peers, nodeId);
        for (const nodeId of process.links.keys()) {
          if (!isKept(nodeId) && process.links.delete(nodeId)) process.redialled.add(nodeId);
        }
        peers = next;
      },
      disconnect: (nodeId) => this.#disconnect(nodeId, process),
      send: (to, packets) => this.#send(process, to, packets),
    };
  }

  /**
   * The process has ended: the links that others have dialled to it break, and are reported as refused connections.
   */
  died(process: SimulatedProcess): void {
    for (const other of this.#deps.processes.values()) {
      if (other.links.get(process.nodeId) === process) this.breakLink(other, process.nodeId, true);
    }
  }

  /** Breaks the link that `process` has dialled. Packets in flight may still arrive. */
  breakLink(process: SimulatedProcess, nodeId: string, wasRefused: boolean): boolean {
    if (!process.links.delete(nodeId)) return false;
    process.breaking.add(nodeId);
    const [delay = 1] = this.#deps.arrivals(nodeId, process.nodeId, undefined);
    this.#deps.time.at(delay, () =>
      process.clock.deliver(() => {
        process.breaking.delete(nodeId);
        process.handlers?.linkDown(nodeId, undefined, wasRefused);
      }),
    );
    return true;
  }

  /** Breaks the link that a node has dialled which is no peer of `process` any more. */
  #disconnect(nodeId: string, process: SimulatedProcess): void {
    const former = this.#deps.processes.get(nodeId);
    if (former?.links.get(process.nodeId) === process) this.breakLink(former, process.nodeId, false);
  }

  /** Dials the addresses of a peer in order until one succeeds. */
  #poll(process: SimulatedProcess, { nodeId, address, alternatives }: PeerAddress): void {
    for (const each of new Set([address, ...(alternatives?.() ?? [])])) {
      if (this.#dial(process, nodeId, each)) return;
    }
  }

  /** Returns whether `nodeId` runs at this address and both sides have accepted the handshake. */
  #dial(process: SimulatedProcess, nodeId: string, address: string): boolean {
    const peer = this.#deps.processAt(address);
    if (peer === undefined || process.handlers === undefined || peer.handlers === undefined) return false;
    if (this.#isCutBetween(process, peer) || this.#isCutBetween(process, peer, 'control')) return false;
    if (peer.clock.isStopped || process.clock.isStopped) return false;
    const ours = process.handlers.hello();
    const refusedThere = peer.handlers.judge(ours, false);
    if (refusedThere !== undefined) {
      process.handlers.refused(nodeId, { ...refusedThere, by: 'peer' });
      return false;
    }
    const hello = peer.handlers.hello();
    const refusedHere = hello.nodeId === nodeId ? process.handlers.judge(hello, true) : otherNode(nodeId, hello);
    if (refusedHere !== undefined) {
      process.handlers.refused(nodeId, { ...refusedHere, by: 'us' });
      return false;
    }
    process.links.set(nodeId, peer);
    process.redialled.delete(nodeId);
    if (this.#isCutBetween(process, peer, 'bulk')) process.withoutBulk.add(nodeId);
    else process.withoutBulk.delete(nodeId);
    process.member = memberId(process.nodeId, ours.incarnation);
    peer.member = memberId(nodeId, hello.incarnation);
    process.handlers.linkUp(peer.member, hello);
    this.#deps.linked(ours, hello);
    return true;
  }

  #send(process: SimulatedProcess, to: string, packets: readonly Packet[]): void {
    const nodeId = nodeIdOf(to);
    const peer = this.#deps.processes.get(nodeId);
    const sender = process.member;
    if (!process.isAlive || peer === undefined || sender === undefined || peer.member !== to) return;
    if (process.links.get(nodeId) !== peer && peer.links.get(process.nodeId) !== process) return;
    for (const packet of packets) {
      this.#deps.leaving(process.nodeId, nodeId, packet);
      for (const delay of this.#deps.arrivals(process.nodeId, nodeId, packet)) {
        this.#deps.time.at(delay, () => {
          if (!peer.isAlive || this.#deps.isCut(process.nodeId, nodeId) || this.#isLost(process, peer, packet)) return;
          peer.clock.deliver(() => peer.handlers?.receive(sender, this.#deps.inTransit(packet)));
        });
      }
    }
  }

  #isCutBetween(one: SimulatedProcess, other: SimulatedProcess, path?: Path): boolean {
    return this.#deps.isCut(one.nodeId, other.nodeId, path) || this.#deps.isCut(other.nodeId, one.nodeId, path);
  }

  /** Whether the connection that carries `packet` is cut. The node that opened it notices that. */
  #isLost(from: SimulatedProcess, to: SimulatedProcess, packet: Packet): boolean {
    const { isReply, isLog } = classify(packet);
    const [opener, other] = isReply ? [to, from] : [from, to];
    const paths: readonly Path[] = !isLog
      ? ['control']
      : opener.withoutBulk.has(other.nodeId)
        ? ['log']
        : ['log', 'bulk'];
    if (!paths.some((path) => this.#deps.isCut(from.nodeId, to.nodeId, path))) return false;
    this.#deps.time.at(keepaliveMs, () => {
      const isSame = opener.isAlive && opener.links.get(other.nodeId) === other;
      if (isSame && paths.some((path) => this.#isCutBetween(opener, other, path))) {
        this.breakLink(opener, other.nodeId, false);
      }
    });
    return true;
  }
}

function classify(packet: Packet): { readonly isReply: boolean; readonly isLog: boolean } {
  if (packet.kind !== 'raft') return { isReply: packet.isReply, isLog: packet.kind === 'snapshot' };
  const { kind } = packet.message;
  return { isReply: kind.endsWith('-reply'), isLog: kind === 'append' || kind === 'append-reply' };
}

const addressIn = (peers: readonly PeerAddress[], nodeId: string): string | undefined =>
  peers.find((peer) => peer.nodeId === nodeId)?.address;

const otherNode = (nodeId: string, hello: Hello): Refused => ({
  code: 'WRONG_NODE',
  text: `expected node ${nodeId} there, found ${hello.nodeId}`,
});
