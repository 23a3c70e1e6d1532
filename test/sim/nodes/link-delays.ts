import { RandomStream, type VirtualTime } from '../../../src/testing/index.ts';
import type { Packet } from '../../../src/transport/index.ts';
import type { InvariantChecker } from '../invariant-checker.ts';
import { streamOf } from './packets.ts';

/** Delays and losses between hosts. The nemesis changes them. */
export interface NetworkConditions {
  delay: number;
  jitter: number;
  loss: number;
  duplicate: number;
  fifo: boolean;
  appendReplyDelay: number;
}

interface LinkDelaysDeps {
  readonly seed: number;
  readonly time: VirtualTime;
  readonly checker: InvariantChecker;
}

const tailChance = 0.01;
const tailStretch = 20;

function asksForTransfer(packet: Packet | undefined): boolean {
  if (packet?.kind !== 'forward' || !Array.isArray(packet.body) || packet.body[0] !== 'admin') return false;
  const request: unknown = packet.body[2];
  return Array.isArray(request) && request[0] === 'transfer';
}

/** Decides when messages arrive, and how often. */
export class LinkDelays {
  readonly conditions: NetworkConditions;
  readonly #deps: LinkDelaysDeps;
  readonly #network: RandomStream;
  readonly #arrivals = new Map<string, number>();
  /** When the last request for a transfer arrives: of all so far, and of those before `reset`. */
  readonly #requestAt = { last: Number.NEGATIVE_INFINITY, beforeReset: Number.NEGATIVE_INFINITY };

  constructor(conditions: NetworkConditions, deps: LinkDelaysDeps) {
    this.conditions = { ...conditions };
    this.#deps = deps;
    this.#network = new RandomStream(deps.seed, 'network');
  }

  /** Sets new conditions, and replaces all connections, so that delayed messages do not block new ones. */
  reset(conditions: NetworkConditions): void {
    Object.assign(this.conditions, conditions);
    this.#arrivals.clear();
    this.#requestAt.beforeReset = this.#requestAt.last;
  }

  /** When the last request for a transfer arrives that a member sent before `reset`. */
  get formerRequestAt(): number {
    return this.#requestAt.beforeReset;
  }

  /** The delay of a message between a client and a node. */
  clientDelay(): number {
    return this.conditions.delay + this.#network.exponential(this.conditions.jitter);
  }

  /** The delays of the copies of a packet between nodes. */
  arrivalsOf(from: string, to: string, packet: Packet | undefined): readonly number[] {
    const delays = this.#drawArrivals(from, to, packet);
    if (delays.length > 0 && asksForTransfer(packet))
      this.#requestAt.last = Math.max(this.#requestAt.last, this.#deps.time.now + (delays.at(-1) ?? 0));
    return delays;
  }

  #drawArrivals(from: string, to: string, packet: Packet | undefined): readonly number[] {
    const { loss, duplicate, appendReplyDelay } = this.conditions;
    if (packet !== undefined && this.#network.chance(loss)) {
      this.#deps.checker.count('lost packets');
      return [];
    }
    const isAppendReply = packet?.kind === 'raft' && packet.message.kind === 'append-reply';
    const once = this.#delay(`${from}>${to}/${streamOf(packet)}`) + (isAppendReply ? appendReplyDelay : 0);
    if (packet === undefined || !this.#network.chance(duplicate)) return [once];
    this.#deps.checker.count('repeated packets');
    return [once, once + this.#delay('')];
  }

  #delay(link: string): number {
    const { delay, jitter, fifo } = this.conditions;
    const { now } = this.#deps.time;
    const stretch = this.#network.chance(tailChance) ? tailStretch : 1;
    const at = now + delay + this.#network.exponential(jitter) * stretch;
    if (!fifo || link === '') return at - now;
    const ordered = Math.max(at, this.#arrivals.get(link) ?? 0);
    this.#arrivals.set(link, ordered);
    return ordered - now;
  }
}
