import { expect, it } from 'vitest';
import { Ownership, type OwnershipContext } from '../../../src/api/partitions/ownership.ts';
import { LockLostError } from '../../../src/errors.ts';
import { testLogger } from '../../../src/platform/index.ts';
import type { Hold, HoldListener } from '../../../src/session/index.ts';
import { VirtualClock } from '../virtual-clock.ts';

it('an ownership that close has lost ends only when its lock has passed on, also if that takes over a session TTL', async () => {
  const clock = new VirtualClock();
  const context = {
    clock,
    logger: testLogger,
    pool: { ttlMs: 1_000 },
    working: new Map(),
  } as unknown as OwnershipContext;
  let listener: HoldListener | undefined;
  const listen = (given: HoldListener): void => {
    listener = given;
  };
  const hold = { name: 'p/partition/0', isHeld: true, isGone: false, isKept: false, listen, workFor: () => undefined };
  let hasEnded = false;
  const begun = Promise.withResolvers<void>();
  const ownership = new Ownership(hold as unknown as Hold, context, () => {
    hasEnded = true;
  });
  ownership.run(0, () => new Promise(() => begun.resolve()), undefined);
  await begun.promise;

  Object.assign(hold, { isHeld: false, isGone: true, isKept: true });
  listener?.lost(new LockLostError('closed', { reason: 'closed' }));
  clock.time.runTo(5_000);
  expect(hasEnded).toBe(false);
  hold.isKept = false;
  clock.time.runTo(6_000);

  expect(hasEnded).toBe(true);
});
