import { expect, it } from 'vitest';
import { type Lead, LeaderWork } from '../../../src/api/election/leader-work.ts';
import { Leadership } from '../../../src/api/election/leadership.ts';
import { simulatedProcesses, ttlMs } from '../../session/process.ts';

const silent = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} };

/** Runs all pending callbacks. */
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

const setUp = (lead: Lead) => {
  const { clock, process } = simulatedProcesses();
  const one = process();
  const asked = one.acquire('x');
  clock.pass(10);
  const term = new LeaderWork(
    new Leadership(asked.hold, { logger: silent, ttlMs, verify: async () => true, pool: { outage: undefined } }, 'v'),
    lead,
  );
  const outcomes: unknown[] = [];
  const run = (): void => term.run((failure) => outcomes.push(failure?.error));
  const lose = (): void => {
    one.gateway.cut();
    clock.pass(2 * ttlMs);
  };
  return { term, outcomes, run, lose };
};

/** Works until it must stop, and rejects with the reason. */
const untilStopped: Lead = (_, stop) =>
  new Promise((_resolve, reject) => stop.addEventListener('abort', () => reject(stop.reason)));

it('ends with its work, and with its error', async () => {
  const well = setUp(() => 5);
  const badly = setUp(() => {
    throw new Error('mine');
  });
  well.run();
  badly.run();
  const atOnce = [...well.outcomes, ...badly.outcomes];
  await turn();

  expect([atOnce, well.outcomes]).toEqual([[], [undefined]]);
  expect(badly.outcomes).toEqual([expect.objectContaining({ message: 'mine' })]);
});

it('signals its work to stop when the leadership is lost, with the reason', async () => {
  const reasons: unknown[] = [];
  const { outcomes, run, lose } = setUp(async (leadership, stop) => {
    stop.addEventListener('abort', () => reasons.push(stop.reason, leadership.isHeld));
    await untilStopped(leadership, stop);
  });
  run();
  await turn();

  lose();
  await turn();

  expect(reasons).toEqual([expect.objectContaining({ code: 'LOCK_LOST' }), false]);
  expect(outcomes).toEqual([undefined]);
});

it('does not start its work if the leadership was already lost or stopped', async () => {
  let begun = 0;
  const lead: Lead = () => {
    begun += 1;
  };
  const [lost, stopped] = [setUp(lead), setUp(lead)];
  lost.lose();
  lost.run();
  stopped.run();
  stopped.term.stop('now');
  await turn();

  expect(begun).toBe(0);
  expect([lost.outcomes, stopped.outcomes]).toEqual([[undefined], [undefined]]);
});

it.each([
  ['an abort error', new DOMException('aborted', 'AbortError')],
  ['an error that has the reason as its cause', new Error('cancelled', { cause: 'the reason' })],
  ['the reason itself', 'the reason'],
])('treats %s after a stop as a normal end', async (_, error) => {
  const { term, outcomes, run } = setUp(
    (_leadership, stop) => new Promise((_resolve, reject) => stop.addEventListener('abort', () => reject(error))),
  );
  run();
  await turn();

  term.stop('the reason');
  await turn();

  expect(outcomes).toEqual([undefined]);
});

it('reports any other error after a stop, and an abort error before a stop', async () => {
  const early = setUp(() => Promise.reject(new DOMException('aborted', 'AbortError')));
  const late = setUp(
    (_leadership, stop) =>
      new Promise((_resolve, reject) => stop.addEventListener('abort', () => reject(new Error('mine')))),
  );
  early.run();
  late.run();
  await turn();
  late.term.stop('the reason');
  await turn();

  expect(early.outcomes).toEqual([expect.objectContaining({ name: 'AbortError' })]);
  expect(late.outcomes).toEqual([expect.objectContaining({ message: 'mine' })]);
});
