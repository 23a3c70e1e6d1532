import { expect, it } from 'vitest';
import { NodeClock, VirtualTime } from '../../src/testing/index.ts';

it('a message that arrives at the very end of a pause does not overtake those that have waited', () => {
  const time = new VirtualTime();
  const clock = new NodeClock(time);
  const received: number[] = [];
  clock.pause();
  time.at(10, () => clock.unpause());

  for (const ms of [5, 10]) time.at(ms, () => clock.deliver(() => received.push(ms)));
  time.advance(20);

  expect(received).toEqual([5, 10]);
});
