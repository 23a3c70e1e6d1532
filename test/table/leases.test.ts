import { expect, it } from 'vitest';
import { leaseLimitMs } from '../../src/commands/index.ts';
import { acquire, acquireAll, exclusive, harnessWith, limitsOf } from './table-harness.ts';

const lease = { session: 3, mark: 0, name: 'x', id: 'ann' };

it('a lease does not get a free lock for which a request waits', () => {
  const harness = harnessWith(3);
  harness.ask(acquire([1, 1], 'y'));
  harness.ask(acquireAll([2, 1], [exclusive('x'), exclusive('y')]));

  expect(harness.ask({ ...lease, kind: 'take-lease', sequence: 1, ttlMs: 1_000 })).toEqual({ kind: 'busy' });
});

it('a time record leaves a lease the whole time of an extension that may have come just before it', () => {
  const harness = harnessWith(3);
  harness.ask({ ...lease, kind: 'take-lease', sequence: 1, ttlMs: 60_000 });
  harness.apply({ kind: 'time-passed', fromMs: 0, ms: 1_000 });
  harness.ask({ ...lease, kind: 'extend-lease', sequence: 2, ttlMs: 30_000 });

  harness.apply({ kind: 'time-passed', fromMs: 1_000, ms: 50_000 });
  harness.restart();

  expect(limitsOf(harness.table)).toMatchObject([{ remainingMs: leaseLimitMs(30_000) }]);
});
