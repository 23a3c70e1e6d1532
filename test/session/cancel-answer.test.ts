import { expect, it } from 'vitest';
import { simulatedProcesses } from './process.ts';
import { ScriptedProcess } from './sending/scripted-process.ts';

it('a grant that is reported only by the answer to its cancel passes to the next waiter', () => {
  const { clock, process } = simulatedProcesses();
  const [holder, waiter, next] = [process(), process(), process()];
  const held = holder.acquire('x');
  clock.pass(10);
  waiter.gateway.losesAnswersTo = 1;
  const waiting = waiter.acquire('x');
  clock.pass(10);
  held.hold.release(() => undefined);
  clock.pass(10);

  waiting.acquisition.giveUp({ kind: 'timeout' });
  const asked = next.acquire('x');
  clock.pass(100);

  expect(waiting.summary).toBe('given-up:timeout:applied');
  expect(asked.summary).toBe('granted');
});

it.each([
  { isBusy: true, isUnanswered: undefined },
  { isBusy: false, isUnanswered: true },
])('a timeout blames the lock only if the request was queued: $isBusy', ({ isBusy, isUnanswered }) => {
  const { clock, process } = simulatedProcesses();
  const waiter = process();
  if (isBusy) process().acquire('x');
  waiter.acquire('warm');
  clock.pass(10);

  // A slow request is overtaken by its cancel.
  waiter.gateway.latencyMs = isBusy ? 1 : 100;
  const asked = waiter.acquire('x', { limitMs: 20 });
  waiter.gateway.latencyMs = 1;
  clock.pass(200);

  expect(asked.summary).toBe('given-up:timeout:not-applied');
  expect(asked.outcome?.kind === 'given-up' && asked.outcome.isUnanswered).toBe(isUnanswered);
});

it.each([
  { answer: { kind: 'busy' }, isUnanswered: undefined },
  { answer: { kind: 'deadlock', cycle: [] }, isUnanswered: undefined },
  { answer: { kind: 'queue-full', name: 'x', max: 1 }, isUnanswered: undefined },
  { answer: { kind: 'limit-exceeded', limit: 'holds per session', max: 2 }, isUnanswered: true },
  { answer: { kind: 'limit-exceeded', limit: 'waiters per session', max: 2 }, isUnanswered: undefined },
  { answer: { kind: 'fenced', highest: 7 }, isUnanswered: true },
] as const)('a timeout blames the lock only if a late refusal shows that it is busy: $answer', (expected) => {
  const p = new ScriptedProcess();
  const call = p.acquire('x', { limitMs: 20 });
  const request = p.take();
  p.clock.pass(20);

  p.answer(request, expected.answer);

  expect(call.outcome).toMatchObject({ kind: 'given-up', outcome: 'not-applied', isUnanswered: expected.isUnanswered });
});

it('a caller whose grant has crossed its cancel is told only when the lock is free again', () => {
  const { clock, cluster, process } = simulatedProcesses();
  const waiter = process();
  waiter.acquire('warm');
  clock.pass(10);
  const asked = waiter.acquire('x');
  clock.pass(1);

  asked.acquisition.giveUp({ kind: 'timeout' });
  for (let ms = 0; ms < 10 && asked.outcome === undefined; ms += 1) clock.pass(1);

  expect(asked.summary).toBe('given-up:timeout:applied');
  expect(cluster.table.views.inspect('x')).toBeUndefined();
});
