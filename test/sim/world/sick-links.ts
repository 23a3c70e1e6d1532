import type { RandomStream, SimulatedCluster } from '../../../src/testing/index.ts';
import { classify } from '../../../src/testing/peer-network.ts';
import type { Packet } from '../../../src/transport/index.ts';
import type { Sickness } from '../sickness.ts';

type LinkSickness = Extract<Sickness, { kind: 'loss' | 'delay' }>;

/** TCP sends a lost segment again after this time, and doubles it with each further loss. */
const retransmissionMs = 200;
const retransmissionsMax = 6;

/** The interval of the pings between nodes, and the wait for a reply. */
const silenceMsMax = 1_000;

/** The segments that a new link needs one after the other. */
const handshakeSegments = 6;

/** Delays the messages of machines with bad links. As on TCP, a lost packet holds up all that follow on its connection. */
export class SickLinks {
  readonly #cluster: SimulatedCluster;
  readonly #stream: RandomStream;
  readonly #sicknessOf: (host: string) => Sickness | undefined;
  /** For each direction of a connection between nodes: when its latest packet gets through. */
  readonly #blockedUntil = new Map<string, number>();

  constructor(cluster: SimulatedCluster, stream: RandomStream, sicknessOf: (host: string) => Sickness | undefined) {
    this.#cluster = cluster;
    this.#stream = stream;
    this.#sicknessOf = sicknessOf;
    const { arrivals, linkMs } = cluster;
    cluster.arrivals = (from, to, packet) => {
      const delays = arrivals(from, to, packet);
      const sickness = this.#between(from, to);
      if (sickness === undefined || packet === undefined) return delays;
      const extraMs = this.#peerDelayMs(sickness, { from, to, packet });
      return extraMs === undefined ? [] : delays.map((ms) => ms + extraMs);
    };
    // The streams of clients keep their order by themselves.
    cluster.linkMs = (from, to, packet) => {
      const sickness = packet === undefined ? this.#between(from, to) : undefined;
      return linkMs(from, to, packet) + (sickness === undefined ? 0 : this.#segmentMs(sickness));
    };
  }

  #between(from: string, to: string): LinkSickness | undefined {
    if (from === to) return undefined;
    const [sender, receiver] = [this.#sicknessOf(from), this.#sicknessOf(to)];
    if (isOfLinks(sender)) return sender;
    return isOfLinks(receiver) && receiver.isMutual ? receiver : undefined;
  }

  /** Undefined if the link breaks before the packet gets through. */
  #peerDelayMs(
    sickness: LinkSickness,
    { from, to, packet }: { readonly from: string; readonly to: string; readonly packet: Packet },
  ): number | undefined {
    if (sickness.kind === 'delay') return sickness.delayMs;
    const { now } = this.#cluster.time;
    const { isReply, isLog } = classify(packet);
    const connection = `${from}>${to} ${isReply} ${isLog}`;
    const waitMs = (this.#blockedUntil.get(connection) ?? 0) - now;
    if (waitMs === Number.POSITIVE_INFINITY) return undefined;
    // The pause is longer than the jitter of a healthy link, so the packet stays behind the one before it.
    const ms = waitMs > 0 ? waitMs + 1 : this.#segmentMs(sickness);
    const breaks = sickness.breaksLinks && waitMs <= 0 && ms > silenceMsMax;
    this.#blockedUntil.set(connection, breaks ? Number.POSITIVE_INFINITY : now + ms);
    if (!breaks) return ms;
    this.#cluster.time.at(silenceMsMax, () => {
      this.#blockedUntil.delete(connection);
      if (this.#between(from, to) === sickness) this.#reconnect(sickness, isReply ? to : from, isReply ? from : to);
    });
    return undefined;
  }

  #reconnect(sickness: LinkSickness, opener: string, other: string): void {
    const cluster = this.#cluster;
    if (!cluster.isAlive(opener) || !cluster.breakLink(opener, other)) return;
    let handshakeMs = 0;
    for (let segment = 0; segment < handshakeSegments; segment += 1) handshakeMs += this.#segmentMs(sickness);
    cluster.cutOneWay(opener, other, 'dial');
    cluster.time.at(handshakeMs, () => cluster.mend(opener, other, 'dial'));
  }

  #segmentMs(sickness: LinkSickness): number {
    if (sickness.kind === 'delay') return sickness.delayMs;
    let losses = 0;
    while (losses < retransmissionsMax && this.#stream.chance(sickness.share)) losses += 1;
    return retransmissionMs * (2 ** losses - 1);
  }
}

const isOfLinks = (sickness: Sickness | undefined): sickness is LinkSickness =>
  sickness?.kind === 'loss' || sickness?.kind === 'delay';
