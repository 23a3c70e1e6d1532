import type { ClusterEvent } from '../gateway/index.ts';
import { BoundedMap } from '../platform/index.ts';

/** The most sessions that are remembered. */
const sessionsMax = 120_000;

/** The most holds without a session that are remembered. */
const sessionlessMax = 20_000;

/** What never changes in a session. */
interface SessionFacts {
  readonly label: string;
  readonly ttlMs: number;
}

/** The labels and TTLs of sessions, also of some that have ended, and what holds a lock without a session. */
export class KnownSessions {
  readonly #facts = new BoundedMap<number, SessionFacts>(sessionsMax);
  /** By fencing token. */
  readonly #sessionless = new BoundedMap<number, 'a lease' | 'a sticky hold'>(sessionlessMax);
  #clusterId: string | undefined;

  /** A client can follow a restored or newly founded cluster, which numbers its sessions anew. */
  useCluster(clusterId: string): void {
    if (this.#clusterId !== undefined && clusterId !== this.#clusterId) this.#facts.clear();
    this.#clusterId = clusterId;
  }

  take(event: ClusterEvent): void {
    if (event.kind === 'session-opened') this.add(event);
    if (event.kind === 'granted' && event.session === 0) this.#sessionless.set(event.token, 'a lease');
    if (event.kind === 'orphaned') this.#sessionless.set(event.token, 'a sticky hold');
  }

  /** Like `nameOf`, for the session of an event. Session 0 is none, and stands for leases and orphaned sticky holds. */
  partyOf({ session, token = 0 }: { readonly session: number; readonly token?: number }): string {
    return session === 0 ? (this.#sessionless.get(token) ?? 'a lease or sticky hold') : this.nameOf(session);
  }

  add({ session, label, ttlMs }: SessionFacts & { readonly session: number }): void {
    this.#facts.set(session, { label, ttlMs });
  }

  /** The label with the number of the session, or only the number if there is no label. */
  nameOf(session: number): string {
    const label = this.#facts.get(session)?.label ?? '';
    return label === '' ? `session ${session}` : `${label} (session ${session})`;
  }

  ttlMsOf(session: number): number | undefined {
    return this.#facts.get(session)?.ttlMs;
  }
}
