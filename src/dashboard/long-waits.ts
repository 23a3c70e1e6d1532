import type { LockInspection } from '../api/queries/index.ts';
import { partsMax } from '../commands/index.ts';
import type { ChainStep, LongWait } from './answers.ts';
import type { OpenWaits } from './open-waits.ts';
import { holderOf, type SessionTtls, waiterOf } from './parties.ts';
import type { WatchedProvider } from './watched-provider.ts';

/** How many locks are shown. */
const shownMax = 10;

/** Shorter waits are not shown, in milliseconds: they would be over before a user could read them. */
const waitMsMin = 1_000;

/** How many locks are read for them at most, with those of the chains. */
const readsMax = 40;

/** The most steps of a chain, and the most locks among which the next one is looked for. */
const stepsMax = 5;
const branchesMax = 5;

/** How many holders of a lock are shown. */
const holdersMax = 3;

/** Finds the locks with the longest waits, and why the requests wait. It reads each lock once. */
export class LongWaitSearch {
  readonly #provider: WatchedProvider;
  readonly #waits: OpenWaits;
  readonly #read = new Map<string, LockInspection>();

  constructor(provider: WatchedProvider, waits: OpenWaits) {
    this.#provider = provider;
    this.#waits = waits;
  }

  /**
   * The longest first. `now`: in milliseconds since 1970. `ttlsFor` looks up the TTLs of the sessions that hold these
   * locks.
   */
  async find(
    now: number,
    ttlsFor: (locks: readonly LockInspection[]) => Promise<SessionTtls>,
  ): Promise<readonly LongWait[]> {
    // What is remembered of a lock may be outdated. Reading it can bring others to the top, which are read then.
    for (;;) {
      const unread = this.#waits.oldest(shownMax).filter(({ name }) => !this.#read.has(name));
      if (unread.length === 0 || this.#read.size >= readsMax) break;
      await Promise.all(unread.map(({ name }) => this.#inspect(name)));
    }
    const locks = this.#waits.oldest(shownMax).flatMap(({ name, since }) => {
      const lock = this.#read.get(name);
      // Its first request may have come after it was read.
      return lock === undefined || lock.queue.length === 0 || now - since < waitMsMin ? [] : [lock];
    });
    const ttls = await ttlsFor(locks);
    return Promise.all(locks.map((lock) => this.#describe(lock, ttls)));
  }

  async #describe(lock: LockInspection, ttls: SessionTtls): Promise<LongWait> {
    const first = lock.queue.reduce((oldest, waiter) => (waiter.since < oldest.since ? waiter : oldest));
    const chain = await this.#chainFrom(lock);
    return {
      name: lock.name,
      waiter: waiterOf(first, lock.limit),
      waiting: lock.waiting,
      holders: lock.holders.slice(0, holdersMax).map((holder) => holderOf(holder, lock.limit, ttls)),
      holding: lock.holders.length,
      lockDelay: lock.lockDelay,
      together: lock.holders.length > 0 ? [] : this.#togetherWith(lock),
      chain: chain.slice(0, stepsMax),
      isChainLonger: chain.length > stepsMax,
    };
  }

  /** A request for several locks waits in all queues, and blocks those of free locks until it gets all of them. */
  #togetherWith({ name, queue }: LockInspection): readonly string[] {
    const head = queue.find(({ disconnected }) => disconnected !== 'passed-over');
    if (head === undefined) return [];
    return this.#waits.namesOf(head, partsMax).filter((other) => other !== name);
  }

  /** The owner of a hold may wait for a lock itself, which another owner holds, and so on. Finds one step more than is shown. */
  async #chainFrom(start: LockInspection): Promise<readonly ChainStep[]> {
    const steps: ChainStep[] = [];
    const seen = new Set([start.name]);
    let lock: LockInspection | undefined = start;
    while (lock !== undefined && steps.length <= stepsMax) {
      const next = await this.#whatHoldersWaitFor(lock);
      if (next === undefined || seen.has(next.lock.name)) break;
      const [holder] = next.lock.holders;
      const heldBy = holder === undefined ? 'nobody' : (holder.owner ?? (holder.label || `session ${holder.session}`));
      steps.push({ owner: next.owner, lock: next.lock.name, heldBy });
      seen.add(next.lock.name);
      lock = next.lock;
    }
    return steps;
  }

  async #whatHoldersWaitFor(
    lock: LockInspection,
  ): Promise<{ readonly owner: string; readonly lock: LockInspection } | undefined> {
    for (const { owner, session } of lock.holders.slice(0, holdersMax)) {
      if (owner === null) continue;
      for (const name of this.#waits.locksOf(session, branchesMax)) {
        const other = await this.#inspect(name);
        const isWaiting = other?.queue.some((waiter) => waiter.session === session && waiter.owner === owner);
        if (other !== undefined && isWaiting === true) return { owner, lock: other };
      }
    }
    return undefined;
  }

  /** Undefined if too many locks have been read. */
  async #inspect(name: string): Promise<LockInspection | undefined> {
    const known = this.#read.get(name);
    if (known !== undefined || this.#read.size >= readsMax) return known;
    const lock = await this.#provider.inspect(name, { consistency: 'local' });
    this.#read.set(name, lock);
    this.#waits.correct(lock);
    return lock;
  }
}
