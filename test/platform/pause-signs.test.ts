import { describe, expect, it } from 'vitest';
import type { Clock } from '../../src/platform/index.ts';
import { SessionLiveness } from '../../src/session/session-liveness.ts';
import { VirtualClock } from '../api/virtual-clock.ts';
import { ttlMs } from '../session/process.ts';

/** Clocks of which one tells the uptime with that many digits. */
const rounded = (clock: VirtualClock, digits: () => number): Clock => ({
  now: () => clock.now(),
  wall: () => clock.now(),
  uptime: () => Math.floor(clock.uptime() * 10 ** digits()) / 10 ** digits(),
  after: (ms, fire) => clock.after(ms, fire),
  soon: (run) => clock.soon(run),
});

describe('an uptime in whole seconds, as macOS reports it', () => {
  it('does not count as a clock jump when it advances by one second', () => {
    const clock = new VirtualClock();
    const liveness = new SessionLiveness(
      rounded(clock, () => 0),
      ttlMs,
      clock.now(),
    );

    const jumps = Array.from({ length: 500 }, () => {
      clock.pass(37);
      return liveness.observe();
    });

    expect(jumps).not.toContain(true);
  });

  it('reveals a suspend that is longer than the margin plus one step', () => {
    const clock = new VirtualClock();
    const liveness = new SessionLiveness(
      rounded(clock, () => 0),
      ttlMs,
      clock.now(),
    );
    clock.pass(100);

    clock.jump({ uptimeMs: 3_100 });

    expect(liveness.observe()).toBe(true);
  });

  it('is distinguished from a fractional uptime that happens to be whole', () => {
    const clock = new VirtualClock();
    let digits = 2;
    const liveness = new SessionLiveness(
      rounded(clock, () => digits),
      1_000,
      clock.now(),
    );
    clock.pass(130);
    liveness.observe();

    // More than the margin of 200 ms, and less than the step of an uptime in whole seconds.
    clock.pass(10);
    digits = 0;
    clock.jump({ uptimeMs: 1_000 - ((clock.uptime() * 1_000) % 1_000) });

    expect(liveness.observe()).toBe(true);
  });
});
