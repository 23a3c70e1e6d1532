import type { ForwardHandlers } from '../../../src/node/forwarding/forwarder.ts';

/** Handlers that ignore everything. A test replaces those that it looks at. */
export const idleHandlers: ForwardHandlers = {
  requests: { takeOutbox: () => [], takeBeats: () => [], receipt: () => {}, beatsAcknowledged: () => {} },
  proposals: { take: () => {} },
  waiting: { forwarded: () => {} },
  reads: { whenApplied: (_, run) => run() },
  revocations: { of: () => undefined },
  deadlines: { beat: () => {} },
  administer: () => {},
  address: () => {},
  presence: () => {},
  overdue: () => {},
  malformed: () => {},
  wake: () => {},
};
