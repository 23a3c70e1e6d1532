import { expect, it } from 'vitest';
import { Boundary, ttlMs } from './boundary.ts';

it('the ticks of a thread do not fill the port while the application stays blocked', () => {
  const boundary = new Boundary({ blockMsMax: 0 });
  const { thread, time } = boundary;
  boundary.hold();
  const atStart = thread.sentBatches;
  boundary.block(3 * ttlMs);
  const afterDeadline = thread.sentBatches;

  time.advance(100 * ttlMs);

  expect(afterDeadline).toBeGreaterThan(atStart);
  expect(thread.sentBatches).toBe(afterDeadline);
});

it('a thread sends the tick that ends its own stall, however long the application has been blocked', () => {
  const boundary = new Boundary({ blockMsMax: 0 });
  const { thread, time } = boundary;
  boundary.hold();
  boundary.block(1.5 * ttlMs);
  thread.clock.pause();
  time.advance(10 * ttlMs);
  const duringStall = thread.sentBatches;

  thread.clock.unpause();
  time.advance(ttlMs);

  expect(thread.sentBatches).toBe(duringStall + 1);
});
