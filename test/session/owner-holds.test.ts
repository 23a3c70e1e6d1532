import { expect, it } from 'vitest';
import { LockLostError } from '../../src/errors.ts';
import { OwnerHolds } from '../../src/session/owner-holds.ts';
import { collectGarbage } from '../garbage.ts';

function lose(owners: OwnerHolds, text: string) {
  const refusal = () => new LockLostError(text, { reason: 'overdue' });
  const forget = owners.noteLoss({ name: 'x', owner: 'worker', isWorking: false, refusal });
  return { forget, refusal: new WeakRef(refusal) };
}

it('refuses a reentry with the newest loss, until each lost handle is released', () => {
  const owners = new OwnerHolds();
  const [first, second] = [lose(owners, 'first'), lose(owners, 'second')];

  first.forget();
  first.forget();
  expect(owners.refusalOfReentry('x', 'worker')?.message).toBe('second');
  second.forget();
  expect(owners.refusalOfReentry('x', 'worker')).toBeUndefined();
});

it('keeps nothing of an earlier loss of the same owner and lock, although its handle is never released', async () => {
  const owners = new OwnerHolds();
  const { refusal } = lose(owners, 'first');
  lose(owners, 'second');

  await collectGarbage();

  expect([refusal.deref(), owners.refusalOfReentry('x', 'worker')?.message]).toEqual([undefined, 'second']);
});
