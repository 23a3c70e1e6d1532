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

/** The most steps of a chain, and the most locks that are read to find the next one. */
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
    return {
      name: lock.name,
      waiter: waiterOf(first, lock.limit),
      waiting: lock.waiting,
      holders: lock.holders.slice(0, holdersMax).map((holder) => holderOf(holder, lock.limit, ttls)),
      holding: lock.holders.length,
      lockDelay: lock.lockDelay,
      together: lock.holders.length > 0 ? [] : this.#togetherWith(lock),
      ...(await this.#chainFrom(lock)),
    };
  }

  /** A request for several locks waits in all queues, and blocks those of free locks until it gets all of them. */
  #togetherWith({ name, queue }: LockInspection): readonly string[] {
    const head = queue.find(({ disconnected }) => disconnected !== 'passed-over');
    if (head === undefined) return [];
    return this.#waits.namesOf(head, partsMax).filter((other) => other !== name);
  }

  /** The owner of a hold may wait for a lock itself, which another owner holds, and so on. */
  async #chainFrom(start: LockInspection): Promise<Pick<LongWait, 'chain' | 'chainEnd'>> {
    const chain: ChainStep[] = [];
    const seen = new Set([start.name]);
    for (let lock = start; ;) {
      const next = await this.#whatHoldersWaitFor(lock);
      if (next === 'unknown') return { chain, chainEnd: 'unknown' };
      if (next === 'nothing' || seen.has(next.lock.name)) return { chain, chainEnd: 'complete' };
      if (chain.length === stepsMax) return { chain, chainEnd: 'longer' };
      const [holder] = next.lock.holders;
      const heldBy = holder === undefined ? 'nobody' : (holder.owner ?? (holder.label || `session ${holder.session}`));
      chain.push({ owner: next.owner, lock: next.lock.name, heldBy });
      seen.add(next.lock.name);
      lock = next.lock;
    }
  }

  /** `unknown`: none was found, but there are too many holders or locks to look at all of them. */
  async #whatHoldersWaitFor(
    lock: LockInspection,
  ): Promise<{ readonly owner: string; readonly lock: LockInspection } | 'nothing' | 'unknown'> {
    const owners = lock.holders.flatMap(({ owner, session }) => (owner === null ? [] : [{ owner, session }]));
    if (owners.length === 0) return 'nothing';
    const { sessions, isPartial } = this.#waits;
    const holders = owners.filter(({ session }) => sessions.has(session));
    let isComplete = holders.length <= holdersMax && !isPartial;
    for (const { owner, session } of holders.slice(0, holdersMax)) {
      // Only a read shows the owners in a queue. Locks that were read already cost nothing.
      const names = this.#waits.locksOf(session, this.#read.size + branchesMax + 1);
      const unread = names.filter((name) => !this.#read.has(name));
      for (const name of [...names.filter((each) => this.#read.has(each)), ...unread.slice(0, branchesMax)]) {
        const other = await this.#inspect(name);
        if (other?.queue.some((waiter) => waiter.session === session && waiter.owner === owner))
          return { owner, lock: other };
        if (other === undefined || other.queue.length < other.waiting) isComplete = false;
      }
      if (unread.length > branchesMax) isComplete = false;
    }
    return isComplete ? 'nothing' : 'unknown';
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
