import { expect, it } from 'vitest';
import { NodeClock, VirtualTime } from '../../../src/testing/index.ts';
import { Processor } from './processor.ts';

it('messages wait until all work is paid for, and are then handled together and in order', () => {
  const time = new VirtualTime();
  const clock = new NodeClock(time);
  const processor = new Processor(time, clock);
  const handled: string[] = [];
  const handle = (sentAt: number): void => {
    handled.push(`${sentAt} at ${time.now}`);
    processor.spend(10);
  };

  for (const ms of [0, 1, 2, 15, 100]) time.at(ms, () => clock.deliver(() => handle(ms)));
  time.advance(200);

  expect(handled).toEqual(['0 at 0', '1 at 10', '2 at 10', '15 at 30', '100 at 100']);
});
