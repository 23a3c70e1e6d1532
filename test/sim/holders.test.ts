import { expect, it } from 'vitest';
import { type Holder, Holders } from './holders.ts';

const holder = (token: number, more: Partial<Holder> = {}): Holder => ({
  name: 'lock',
  token,
  share: 1,
  isReliedOn: () => true,
  ...more,
});

it('reports more than the whole of a lock', () => {
  const holders = new Holders();

  const verdicts = [1, 2, 3].map((token) => holders.add(holder(token, { share: 0.5 })));

  expect(verdicts).toEqual([undefined, undefined, 'lock is held at once with the tokens 1,2,3']);
});

it('counts no hold of another lock, none that is excused, and none that nobody relies on', () => {
  const holders = new Holders();
  holders.add(holder(1, { name: 'other' }));
  holders.add(holder(2));

  expect(holders.add(holder(3, { isReliedOn: () => false }))).toBeUndefined();
  expect(holders.add(holder(4), ({ token }) => token !== 2)).toBeUndefined();
});

it('counts a hold again when its doubt has ended', () => {
  const holders = new Holders();
  let isHeld = false;
  holders.add(holder(1, { isReliedOn: () => isHeld }));
  isHeld = true;

  expect(holders.add(holder(2))).toContain('1,2');
});
