import type { LockInspection } from '../api/queries/index.ts';
import type { Chain, LockDetails, LongWait } from './answers.ts';
import { ChainSearch } from './chain-search.ts';
import { LockReads } from './lock-reads.ts';
import type { OpenWaits } from './open-waits.ts';
import { holderOf, requestKeyOf, type SessionTtls, type WaiterView, waiterOf } from './parties.ts';
import type { WatchedProvider } from './watched-provider.ts';

/** How many locks are shown. */
const shownMax = 10;

/** Shorter waits are not shown, in milliseconds: they would be over before a user could read them. */
const waitMsMin = 1_000;

/** How many locks are read at most to find them. */
const readsMax = 40;

/** How many holders of a lock are shown. */
const holdersMax = 3;

/** Of a longer chain, the list of waits shows this many steps at each end. */
const endSteps = 3;

/** What is known of the waits of the cluster, and when. */
interface KnownWaits {
  readonly waits: OpenWaits;
  /** Whether `waits` may lack requests. */
  readonly isPartial: boolean;
  /** In milliseconds since 1970. */
  readonly now: number;
}

/** Finds the longest waits, and why the requests wait. Use it for one answer. */
export class LongWaitSearch {
  readonly #known: KnownWaits;
  readonly #reads: LockReads;
  readonly #chains: ChainSearch;

  constructor(provider: Pick<WatchedProvider, 'inspect'>, known: KnownWaits) {
    const { waits, isPartial, now } = known;
    this.#known = known;
    this.#reads = new LockReads(provider, waits);
    this.#chains = new ChainSearch({ reads: this.#reads, waits, isPartial, newAfter: now - waitMsMin });
  }

  /** One for each lock, the longest first. `ttlsFor` looks up the TTLs of the sessions that hold these locks. */
  async find(ttlsFor: (locks: readonly LockInspection[]) => Promise<SessionTtls>): Promise<readonly LongWait[]> {
    const locks = await this.#locksWithLongWaits();
    const ttls = await ttlsFor(locks);
    const found = await this.#chains.chainsOf(locks.map((lock) => ({ lock, waiter: longestIn(lock) })));
    return found.map(({ lock, waiter, chain }) => ({
      name: lock.name,
      waiter: waiterOf(waiter, lock.limit),
      waiting: lock.waiting,
      holders: lock.holders.slice(0, holdersMax).map((holder) => holderOf(holder, lock.limit, ttls)),
      holding: lock.holders.length,
      lockDelay: lock.lockDelay,
      chain: withoutMiddle(chain),
    }));
  }

  /** The chain of one request for this lock; of the longest wait if that request does not wait there. */
  async explain(lock: LockInspection, request: string | undefined): Promise<LockDetails['explained']> {
    if (lock.queue.length === 0) return null;
    this.#reads.add(lock);
    const waiter = lock.queue.find((each) => requestKeyOf(each) === request) ?? longestIn(lock);
    const [found] = await this.#chains.chainsOf([{ lock, waiter }]);
    return found === undefined ? null : { waiter: waiterOf(waiter, lock.limit), chain: found.chain };
  }

  async #locksWithLongWaits(): Promise<readonly LockInspection[]> {
    const { waits, now } = this.#known;
    const read = new Map<string, LockInspection>();
    // What is remembered of a lock may be outdated. Reading it can bring others to the top, which are read then.
    let oldest = waits.oldest(shownMax);
    for (; read.size < readsMax; oldest = waits.oldest(shownMax)) {
      const unread = oldest.filter(({ name }) => !read.has(name));
      if (unread.length === 0) break;
      for (const lock of await Promise.all(unread.map(({ name }) => this.#reads.of(name)))) read.set(lock.name, lock);
    }
    return oldest.flatMap(({ name, since }) => {
      const lock = read.get(name);
      // Its first request may have come after it was read.
      return lock === undefined || lock.queue.length === 0 || now - since < waitMsMin ? [] : [lock];
    });
  }
}

const longestIn = ({ queue }: LockInspection): WaiterView =>
  queue.reduce((oldest, waiter) => (waiter.since < oldest.since ? waiter : oldest));

/** The last steps matter most, because they name the true blocker. */
function withoutMiddle(chain: Chain): Chain {
  const { steps } = chain;
  const skipped = steps.length - 2 * endSteps;
  return skipped < 2 ? chain : { ...chain, steps: steps.toSpliced(endSteps, skipped), skipped };
}
