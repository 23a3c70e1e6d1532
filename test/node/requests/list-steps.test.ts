import { expect, it } from 'vitest';
import type { QueryOutcome } from '../../../src/gateway/index.ts';
import { defaultNodeLimits } from '../../../src/node/options.ts';
import { Queries } from '../../../src/node/requests/queries.ts';
import { QuerySlices } from '../../../src/node/requests/query-slices.ts';
import type { ReadBarriers } from '../../../src/node/requests/read-barriers.ts';
import { Applier } from '../../../src/node/state/applier.ts';
import { LimitClock } from '../../../src/node/time-limits/limit-clock.ts';
import { VirtualClock } from '../../api/virtual-clock.ts';
import { changeLimit, withThreeSessions } from '../../table/table-harness.ts';

function applied(index: number, names: readonly string[]) {
  const harness = withThreeSessions();
  for (const [at, name] of names.entries()) harness.apply(changeLimit([1, at + 1], name, 2));
  const configuration = { index: 0, configuration: { voters: [], outgoing: [], learners: [] } };
  return { table: harness.table, head: { position: { index, term: 1, chain: 0 }, configuration } };
}

it('a list that has begun when a snapshot replaces the table has the locks and the position of the new table', () => {
  const clock = new VirtualClock();
  const slices: QuerySlices = new QuerySlices({
    clock,
    sliceMs: 0,
    wake: () => slices.advance(),
    expectsRequests: () => true,
  });
  const queries = new Queries(clock, 1_000, slices, { ...defaultNodeLimits, namesPerStep: 1 });
  const eventBuffer = { eventsMax: 16, bytesMax: 65_536 };
  const applier = new Applier(applied(10, ['a', 'b', 'c']), { executed: () => {}, observer: undefined, eventBuffer });
  const replica = { applier, limitClock: new LimitClock(applier.table.timeLimits, clock), isSealed: false };
  const outcomes: QueryOutcome[] = [];
  queries.ask({ kind: 'list', prefix: '', limit: 10, after: undefined, consistency: 'local' }, (outcome) =>
    outcomes.push(outcome),
  );
  // A local query needs no read barrier.
  queries.flush(clock.now(), {} as ReadBarriers, replica);
  expect(outcomes).toEqual([]);

  applier.replaceBy(applied(20, ['x', 'y']));
  clock.pass(100);

  expect(outcomes).toMatchObject([{ ok: true, appliedIndex: 20, value: [{ name: 'x' }, { name: 'y' }] }]);
});
