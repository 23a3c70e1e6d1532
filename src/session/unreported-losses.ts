import type { SessionId } from '../commands/index.ts';
import { type Gateway, sessionQuery } from '../gateway/index.ts';

/** A session that no node serves any more, and that the cluster may keep until it expires. */
export interface DetachedSession {
  readonly id: SessionId;
  /** In another cluster, the same id is another session. */
  readonly clusterId: string | undefined;
}

/**
 * The locks that this process has lost or stopped waiting for, while the cluster does not know that yet. Until it does,
 * two of its refusals can be wrong:
 *
 *   - An owner loses its lock and asks for it again. The cluster still sees the old hold, and answers `deadlock`.
 *   - A sticky acquire fails with its session, and the caller tries to attach it. The cluster answers `not-held`, and
 *     then grants the old request.
 */
export class UnreportedLosses {
  /** By the grant or session that has left them. */
  readonly #names = new Map<object, ReadonlySet<string>>();
  /** The sources that go when the cluster says that their session is gone. */
  readonly #detached = new Map<object, DetachedSession>();
  /** Those for which a query is open. */
  readonly #queried = new Set<object>();
  readonly #gateway: Pick<Gateway, 'query' | 'clusterId'>;
  readonly #sessionGone: () => void;
  #removals = 0;

  /** `sessionGone` is called when a query has shown that, so that the refused requests can be repeated. */
  constructor(gateway: Pick<Gateway, 'query' | 'clusterId'>, sessionGone: () => void) {
    this.#gateway = gateway;
    this.#sessionGone = sessionGone;
  }

  /** Changes whenever the cluster has learnt of some. An answer to a request that was sent before may still have seen them. */
  get removals(): number {
    return this.#removals;
  }

  add(source: object, names: Iterable<string>): void {
    this.#names.set(source, new Set(names));
  }

  remove(source: object): void {
    this.#detached.delete(source);
    if (this.#names.delete(source)) this.#removals += 1;
  }

  /** No node will report the end of this session, so the cluster is asked: now, and at each `review` until it is gone. */
  removeWhenGone(source: object, session: DetachedSession): void {
    if (!this.#names.get(source)?.size) return this.remove(source);
    this.#detached.set(source, session);
    this.#query(source, session);
  }

  /** Call it when a session opens or a heartbeat is acknowledged. Without a session, no request waits for the answer. */
  review(): void {
    for (const [source, session] of this.#detached) if (!this.#queried.has(source)) this.#query(source, session);
  }

  has(name: string): boolean {
    for (const names of this.#names.values()) if (names.has(name)) return true;
    return false;
  }

  #query(source: object, { id, clusterId }: DetachedSession): void {
    this.#queried.add(source);
    this.#gateway.query(sessionQuery(id), (outcome) => {
      this.#queried.delete(source);
      const isGone = outcome.ok && (outcome.value === null || this.#gateway.clusterId !== clusterId);
      if (!isGone) return;
      this.remove(source);
      this.#sessionGone();
    });
  }
}
