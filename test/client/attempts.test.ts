import { expect, it } from 'vitest';
import { Attempts } from '../../src/client/attempts.ts';
import type { Link } from '../../src/client/link.ts';
import { VirtualClock } from '../api/virtual-clock.ts';

it('the limit of overlapping attempts grows beyond the minimum of a crowded cluster', () => {
  const clock = new VirtualClock();
  const attempts = new Attempts(clock);
  const begin = (): Link => {
    const link = { endpoint: 'a:1' } as Link;
    attempts.begin('a:1', 6_000, () => link);
    return link;
  };
  let former = begin();
  const limits = Array.from({ length: 4 }, () => {
    const next = begin();
    clock.pass(attempts.limitOf(former));
    attempts.failed(former);
    former = next;
    return attempts.limitOf(next);
  });

  expect([Math.min(...limits), Math.max(...limits)]).toEqual([6_000, 8_000]);
});
