import { expect, it } from 'vitest';
import { diagnose } from '../../src/session/losses/diagnosis.ts';
import { EvidenceRecord } from '../../src/session/losses/evidence-record.ts';

const leaderless = { code: 'NOT_READY', kind: 'leaderless', text: 'node a knows no leader' };

/** No heartbeat is acknowledged. The thread ticks twice a second, and reports no leader during the election. */
function causeAfterElection(fromMs: number, lengthMs: number) {
  const [ttlMs, tickMs, deadline] = [15_000, 500, 13_500];
  let now = 0;
  const deps = {
    ttlMs,
    clock: { now: () => now },
    gateway: { thread: { tickMs, blockMsMax: 0 } },
    outage: () => (now >= fromMs && now < fromMs + lengthMs ? leaderless : undefined),
  };
  const liveness = { confirmedAt: 0, deadline, intervalMs: 3_000, measureSuspendMs: () => 0 };
  const record = new EvidenceRecord(deps as never, liveness as never);
  record.onOpened();
  for (now = tickMs; now < deadline; now += tickMs) record.onThreadTick();
  return diagnose(record.read()).kind;
}

const starts = [5_000, 5_500, 6_000, 6_500];

it.each(starts)('does not blame an election at %i ms that lasts less than a quarter of an interval', (fromMs) => {
  expect(causeAfterElection(fromMs, 600)).toBe('unclear');
});

it.each(starts)('blames a long election at %i ms', (fromMs) => {
  expect(causeAfterElection(fromMs, 2_000)).toBe('leaderless');
});

it('keeps the finding of a tick that arrives just after the timer has read that of the previous one', () => {
  const cutOff = { code: 'NOT_READY', kind: 'unreachable', text: 'it hears from no other node' };
  let [now, found] = [7_000, leaderless];
  const deps = { clock: { now: () => now }, gateway: { thread: { tickMs: 500 } }, outage: () => found };
  const liveness = { confirmedAt: 0, deadline: 13_500, intervalMs: 3_000, measureSuspendMs: () => 0 };
  const record = new EvidenceRecord(deps as never, liveness as never);
  record.onBeatScheduled(10_000);

  [now, found] = [7_001, cutOff];
  record.onThreadTick();

  now = 60_000;
  expect(record.read().samples).toEqual([{ at: 7_000, outage: cutOff }]);
});
