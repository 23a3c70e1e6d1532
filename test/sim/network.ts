import type { MemberId } from '../../raft/index.ts';
import { RandomStream } from '../../src/testing/random-stream.ts';
import type { VirtualTime } from '../../src/testing/virtual-time.ts';
import type { CoreConditions } from './core-conditions.ts';
import { Links, linkName } from './links.ts';

const tailChance = 0.01;
const tailStretch = 20;

/** Links in virtual time, on which messages are lost, delayed, repeated or reordered at random. */
export class Network extends Links {
  /** Returns true if it keeps a message of this link. It may then call `send` at any later time. */
  holds: (link: string, send: () => void) => boolean = () => false;
  readonly #time: VirtualTime;
  readonly #stream: RandomStream;
  /** The arrival time of the newest message on each link. With `fifo`, the next one arrives later. */
  readonly #arrivals = new Map<string, number>();
  #conditions: CoreConditions['network'];
  /** Members whose links with each other have no faults, and the conditions of those links. */
  readonly #healed = new Map<MemberId, CoreConditions['network']>();
  /** Incremented when all connections are replaced. Messages on old connections are lost. */
  #generation = 0;

  constructor(time: VirtualTime, conditions: CoreConditions) {
    super();
    this.#time = time;
    this.#stream = new RandomStream(conditions.seed, 'network');
    this.#conditions = conditions.network;
  }

  /** Calls `deliver` later, and up to two times, or not at all. */
  carry({ from, to }: { readonly from: MemberId; readonly to: MemberId }, deliver: () => void): void {
    const { loss, duplicate } = this.#conditionsOf(from, to);
    if (this.isCut(from, to) || this.#stream.chance(loss)) return;
    if (this.holds(linkName(from, to), () => this.#plan(from, to, deliver))) return;
    this.#plan(from, to, deliver);
    if (duplicate > 0 && this.#stream.chance(duplicate)) this.#plan(from, to, deliver);
  }

  /** Ends all faults. After that the network is a local one with this round trip. */
  stabilize(roundTrip: number): void {
    this.heal();
    this.#generation += 1;
    this.#arrivals.clear();
    this.#conditions = localNetwork(roundTrip);
  }

  /** Ends the faults between `member` and the members of earlier calls. */
  stabilizeMember(member: MemberId, roundTrip: number): void {
    this.#healed.set(member, localNetwork(roundTrip));
    for (const other of this.#healed.keys()) {
      this.mend(member, other);
      this.mend(other, member);
      this.#arrivals.delete(linkName(member, other));
      this.#arrivals.delete(linkName(other, member));
    }
  }

  /** The probability that a broken link or a crash is noticed. */
  get notices(): number {
    return this.#conditions.notices;
  }

  #conditionsOf(from: MemberId, to: MemberId): CoreConditions['network'] {
    return (this.#healed.has(to) ? this.#healed.get(from) : undefined) ?? this.#conditions;
  }

  #plan(from: MemberId, to: MemberId, deliver: () => void): void {
    const { delay, jitter, fifo } = this.#conditionsOf(from, to);
    const stretch = this.#stream.chance(tailChance) ? tailStretch : 1;
    let time = this.#time.now + delay + this.#stream.exponential(jitter) * stretch;
    if (fifo) {
      const name = linkName(from, to);
      time = Math.max(time, this.#arrivals.get(name) ?? 0);
      this.#arrivals.set(name, time);
    }
    const generation = this.#generation;
    this.#time.at(time - this.#time.now, () => {
      // A message is lost if its link is cut before it arrives.
      if (!this.isCut(from, to) && generation === this.#generation) deliver();
    });
  }
}

const localNetwork = (roundTrip: number): CoreConditions['network'] => ({
  delay: roundTrip / 2,
  jitter: roundTrip / 20,
  loss: 0,
  duplicate: 0,
  fifo: true,
  notices: 1,
});
