import { expect, it, vi } from 'vitest';
import { PendingAcquire } from './process.ts';
import { exclusive, standby } from './standby.ts';

const secret = 'a'.repeat(32);

it('a delayed take-over does not take the hold from a later one, although the process has changed its session', () => {
  const { a, rival, ask, pass, extend, sessions, holders } = standby({ storedMax: 20 });
  new PendingAcquire(rival, { name: 'x', parts: exclusive('x'), options: { secret }, waits: true, limitMs: undefined });
  ask('long');
  const submit = vi.spyOn(a.gateway, 'submit').mockImplementationOnce(() => undefined);
  const earlier = ask('x', { takesOver: { secret, token: undefined } });
  const delayed = submit.mock.calls.slice(0, 1);
  extend(20);
  ask('opens the next session');
  const later = ask('x', { takesOver: { secret, token: undefined } });
  expect([sessions(), earlier.summary, later.summary]).toEqual([2, 'open', 'granted']);

  for (const [request] of delayed) a.gateway.submit(request);
  pass();

  expect([earlier.summary, later.hold.isHeld]).toEqual(['failed:NOT_HELD', true]);
  expect(holders('x').map(({ token }) => token)).toEqual([later.hold.token]);
});
