import { expect, it } from 'vitest';
import type { Query, QueryOutcome } from '../../src/gateway/index.ts';
import { LossMemory } from '../../src/node/events/loss-memory.ts';
import { VisibleQueries } from '../../src/server/visible-queries.ts';

it('a client gets neither names nor counts of losses that it may not inspect, and as many others as it asks for', () => {
  const memory = new LossMemory();
  for (const [token, name] of ['app/1', 'app/2', 'secret/1', 'secret/2'].entries()) {
    const cause = name.startsWith('app') ? 'expired' : 'closed';
    memory.add(name, token, { session: 1, label: '', node: null, ttlMs: 1, index: 1, time: 1, cause, by: null });
  }
  const query = (asked: Query, done: (outcome: QueryOutcome) => void): void => {
    if (asked.kind === 'losses') done({ ok: true, value: memory.read(asked, 5), appliedIndex: 1 });
  };
  const values: unknown[] = [];

  new VisibleQueries(
    { query },
    { maySee: (name) => name?.startsWith('app/') === true, visibleNames: [], isAdmin: false },
  ).query(
    { kind: 'losses', prefix: '', isExact: false, withinMs: undefined, limit: 1, consistency: 'local' },
    (outcome) => values.push(outcome.ok && outcome.value),
  );

  expect(values).toEqual([
    { losses: [expect.objectContaining({ name: 'app/2' })], count: 2, countsByCause: { expired: 2 }, since: 5 },
  ]);
});
