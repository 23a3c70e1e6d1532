import { type Loss, type LossesQuery, type RecentLosses, recentLossesOf } from '../../gateway/index.ts';

export interface LossMemoryLimits {
  readonly lossesMax: number;
  /** The most bytes that they take, approximately. */
  readonly bytesMax: number;
}

/** What the holds have in common that one session loses by one command. It is stored once for all of them. */
export type Circumstances = Omit<Loss, 'name' | 'token'>;

interface StoredLoss {
  readonly name: string;
  readonly token: number;
  readonly circumstances: Circumstances;
}

const defaultLimits: LossMemoryLimits = { lossesMax: 10_000, bytesMax: 4 * 1024 * 1024 };

/** The latest losses. They are kept apart from the other events, so that grants and releases do not displace them. */
export class LossMemory {
  readonly #limits: LossMemoryLimits;
  /** A ring, by sequence number. */
  readonly #slots: (StoredLoss | undefined)[] = [];
  #oldest = 0;
  #next = 0;
  #bytes = 0;
  #since: number | undefined;

  constructor(limits: LossMemoryLimits = defaultLimits) {
    this.#limits = limits;
  }

  /** Losses up to this time may be missing, and later ones are not. */
  mayLackUpTo(time: number): void {
    this.#since = Math.max(this.#since ?? 0, time);
  }

  add(name: string, token: number, circumstances: Circumstances): void {
    const { lossesMax, bytesMax } = this.#limits;
    if (this.#next - this.#oldest === lossesMax) this.#dropOldest();
    const isShared = this.#at(this.#next - 1)?.circumstances === circumstances;
    this.#bytes += bytesOfName(name) + (isShared ? 0 : bytesOf(circumstances));
    this.#slots[this.#next % lossesMax] = { name, token, circumstances };
    this.#next += 1;
    while (this.#bytes > bytesMax) this.#dropOldest();
  }

  /** `present`: the wall clock of this node. No later time is shown, although the clock of a leader may be ahead. */
  read({ prefix, isExact, withinMs, limit }: LossesQuery, present: number): RecentLosses {
    const earliest = present - (withinMs ?? Number.POSITIVE_INFINITY);
    const matching: Loss[] = [];
    for (let at = this.#next - 1; at >= this.#oldest; at -= 1) {
      const stored = this.#at(at);
      if (stored === undefined || stored.circumstances.time < earliest) continue;
      if (isExact ? stored.name === prefix : stored.name.startsWith(prefix)) matching.push(lossOf(stored, present));
    }
    return recentLossesOf(matching, limit, Math.min(this.#since ?? present, present));
  }

  #at(sequence: number): StoredLoss | undefined {
    const isKept = sequence >= this.#oldest && sequence < this.#next;
    return isKept ? this.#slots[sequence % this.#limits.lossesMax] : undefined;
  }

  #dropOldest(): void {
    const dropped = this.#at(this.#oldest);
    if (dropped === undefined) return;
    const { name, circumstances } = dropped;
    this.#slots[this.#oldest % this.#limits.lossesMax] = undefined;
    this.#oldest += 1;
    const isShared = this.#at(this.#oldest)?.circumstances === circumstances;
    this.#bytes -= bytesOfName(name) + (isShared ? 0 : bytesOf(circumstances));
    this.mayLackUpTo(circumstances.time);
  }
}

function lossOf({ name, token, circumstances }: StoredLoss, present: number): Loss {
  const { session, label, node, ttlMs, index, time, cause, by } = circumstances;
  return { name, token, session, label, node, ttlMs, index, time: Math.min(time, present), cause, by };
}

/** An object with its numbers, and two bytes for each character. */
const bytesOfName = (name: string): number => 80 + 2 * name.length;

const bytesOf = ({ label, by }: Circumstances): number =>
  128 + 2 * label.length + (by === null ? 0 : 80 + 2 * (by.actor.length + by.reason.length));
