import { expect, it } from 'vitest';
import { LockLostError, NotHeldError, TimeoutError } from '../../src/errors.ts';
import type { Hold } from '../../src/session/holds/hold.ts';
import { simulatedProcesses, ttlMs } from './process.ts';

const setUp = () => {
  const { clock, cluster, process } = simulatedProcesses();
  const one = process();
  const asked = one.acquire('x');
  clock.pass(10);
  const { hold } = asked;
  const outcomes: unknown[] = [];
  const proclaim = (value: string, by: Hold = hold): void =>
    void by.proclaim({ value, limitMs: ttlMs }, (error) => outcomes.push(error ?? value));
  const shown = () => cluster.table.views.inspect('x')?.holders.map(({ metadata }) => metadata);
  return { clock, cluster, one, hold, outcomes, proclaim, shown };
};

it('a value is visible to queries once it is confirmed', () => {
  const { clock, outcomes, proclaim, shown } = setUp();

  proclaim('a');
  const before = [...outcomes];
  clock.pass(10);

  expect([before, outcomes, shown()]).toEqual([[], ['a'], ['a']]);
});

it('values are never reordered, whatever messages are lost, and intermediate values are skipped', () => {
  const { clock, one, outcomes, proclaim, shown } = setUp();
  one.gateway.cut();
  for (const value of ['a', 'b', 'c', 'd']) proclaim(value);
  clock.pass(10);

  one.gateway.heal();
  clock.pass(100);

  expect(outcomes).toEqual(['a', 'b', 'c', 'd']);
  expect(shown()).toEqual(['d']);
  expect(one.pool.isIdle).toBe(false);
});

it('sends one request at a time', () => {
  const { clock, cluster, proclaim } = setUp();
  const before = cluster.table.appliedIndex;

  for (let at = 0; at < 100; at += 1) proclaim(String(at));
  clock.pass(100);

  expect(cluster.table.appliedIndex - before).toBe(2);
});

it('an unconfirmed value has an unknown outcome, and a value queued behind it is never sent', () => {
  const { clock, one, outcomes, proclaim } = setUp();
  one.gateway.losesAnswersTo = 2;
  proclaim('a');
  proclaim('b');

  clock.pass(ttlMs);

  expect(outcomes).toEqual([expect.any(TimeoutError), expect.any(TimeoutError)]);
  expect(outcomes).toMatchObject([{ outcome: 'unknown' }, { outcome: 'not-applied' }]);
});

it('a released hold has no value', () => {
  const { clock, hold, outcomes, proclaim } = setUp();
  hold.release(() => undefined);
  proclaim('a');
  clock.pass(10);

  expect(outcomes).toEqual([expect.any(NotHeldError)]);
});

it('a value that is in flight at the release is applied first, or refused', () => {
  const { clock, hold, outcomes, proclaim } = setUp();
  proclaim('a');
  proclaim('b');
  hold.release(() => undefined);
  clock.pass(10);

  expect(outcomes).toEqual(['a', expect.any(NotHeldError)]);
});

it('proclamations fail with the loss of the hold when its session ends', () => {
  const { clock, one, hold, outcomes, proclaim } = setUp();
  one.gateway.cut();
  clock.pass(ttlMs / 2);
  proclaim('a');
  proclaim('b');

  clock.pass(ttlMs);
  proclaim('c');

  expect(outcomes).toEqual([hold.loss, hold.loss, hold.loss]);
  expect(hold.loss).toBeInstanceOf(LockLostError);
  expect(hold.loss?.outcome).toBe('unknown');
});

it('a queued value whose call has timed out is not sent when the cluster answers again', () => {
  const { clock, one, hold, outcomes, proclaim, shown } = setUp();
  one.gateway.cut();
  proclaim('a');
  hold.proclaim({ value: 'b', limitMs: 10 }, (error) => outcomes.push(error));
  clock.pass(20);

  one.gateway.heal();
  clock.pass(100);

  expect(outcomes).toMatchObject([{ outcome: 'not-applied' }, 'a']);
  expect(shown()).toEqual(['a']);
});
