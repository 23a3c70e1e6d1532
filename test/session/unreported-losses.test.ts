import { expect, it } from 'vitest';
import type { Gateway, QueryOutcome } from '../../src/gateway/index.ts';
import { UnreportedLosses } from '../../src/session/unreported-losses.ts';

const exists: QueryOutcome = { ok: true, value: true, appliedIndex: 1 };
const gone: QueryOutcome = { ok: true, value: null, appliedIndex: 1 };
const failed: QueryOutcome = { ok: false, failure: { code: 'CONNECTION', text: 'no node answers' } };

/** A session of the cluster `first` has ended with these locks. `open` has the callbacks of the unanswered queries. */
function detached(names: readonly string[]) {
  const open: ((outcome: QueryOutcome) => void)[] = [];
  const query: Gateway['query'] = (_query, done) => void open.push(done);
  const gateway = { clusterId: 'first', query };
  const losses = new UnreportedLosses(gateway, () => {});
  const session = {};
  losses.add(session, names);
  losses.removeWhenGone(session, { id: 7, clusterId: 'first' });
  return { losses, gateway, open };
}

it.each([
  { answer: 'that it exists', outcome: exists },
  { answer: 'a failure', outcome: failed },
])('keeps the locks of a session after $answer, and asks again until it is gone', ({ outcome }) => {
  const { losses, open } = detached(['x']);
  open.shift()?.(outcome);
  expect([losses.has('x'), open.length]).toEqual([true, 0]);

  losses.review();
  open.shift()?.(gone);
  losses.review();

  expect([losses.has('x'), open.length]).toEqual([false, 0]);
});

it('has one open query for a session at a time', () => {
  const { losses, open } = detached(['x']);

  losses.review();

  expect(open).toHaveLength(1);
});

it('does not wait for a session of another cluster that has the same id', () => {
  const { losses, gateway, open } = detached(['x']);

  gateway.clusterId = 'second';
  open.shift()?.(exists);

  expect(losses.has('x')).toBe(false);
});

it('does not ask about a session in which nothing was held or awaited', () => {
  expect(detached([]).open).toEqual([]);
});
