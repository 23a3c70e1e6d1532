import { BoundedMap } from '../platform/index.ts';

/** The most sessions that are remembered. */
const sessionsMax = 120_000;

/** What never changes in a session. */
interface SessionFacts {
  readonly label: string;
  readonly ttlMs: number;
}

/** The labels and TTLs of sessions, also of some that have ended. */
export class KnownSessions {
  readonly #facts = new BoundedMap<number, SessionFacts>(sessionsMax);
  #clusterId: string | undefined;

  /** A client can follow a restored or newly founded cluster, which numbers its sessions anew. */
  useCluster(clusterId: string): void {
    if (this.#clusterId !== undefined && clusterId !== this.#clusterId) this.#facts.clear();
    this.#clusterId = clusterId;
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
