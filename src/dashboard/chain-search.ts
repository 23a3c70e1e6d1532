import type { LockInspection } from '../api/queries/index.ts';
import type { Chain } from './answers.ts';
import { ChainReach } from './chain-reach.ts';
import type { LockReads } from './lock-reads.ts';
import type { OpenWaits } from './open-waits.ts';
import { requestKeyOf } from './parties.ts';
import { blockedAmong, type Path, type Place, WaitGraph } from './wait-graph.ts';
import type { KnownWait, WaitIndex } from './wait-index.ts';

/**
 * Events do not name owners, so a queue is read once after each new request. This is the most queues that are read for that
 * in one answer. The next answers go on with the others.
 */
const unreadMax = 100;

/** The most locks that one answer reads to tell which one keeps a request without an owner waiting. */
const partsReadMax = 64;

interface ChainSearchDeps {
  readonly reads: LockReads;
  readonly waits: OpenWaits;
  /** Whether `waits` may lack requests. */
  readonly isPartial: boolean;
  /** A chain counts as whole without the requests that began to wait after this time, in milliseconds since 1970. */
  readonly newAfter: number;
}

const cut = { kind: 'cut' } as const;

/** Finds the chains of waiting requests. Use it for one answer. */
export class ChainSearch {
  readonly #deps: ChainSearchDeps;
  readonly #partsRead = new Set<string>();
  #index: WaitIndex | undefined;
  /** Resolves to whether the owners of all waits are known. */
  #ownersRead: Promise<boolean> | undefined;

  constructor(deps: ChainSearchDeps) {
    this.#deps = deps;
  }

  /** Adds the chain to each of these requests. Their locks must be from `reads`. */
  async chainsOf(starts: readonly Place[]): Promise<readonly (Place & { readonly chain: Chain })[]> {
    const { reads, waits } = this.#deps;
    // Otherwise a request for several locks could lack one of them.
    await Promise.all(waits.doubted.map((name) => reads.of(name)));
    const reach = new ChainReach({
      reads,
      index: () => this.#waitIndex,
      readOwners: () => (this.#ownersRead ??= this.#readOwners()),
    });
    const graph = new WaitGraph(await reach.from(starts));
    const lasting = starts.some(({ waiter }) => graph.isStuck(waiter)) ? await this.#lastingPartOf(graph) : graph;
    const chains = starts.map(async (start) => {
      const path = graph.pathFrom(start);
      const isSure = path.end === 'deadlock' ? lasting.isStuck(start.waiter) : reach.isWhole(start.lock.name);
      const end = isSure ? await this.#endOf(path) : cut;
      return { ...start, chain: { steps: path.steps, skipped: 0, end } };
    });
    return await Promise.all(chains);
  }

  get #waitIndex(): WaitIndex {
    this.#index ??= this.#deps.waits.index;
    return this.#index;
  }

  async #endOf({ steps, end, holder }: Path): Promise<Chain['end']> {
    const held = steps.at(-1)?.lock;
    const wait = holder === undefined || held === undefined ? undefined : this.#waitIndex.waitOfProcess(holder, held);
    return wait === undefined ? { kind: end } : await this.#endWithoutOwner(wait);
  }

  /** Of a request for several locks, it names the one that is in the way. */
  async #endWithoutOwner({ name, request }: KnownWait): Promise<Chain['end']> {
    const names = new Set([name, ...this.#waitIndex.locksOfRequest(request).toSorted()]);
    if (names.size === 1) return { kind: 'no-owner', lock: name };
    if (this.#partsRead.union(names).size > partsReadMax) return cut;
    for (const each of names) this.#partsRead.add(each);
    const locks = await Promise.all([...names].map((each) => this.#deps.reads.of(each)));
    const parts = locks.flatMap((lock) => {
      const waiter = lock.queue.find((each) => requestKeyOf(each) === request);
      return waiter === undefined ? [] : [{ lock, waiter }];
    });
    return { kind: 'no-owner', lock: blockedAmong(parts)?.lock.name ?? name };
  }

  async #readOwners(): Promise<boolean> {
    const { reads, isPartial, newAfter } = this.#deps;
    const { unread } = this.#waitIndex;
    await Promise.all(unread.slice(0, unreadMax).map(({ name }) => reads.of(name)));
    if (unread.length > 0) this.#index = undefined;
    return (
      !isPartial && !this.#waitIndex.hasHiddenOwners && unread.slice(unreadMax).every(({ since }) => since > newAfter)
    );
  }

  /**
   * Locks that were read at different moments can show a cycle that never existed. What a second read of each shows as well
   * did exist at one moment: between the two rounds.
   */
  async #lastingPartOf(graph: WaitGraph): Promise<WaitGraph> {
    const locks = graph.stuckLocks;
    if (locks.every(({ appliedIndex }) => appliedIndex === locks[0]?.appliedIndex)) return graph;
    const lasting = locks.map(async (lock) => commonPartOf(lock, await this.#deps.reads.anew(lock.name)));
    return new WaitGraph(await Promise.all(lasting));
  }
}

function commonPartOf(earlier: LockInspection, later: LockInspection): LockInspection {
  const tokens = new Set(earlier.holders.map(({ token }) => token));
  const requests = new Set(earlier.queue.map(requestKeyOf));
  const queue = later.queue.filter((waiter) => requests.has(requestKeyOf(waiter)));
  return {
    ...later,
    holders: later.holders.filter(({ token }) => tokens.has(token)),
    queue: queue.map((waiter, at) => ({ ...waiter, position: at + 1 })),
  };
}
