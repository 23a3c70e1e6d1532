import { expect, it } from 'vitest';
import { type QueryOutcome, sealedCluster } from '../../../src/gateway/index.ts';
import { defaultNodeLimits } from '../../../src/node/options.ts';
import { Queries } from '../../../src/node/requests/queries.ts';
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

/** The queries of a node that pauses for 5 ms after each name or fact. */
function nodeWith(names: readonly string[]) {
  const clock = new VirtualClock();
  const eventBuffer = { eventsMax: 16, bytesMax: 65_536 };
  const applier = new Applier(applied(10, names), { executed: () => {}, observer: undefined, eventBuffer });
  const replica = { applier, limitClock: new LimitClock(applier.table.timeLimits, clock), isSealed: false };
  // A local query needs no read barrier.
  const wake = (): void => queries.flush(clock.now(), {} as ReadBarriers, replica);
  const slices = { clock, sliceMs: 0, wake, expectsRequests: () => true };
  const queries = new Queries(clock, 1_000, slices, { ...defaultNodeLimits, namesPerStep: 1, factsPerStep: 1 });
  const ask = (query: Parameters<Queries['ask']>[0]) => {
    const outcomes: QueryOutcome[] = [];
    queries.ask(query, (outcome) => outcomes.push(outcome));
    wake();
    return outcomes;
  };
  return { clock, applier, replica, queries, ask };
}

const list = { kind: 'list', prefix: '', limit: 10, after: undefined, consistency: 'local' } as const;

it('a list that has begun when a snapshot replaces the table has the locks and the position of the new table', () => {
  const { clock, applier, ask } = nodeWith(['a', 'b', 'c']);
  const outcomes = ask(list);
  expect(outcomes).toEqual([]);

  applier.replaceBy(applied(20, ['x', 'y']));
  clock.pass(100);

  expect(outcomes).toMatchObject([{ ok: true, appliedIndex: 20, value: [{ name: 'x' }, { name: 'y' }] }]);
});

it('only the first list takes several steps, also with the limit 0', () => {
  const { clock, ask } = nodeWith(['c', 'b', 'a']);
  const first = ask({ ...list, limit: 0 });
  expect(first).toEqual([]);
  clock.pass(100);
  expect(first).toMatchObject([{ ok: true, value: [{ name: 'a' }] }]);

  expect(ask({ ...list, after: 'a' })).toMatchObject([{ ok: true, value: [{ name: 'b' }, { name: 'c' }] }]);
});

it('a list that has begun fails when the cluster is sealed for a restore', () => {
  const { clock, replica, ask } = nodeWith(['a', 'b', 'c']);
  const outcomes = ask(list);

  replica.isSealed = true;
  clock.pass(100);

  expect(outcomes).toEqual([{ ok: false, failure: sealedCluster }]);
});

it('a list that has begun fails once when the node closes', () => {
  const { clock, queries, ask } = nodeWith(['a', 'b', 'c']);
  const outcomes = ask(list);
  const closed = { ok: false, failure: { code: 'CONNECTION', text: 'closed' } } as const;

  queries.close(closed);
  clock.pass(100);

  expect(outcomes).toEqual([closed]);
});

it('a list and the next page of another backup are answered while a backup is copied', () => {
  const { clock, ask } = nodeWith(['a', 'b', 'c']);
  const page = (backup: string, from: number) => ask({ kind: 'backup', backup, from, consistency: 'local' });
  const earlier = page('earlier', 0);
  clock.pass(1_000);

  const copy = page('later', 0);
  const listed = ask(list);
  const nextPage = page('earlier', 3);
  clock.pass(30);

  expect(copy).toEqual([]);
  expect(listed).toMatchObject([{ ok: true, value: [{ name: 'a' }, { name: 'b' }, { name: 'c' }] }]);
  expect(nextPage).toMatchObject([{ ok: true, value: { facts: [expect.stringContaining('"c"')] } }]);
  clock.pass(1_000);
  expect(copy).toEqual(earlier);
});
