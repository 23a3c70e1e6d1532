import { type MemberId, memberId, nodeIdOf } from '../../raft/index.ts';
import type {
  Hello,
  Packet,
  PeerAddress,
  PeerAnswer,
  PeerHandlers,
  PeerQuestion,
  PeerTransport,
  Refused,
} from '../transport/index.ts';
import type { SimulatedProcess } from './simulated-process.ts';
import type { VirtualTime } from './virtual-time.ts';

/** What links between nodes need from the simulated network. */
export interface PeerNetworkDeps {
  readonly time: VirtualTime;
  /** By host. */
  readonly processes: ReadonlyMap<string, SimulatedProcess>;
  /** The running process that listens on this address, if any. */
  processAt(address: string): SimulatedProcess | undefined;
  /** Whether messages from one host to another are lost: all, or those that `path` carries. */
  isCut(from: string, to: string, path?: Path): boolean;
  /** Delays in ms until each copy of a packet arrives. An empty list loses the packet, two delays duplicate it. */
  arrivals(from: string, to: string, packet: Packet | undefined): readonly number[];
  /** Returns the packet as the receiver gets it. */
  inTransit(packet: Packet): Packet;
  /** Called before a packet is sent. The callee may kill the sender. */
  leaving(from: string, to: string, packet: Packet): void;
  /** Called when a packet reaches its host. The callee delivers it, at once, later or never. */
  arriving(from: string, to: string, packet: Packet, deliver: () => void): void;
  /** Called when two processes have accepted each other's handshake. */
  linked(one: Hello, other: Hello): void;
  /** How often a node dials the peers to which it has no link, in milliseconds. Default 50. */
  readonly redialMs?: number | undefined;
}

/**
 * A node opens two connections to each peer. `bulk` carries log entries and snapshots, and `control` all other messages.
 * `log` stands for log entries and snapshots on any connection, as if only small packets got through. `dial` stands for
 * all connections that one node opens to the other, while those that the other one opens work.
 */
export type Path = 'control' | 'bulk' | 'log' | 'dial';

const redialMs = 50;

/** After this time without answers, a node gives up a connection. */
const keepaliveMs = 500;

/** Failed attempts are reported as often as the real transport makes them once it has backed off. */
const failureReportMs = 250;

/** What a process knows about one of the peers that it dials. */
interface DialledPeer {
  readonly peer: PeerAddress;
  /** The last member that introduced itself. */
  member: MemberId | undefined;
  /** Where the peer was last reached, or else its preferred address. */
  home: string;
  failureReportedAt: number;
  /** Whether the question of the inquiry has reached it. */
  isAsked: boolean;
}

/** `unanswered`: there was no handshake. */
type DialOutcome = 'linked' | 'refused' | 'unanswered';

/**
 * Links between simulated nodes. Each node dials its peers, and is notified when a link is established or broken, and of
 * attempts that fail. Unlike a real link, one that is cut completely stays up until `breakLink`.
 */
export class PeerNetwork {
  readonly #deps: PeerNetworkDeps;
  /** For each process, its peers by node id. */
  readonly #dialled = new WeakMap<SimulatedProcess, ReadonlyMap<string, DialledPeer>>();

  constructor(deps: PeerNetworkDeps) {
    this.#deps = deps;
  }

  transportOf(process: SimulatedProcess, handlers: PeerHandlers): PeerTransport {
    process.handlers = handlers;
    const dial = (): void => {
      if (!process.isAlive) return;
      for (const dialled of this.#dialled.get(process)?.values() ?? []) this.#inquire(process, dialled);
      for (const [nodeId, dialled] of this.#dialled.get(process) ?? []) {
        const linked = process.links.get(nodeId);
        if (linked !== undefined) this.#ping(process, linked);
        else if (!process.breaking.has(nodeId)) this.#poll(process, dialled);
      }
      this.#deps.time.at(this.#deps.redialMs ?? redialMs, dial);
    };
    this.#deps.time.at(1, dial);
    return {
      setPeers: (peers) => this.#setPeers(process, peers),
      disconnect: (member) => this.#disconnect(member, process),
      send: (to, packets) => this.#send(process, to, packets),
      ask: (nodeId, question, limitMs, done) =>
        this.#ask(process, process.links.get(nodeId), { question, limitMs }, done),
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
    const peer = process.links.get(nodeId);
    if (peer === undefined) return false;
    process.links.delete(nodeId);
    process.breaking.add(nodeId);
    const [delay = 1] = this.#deps.arrivals(peer.host, process.host, undefined);
    this.#deps.time.at(delay, () =>
      process.clock.deliver(() => {
        process.breaking.delete(nodeId);
        process.handlers?.linkDown(nodeId, this.#dialled.get(process)?.get(nodeId)?.member, wasRefused);
      }),
    );
    return true;
  }

  #setPeers(process: SimulatedProcess, peers: readonly PeerAddress[]): void {
    const former = this.#dialled.get(process);
    const next = new Map<string, DialledPeer>();
    for (const peer of peers) {
      const known = former?.get(peer.nodeId);
      const fresh = {
        peer,
        member: undefined,
        home: peer.address,
        failureReportedAt: Number.NEGATIVE_INFINITY,
        isAsked: false,
      };
      next.set(peer.nodeId, known?.peer.address === peer.address ? known : fresh);
    }
    for (const nodeId of process.links.keys()) {
      if (next.get(nodeId) !== former?.get(nodeId) && process.links.delete(nodeId)) process.redialled.add(nodeId);
    }
    this.#dialled.set(process, next);
  }

  /** Breaks the link that a node has dialled which is no peer of `process` any more. */
  #disconnect(member: MemberId, process: SimulatedProcess): void {
    const former = this.#latest(process.callers.get(nodeIdOf(member)));
    if (former?.member === member && former.links.get(process.nodeId) === process)
      this.breakLink(former, process.nodeId, false);
  }

  /** A link whose port hangs breaks even if it is idle: after the pause before a ping, and the wait for its reply. */
  #ping(process: SimulatedProcess, { nodeId, host }: SimulatedProcess): void {
    if (!this.#deps.isCut(process.host, host, 'dial')) return;
    this.#deps.time.at(2 * keepaliveMs, () => {
      if (process.isAlive && this.#deps.isCut(process.host, host, 'dial')) this.breakLink(process, nodeId, false);
    });
  }

  /** Undefined if another process has been started on its host since. */
  #latest(process: SimulatedProcess | undefined): SimulatedProcess | undefined {
    return process !== undefined && this.#deps.processes.get(process.host) === process ? process : undefined;
  }

  /** Asks at the addresses of a peer in order, until one does not refuse. Like a handshake, that takes no time. */
  #inquire(process: SimulatedProcess, dialled: DialledPeer): void {
    const { handlers, clock } = process;
    const inquiry = handlers?.inquiry();
    if (handlers === undefined || inquiry === undefined || dialled.isAsked || clock.isStopped) return;
    const { nodeId, address, alternatives } = dialled.peer;
    const question: PeerQuestion = { about: 'original', to: nodeId, from: handlers.hello() };
    for (const each of new Set([address, ...(alternatives?.() ?? [])])) {
      const peer = this.#deps.processAt(each);
      if (peer?.handlers === undefined || this.#cannotDial(process, peer)) continue;
      if (peer.clock.isStopped) return;
      dialled.isAsked = true;
      peer.handlers.answer(question, (answer) => {
        if ('code' in answer) {
          dialled.isAsked = false;
          handlers.refused(nodeId, { code: answer.code, text: answer.text, by: 'peer' });
        } else if (!this.#cannotDial(process, peer)) clock.deliver(() => inquiry.heard(nodeId, answer));
      });
      if (dialled.isAsked) return;
    }
    inquiry.heard(nodeId, undefined);
  }

  #ask(
    process: SimulatedProcess,
    peer: SimulatedProcess | undefined,
    { question, limitMs }: { readonly question: PeerQuestion; readonly limitMs: number },
    done: (answer: PeerAnswer | undefined) => void,
  ): void {
    if (peer === undefined) return done(undefined);
    let isOver = false;
    const end = (answer?: PeerAnswer | Refused): void => {
      if (!isOver) done(answer === undefined || 'code' in answer ? undefined : answer);
      isOver = true;
    };
    const carry = (from: SimulatedProcess, to: SimulatedProcess, arrive: () => void): void => {
      const [delay = 1] = this.#deps.arrivals(from.host, to.host, undefined);
      this.#deps.time.at(delay, () => this.#cannotDial(process, peer) || to.clock.deliver(arrive));
    };
    process.clock.after(limitMs, end);
    carry(process, peer, () => peer.handlers?.answer(question, (answer) => carry(peer, process, () => end(answer))));
  }

  #cannotDial(process: SimulatedProcess, peer: SimulatedProcess): boolean {
    if (this.#isCutBetween(process, peer) || this.#isCutBetween(process, peer, 'control')) return true;
    return this.#deps.isCut(process.host, peer.host, 'dial');
  }

  /** Dials the addresses of a peer in order until one succeeds. */
  #poll(process: SimulatedProcess, dialled: DialledPeer): void {
    if (process.clock.isStopped || process.handlers?.inquiry() !== undefined) return;
    const { nodeId, address, alternatives } = dialled.peer;
    const { now } = this.#deps.time;
    const isReportDue = now - dialled.failureReportedAt >= failureReportMs;
    for (const each of new Set([dialled.home, address, ...(alternatives?.() ?? [])])) {
      const outcome = this.#dial(process, dialled, each);
      if (outcome === 'linked') return;
      if (outcome === 'refused' || !isReportDue) continue;
      dialled.failureReportedAt = now;
      const isCut = this.#deps.isCut(process.host, nodeId) || this.#deps.isCut(nodeId, process.host);
      const isGone = each === dialled.home && !isCut && this.#deps.processAt(each) === undefined;
      process.handlers?.linkDown(nodeId, dialled.member, isGone);
    }
  }

  #dial(process: SimulatedProcess, dialled: DialledPeer, address: string): DialOutcome {
    const { nodeId } = dialled.peer;
    const peer = this.#deps.processAt(address);
    if (peer === undefined || process.handlers === undefined || peer.handlers === undefined) return 'unanswered';
    if (this.#cannotDial(process, peer) || peer.clock.isStopped || peer.handlers.inquiry() !== undefined)
      return 'unanswered';
    const ours = process.handlers.hello();
    const refusedThere = peer.handlers.judge(ours, false);
    if (refusedThere !== undefined) {
      const isPeerThere = this.#dialled.get(peer)?.has(process.nodeId) === true;
      if (isPeerThere) peer.handlers.refused(process.nodeId, { ...refusedThere, by: 'us' });
      const { code, text, leader, leaderTerm } = refusedThere;
      process.handlers.refused(nodeId, { code, text, leader, leaderTerm, by: 'peer' });
      return 'refused';
    }
    const hello = peer.handlers.hello();
    const refusedHere = hello.nodeId === nodeId ? process.handlers.judge(hello, true) : otherNode(nodeId, hello);
    if (refusedHere !== undefined) {
      process.handlers.refused(nodeId, { ...refusedHere, by: 'us' });
      return 'refused';
    }
    const former = peer.callers.get(process.nodeId);
    // A node keeps only the newest streams of each member.
    if (former?.isAlive === true && former !== process && former.links.get(nodeId) === peer)
      this.breakLink(former, nodeId, false);
    peer.callers.set(process.nodeId, process);
    process.links.set(nodeId, peer);
    process.redialled.delete(nodeId);
    if (this.#isCutBetween(process, peer, 'bulk')) process.withoutBulk.add(nodeId);
    else process.withoutBulk.delete(nodeId);
    process.member = memberId(process.nodeId, ours.incarnation);
    peer.member = memberId(nodeId, hello.incarnation);
    dialled.member = peer.member;
    dialled.home = address;
    process.handlers.linkUp(peer.member, hello);
    this.#deps.linked(ours, hello);
    return 'linked';
  }

  #send(process: SimulatedProcess, to: string, packets: readonly Packet[]): void {
    const nodeId = nodeIdOf(to);
    const sender = process.member;
    if (!process.isAlive || sender === undefined) return;
    for (const packet of packets) {
      const { isReply } = classify(packet);
      const peer = this.#latest((isReply ? process.callers : process.links).get(nodeId));
      if (peer?.member !== to || (isReply && peer.links.get(process.nodeId) !== process)) continue;
      this.#deps.leaving(process.host, peer.host, packet);
      for (const delay of this.#deps.arrivals(process.host, peer.host, packet)) {
        this.#deps.time.at(delay, () => {
          if (!peer.isAlive || this.#deps.isCut(process.host, peer.host) || this.#isLost(process, peer, packet)) return;
          this.#deps.arriving(process.host, peer.host, packet, () =>
            peer.clock.deliver(() => peer.handlers?.receive(sender, this.#deps.inTransit(packet))),
          );
        });
      }
    }
  }

  #isCutBetween(one: SimulatedProcess, other: SimulatedProcess, path?: Path): boolean {
    return this.#deps.isCut(one.host, other.host, path) || this.#deps.isCut(other.host, one.host, path);
  }

  /** Whether the connection that carries `packet` is cut. The node that opened it notices that. */
  #isLost(from: SimulatedProcess, to: SimulatedProcess, packet: Packet): boolean {
    const { isReply, isLog } = classify(packet);
    const [opener, other] = isReply ? [to, from] : [from, to];
    if (this.#deps.isCut(opener.host, other.host, 'dial')) return true;
    const paths: readonly Path[] = !isLog
      ? ['control']
      : opener.withoutBulk.has(other.nodeId)
        ? ['log']
        : ['log', 'bulk'];
    if (!paths.some((path) => this.#deps.isCut(from.host, to.host, path))) return false;
    this.#deps.time.at(keepaliveMs, () => {
      const isSame = opener.isAlive && opener.links.get(other.nodeId) === other;
      if (isSame && paths.some((path) => this.#isCutBetween(opener, other, path))) {
        this.breakLink(opener, other.nodeId, false);
      }
    });
    return true;
  }
}

/** Which connection carries a packet: replies use one that the receiver has opened, and the log has its own. */
export function classify(packet: Packet): { readonly isReply: boolean; readonly isLog: boolean } {
  if (packet.kind !== 'raft') return { isReply: packet.isReply, isLog: packet.kind === 'snapshot' };
  const { kind } = packet.message;
  return { isReply: kind.endsWith('-reply'), isLog: kind === 'append' || kind === 'append-reply' };
}

const otherNode = (nodeId: string, hello: Hello): Refused => ({
  code: 'WRONG_NODE',
  text: `expected node ${nodeId} there, found ${hello.nodeId}`,
});
