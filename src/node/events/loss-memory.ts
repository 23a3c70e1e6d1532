import { type Loss, type LossCause, type LossesQuery, type RecentLosses, recentLossesOf } from '../../gateway/index.ts';

export interface LossMemoryLimits {
  readonly lossesMax: number;
  /** The most bytes that they take, approximately. */
  readonly bytesMax: number;
}

/** What the holds have in common that one session loses by one command. It is stored once for all of them. */
export type Circumstances = Omit<Loss, 'name' | 'token'>;

interface StoredLoss {
  /** A later loss has a higher one. */
  readonly order: number;
  readonly name: string;
  readonly token: number;
  readonly circumstances: Circumstances;
}

const defaultLimits: LossMemoryLimits = { lossesMax: 10_000, bytesMax: 4 * 1024 * 1024 };

/** Each shutdown with locks, and each transfer of a hold, has one of these causes. */
const routineCauses: readonly string[] = ['closed', 'handed-over'] satisfies LossCause[];

/**
 * The latest losses. They are kept apart from the other events, so that grants and releases do not displace them. For the
 * same reason, the limits apply separately to those with routine causes and to the others.
 */
export class LossMemory {
  readonly #routine: LossRing;
  readonly #others: LossRing;
  #added = 0;
  #since: number | undefined;

  constructor(limits: LossMemoryLimits = defaultLimits) {
    const dropped = ({ time }: Circumstances): void => this.mayLackUpTo(time);
    this.#routine = new LossRing(limits, dropped);
    this.#others = new LossRing(limits, dropped);
  }

  /** Losses up to this time may be missing, and later ones are not. */
  mayLackUpTo(time: number): void {
    this.#since = Math.max(this.#since ?? 0, time);
  }

  add(name: string, token: number, circumstances: Circumstances): void {
    const ring = routineCauses.includes(circumstances.cause) ? this.#routine : this.#others;
    this.#added += 1;
    ring.add({ order: this.#added, name, token, circumstances });
  }

  /** `present`: the wall clock of this node. No later time is shown, although the clock of a leader may be ahead. */
  read({ prefix, isExact, withinMs, limit }: LossesQuery, present: number): RecentLosses {
    const earliest = present - (withinMs ?? Number.POSITIVE_INFINITY);
    const matches = ({ name, circumstances }: StoredLoss): boolean =>
      circumstances.time >= earliest && (isExact ? name === prefix : name.startsWith(prefix));
    const matching = [...this.#routine.filter(matches), ...this.#others.filter(matches)]
      .sort((one, other) => other.order - one.order)
      .map((stored) => lossOf(stored, present));
    return recentLossesOf(matching, limit, Math.min(this.#since ?? present, present));
  }
}

/** Losses within limits. It drops the oldest. */
class LossRing {
  readonly #limits: LossMemoryLimits;
  readonly #dropped: (circumstances: Circumstances) => void;
  /** By sequence number. */
  readonly #slots: (StoredLoss | undefined)[] = [];
  #oldest = 0;
  #next = 0;
  #bytes = 0;

  constructor(limits: LossMemoryLimits, dropped: (circumstances: Circumstances) => void) {
    this.#limits = limits;
    this.#dropped = dropped;
  }

  add(loss: StoredLoss): void {
    const { lossesMax, bytesMax } = this.#limits;
    if (this.#next - this.#oldest === lossesMax) this.#dropOldest();
    const isShared = this.#at(this.#next - 1)?.circumstances === loss.circumstances;
    this.#bytes += bytesOfName(loss.name) + (isShared ? 0 : bytesOf(loss.circumstances));
    this.#slots[this.#next % lossesMax] = loss;
    this.#next += 1;
    while (this.#bytes > bytesMax) this.#dropOldest();
  }

  /** In any order. */
  filter(matches: (loss: StoredLoss) => boolean): readonly StoredLoss[] {
    return this.#slots.filter((loss): loss is StoredLoss => loss !== undefined && matches(loss));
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
    this.#dropped(circumstances);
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
