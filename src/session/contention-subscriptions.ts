import type { HoldName, SessionId } from '../commands/index.ts';
import type { Gateway } from '../gateway/index.ts';

/** A hold whose handle listens for `contended`, or that callers of this process share. */
export interface WatchedHold extends HoldName {
  /** A request waits for the lock. */
  emitContended(): void;
}

/** The holds of one session that are told when a request waits for them. */
export class ContentionSubscriptions {
  readonly #gateway: Gateway;
  readonly #session: () => SessionId | undefined;
  readonly #holds = new Set<WatchedHold>();

  constructor(gateway: Gateway, session: () => SessionId | undefined) {
    this.#gateway = gateway;
    this.#session = session;
  }

  add(hold: WatchedHold): void {
    const session = this.#session();
    this.#holds.add(hold);
    if (session !== undefined) this.#gateway.watchHold(session, nameOf(hold));
  }

  remove(hold: WatchedHold): void {
    const session = this.#session();
    this.#holds.delete(hold);
    // All entries of a reentrant lock, and all turns of a shared hold, are one hold in the cluster.
    if (session === undefined || this.#at(hold.token).length > 0) return;
    this.#gateway.unwatchHold(session, nameOf(hold));
  }

  emit({ token }: HoldName): void {
    for (const hold of this.#at(token)) hold.emitContended();
  }

  #at(token: number): readonly WatchedHold[] {
    return [...this.#holds].filter((hold) => hold.token === token);
  }
}

const nameOf = ({ name, token }: WatchedHold): HoldName => ({ name, token });
