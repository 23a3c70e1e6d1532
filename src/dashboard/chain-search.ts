import type { LockInspection } from '../api/queries/index.ts';
import type { Chain } from './answers.ts';
import type { LockReads } from './lock-reads.ts';
import type { OpenWaits } from './open-waits.ts';
import { requestKeyOf, type WaiterView } from './parties.ts';
import { type Path, type Place, taskOf, WaitGraph } from './wait-graph.ts';
import type { WaitIndex } from './wait-index.ts';

/** The most locks that the chains of one answer lead through. A deadlock among them can have each read twice. */
const locksMax = 40;

/**
 * Events do not name owners, so a queue is read once after each new request. This is the most queues that are read for that
 * in one answer. The next answers go on with the others.
 */
const unreadMax = 100;

interface ChainSearchDeps {
  readonly reads: LockReads;
  readonly waits: OpenWaits;
  /** Whether `waits` may lack requests. */
  readonly isPartial: boolean;
  /** A chain counts as whole without the requests that began to wait after this time, in milliseconds since 1970. */
  readonly newAfter: number;
}

/** What the search for one chain has seen. */
interface Progress {
  /** By lock: how many requests of its queue were followed. */
  readonly followed: Map<string, number>;
  isWhole: boolean;
}

/** Reads the locks that requests wait for, directly or through others, and finds their chains. Use it for one answer. */
export class ChainSearch {
  readonly #deps: ChainSearchDeps;
  readonly #names = new Set<string>();
  #index: WaitIndex | undefined;
  /** Resolves to whether the owners of all waits are known. */
  #ownersRead: Promise<boolean> | undefined;

  constructor(deps: ChainSearchDeps) {
    this.#deps = deps;
  }

  /** Adds the chain to each of these requests. Their locks must be from `reads`. */
  async chainsOf(starts: readonly Place[]): Promise<readonly (Place & { readonly chain: Chain })[]> {
    for (const { lock } of starts) this.#names.add(lock.name);
    // Side by side, so that one long chain does not use up the reads of the others.
    const searches = await Promise.all(
      starts.map(async (start) => {
        const progress: Progress = { followed: new Map(), isWhole: true };
        await this.#follow(start.lock.name, (waiter) => waiter === start.waiter, progress);
        return { start, ...progress };
      }),
    );
    const locks = [...this.#names].map(async (name) => {
      const lock = await this.#deps.reads.of(name);
      const count = Math.max(...searches.map(({ followed }) => followed.get(name) ?? 0));
      return { ...lock, queue: lock.queue.slice(0, count) };
    });
    const graph = new WaitGraph(await Promise.all(locks));
    const lasting = starts.some(({ waiter }) => graph.isStuck(waiter)) ? await this.#lastingPartOf(graph) : graph;
    return searches.map(({ start, isWhole }) => {
      const path = graph.pathFrom(start);
      const isSure = path.end === 'deadlock' ? lasting.isStuck(start.waiter) : isWhole;
      return { ...start, chain: { steps: path.steps, skipped: 0, end: isSure ? this.#endOf(path) : { kind: 'cut' } } };
    });
  }

  get #waitIndex(): WaitIndex {
    this.#index ??= this.#deps.waits.index;
    return this.#index;
  }

  #endOf({ steps, end, holder }: Path): Chain['end'] {
    const held = steps.at(-1)?.lock;
    const lock = holder === undefined || held === undefined ? undefined : this.#waitIndex.lockOfProcess(holder, held);
    return lock === undefined ? { kind: end } : { kind: 'no-owner', lock };
  }

  /** Reads a lock, and then those that its holders, the wanted requests, and all requests ahead of them wait for. */
  async #follow(name: string, isWanted: (waiter: WaiterView) => boolean, progress: Progress): Promise<void> {
    if (!this.#names.has(name) && this.#names.size >= locksMax) {
      progress.isWhole = false;
      return;
    }
    this.#names.add(name);
    const lock = await this.#deps.reads.of(name);
    const [from, to] = [progress.followed.get(name) ?? 0, lock.queue.findLastIndex(isWanted) + 1];
    if (to <= from) return;
    progress.followed.set(name, to);
    if (from === 0) await this.#followHolders(lock, progress);
    for (const waiter of lock.queue.slice(from, to).reverse()) {
      const isSame = ({ session, sequence }: WaiterView): boolean =>
        session === waiter.session && sequence === waiter.sequence;
      for (const other of this.#waitIndex.locksOfRequest(waiter)) {
        if (other !== name) await this.#follow(other, isSame, progress);
      }
    }
  }

  async #followHolders({ holders }: LockInspection, progress: Progress): Promise<void> {
    for (const owner of new Set(holders.flatMap((holder) => taskOf(holder) ?? []))) {
      this.#ownersRead ??= this.#readOwners();
      if (!(await this.#ownersRead)) progress.isWhole = false;
      for (const name of this.#waitIndex.locksOfOwner(owner)) {
        await this.#follow(name, (waiter) => waiter.owner === owner, progress);
      }
    }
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
