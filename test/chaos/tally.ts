/** Counts the operations of a run. */
export class Tally {
  /** All operations, including those with an unknown outcome. */
  operations = 0;
  /** All requests that were granted. */
  acquires = 0;
  /** Grants of locks that had another holder or waiter at the time of the request. */
  contended = 0;
  /** Grants to another process than the last one. */
  handOvers = 0;
  /** Requests that were certainly refused or timed out. */
  refused = 0;
  /** Calls that certainly had no effect. */
  failed = 0;
  unknown = 0;
  /** Guarded writes with an old token. */
  staleWrites = 0;
  /** Holds of a witness that were still there after a power loss. */
  survivors = 0;
  /** Holds that their holders reported as lost. */
  losses = 0;
  /** Leases that were taken, and confirmed extensions. The other counts leave these calls out. */
  leases = 0;
  extendedLeases = 0;
  extendedHolds = 0;
  /** Sessions that a sample of the queues showed as disconnected, as passed over, and as connected again. */
  disconnectedWaiters = 0;
  passedOverWaiters = 0;
  returnedWaiters = 0;
  /** Blocks of the event loop by a holder, in a process with a thread. */
  blocks = 0;
  /** Those that were longer than the session TTL. */
  longBlocks = 0;
  /** Those of them at whose end the lock was still held. */
  keptThroughLongBlocks = 0;
}
