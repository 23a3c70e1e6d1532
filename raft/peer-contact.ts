/**
 * When a leader last had contact with a peer. An answered heartbeat is contact, unless log entries cannot reach the peer:
 * a leader that gets only small messages through would lead for ever and commit nothing.
 *
 * A missing answer to an append does not show that, because the peer may be busy or have a slow disk, and an election
 * would not make it faster. Nor does one broken connection. So it takes an election timeout in which connections break and
 * no append is answered, although heartbeats are.
 */
export class PeerContact {
  /** The time of the last contact. It is at most `#heardAt`, and falls only when the peer is found to be stuck. */
  #at: number;
  /** The time of the last answer of any kind. It never falls. */
  #heardAt: number;
  /**
   * When a connection broke for the first time since `recordContact`; undefined if none did. It begins anew with each
   * break while the peer does not answer heartbeats either.
   */
  #failingSince: number | undefined;
  /**
   * Connections have kept breaking for so long that answered heartbeats do not move `#at`. Only `recordContact` clears
   * it.
   */
  #isStuck = false;

  constructor(at: number) {
    this.#at = at;
    this.#heardAt = at;
  }

  /** Time of the last contact. */
  get at(): number {
    return this.#at;
  }

  /** Time of the last answer of any kind. */
  get heardAt(): number {
    return this.#heardAt;
  }

  /** The peer voted for this leader, answered an append or received a snapshot. */
  recordContact(now: number): void {
    this.#at = now;
    this.#heardAt = now;
    this.#failingSince = undefined;
    this.#isStuck = false;
  }

  /** The peer answered a heartbeat. */
  recordHeartbeat(now: number): void {
    this.#heardAt = now;
    if (!this.#isStuck) this.#at = now;
  }

  /** A connection to the peer broke. After `timeoutMs` of such failures, heartbeats do not count any more. */
  broke(now: number, timeoutMs: number): void {
    // If heartbeats are not answered either, the whole peer is out of reach. Its return is a new beginning.
    if (now - this.#heardAt >= timeoutMs) this.#failingSince = now;
    this.#failingSince ??= now;
    if (now - this.#failingSince < timeoutMs) return;
    this.#isStuck = true;
    this.#at = Math.min(this.#at, this.#failingSince);
  }
}
