import { pollMsMax } from './waiting.ts';

/**
 * Short times for tests, but long enough for a busy machine. The session TTL is long, so that no stall loses a lock. A
 * test that waits for an expiry, or must outlast one, sets its own.
 */
export const quick = {
  heartbeatInterval: 60,
  electionTimeout: 600,
  sessionTtl: 60_000,
  closeTimeout: 1_500,
  readyTimeout: pollMsMax,
} as const;
