import { expect, it } from 'vitest';
import { LeaderWatch, type QueryResult, type WatchResult } from '../../../src/api/election/leader-watch.ts';
import { ConnectionError, ShuttingDownError } from '../../../src/errors.ts';
import { type Query, wholeEntry } from '../../../src/gateway/index.ts';
import { VirtualClock } from '../virtual-clock.ts';

/** A cluster that answers when the test says so. */
const asked = () => {
  const clock = new VirtualClock();
  const queries: { readonly query: Query; readonly answer: (result: QueryResult) => void }[] = [];
  const watch = new LeaderWatch('x', (query, answer) => queries.push({ query, answer }), clock);
  const results: WatchResult[] = [];
  const next = (): void => watch.next((result) => results.push(result));
  const answer = (result: QueryResult): void => queries.at(-1)?.answer(result);
  return { clock, watch, queries, results, next, answer };
};

const holder = { session: 1, label: 'n', node: 'n', mode: 'X', permits: 1, owner: null, entries: 1, since: 5 };

/** The answer with this leader. */
const led = (appliedIndex: number, token: number, metadata: string | null = 'v'): QueryResult => {
  const holders = [{ ...holder, token, metadata, sticky: false }];
  return {
    ok: true,
    appliedIndex,
    value: { name: 'x', kind: 'exclusive', limit: null, holders, waiting: 0, queue: [], lockDelay: null },
  };
};

const vacant = (appliedIndex: number): QueryResult => ({ ok: true, appliedIndex, value: null });

const happened = (index: number, name = 'x', kind = 'granted'): QueryResult => {
  const event = { index, place: 0, time: 1, kind, name, session: 1, token: index };
  return { ok: true, appliedIndex: index, value: { events: [event], next: { index, place: 0 } } };
};

const inCluster = (clusterId: string, result: QueryResult): QueryResult =>
  result.ok ? { ...result, clusterId } : result;

const failed = (error: Error): QueryResult => ({ ok: false, error });

const tokensOf = (results: readonly WatchResult[]): readonly unknown[] =>
  results.map((result) => (result.ok ? result.view.token : result.error));

it('inspects the lock, waits for events after that index, and inspects it again', () => {
  const { queries, results, next, answer } = asked();
  next();
  answer(vacant(7));
  next();
  answer(happened(9));
  answer(led(10, 3));

  expect(tokensOf(results)).toEqual([null, 3]);
  expect(queries.map(({ query }) => query)).toMatchObject([
    { kind: 'inspect', name: 'x', consistency: 'linearizable' },
    { kind: 'events', prefix: 'x', after: { index: 7, place: wholeEntry } },
    { kind: 'inspect' },
  ]);
});

it('sends no query until the next value is requested', () => {
  const { queries, next, answer } = asked();
  next();
  answer(vacant(7));

  expect(queries.length).toBe(1);
});

it('does not inspect again for events of longer names, or of waiters', () => {
  const { queries, next, answer } = asked();
  next();
  answer(vacant(7));
  next();
  answer(happened(8, 'x/y'));
  answer({
    ok: true,
    appliedIndex: 9,
    value: {
      events: [{ index: 9, place: 0, time: 1, kind: 'queued', name: 'x', session: 1, sequence: 1 }],
      next: { index: 9, place: 0 },
    },
  });

  expect(queries.map(({ query }) => query.kind)).toEqual(['inspect', 'events', 'events', 'events']);
  expect(queries.at(-1)?.query).toMatchObject({ after: { index: 9, place: 0 } });
});

it('does not report the same state twice', () => {
  const { queries, results, next, answer } = asked();
  next();
  answer(led(7, 3));
  next();
  answer(happened(8));
  answer(led(9, 3));

  expect(tokensOf(results)).toEqual([3]);
  expect(queries.at(-1)?.query).toMatchObject({ kind: 'events', after: { index: 9 } });
});

it('inspects again when events were lost', () => {
  const { results, next, answer } = asked();
  next();
  answer(led(7, 3));
  next();
  answer({ ok: true, appliedIndex: 90, value: { firstIndex: 80 } });
  answer(led(90, 12));

  expect(tokensOf(results)).toEqual([3, 12]);
});

it('ignores the answer of a node that is behind the last seen index', () => {
  const { clock, results, next, answer } = asked();
  next();
  answer(led(7, 3));
  next();
  answer(happened(8));
  answer(led(6, 2));
  clock.pass(1_000);
  answer(led(8, 4));

  expect(tokensOf(results)).toEqual([3, 4]);
});

it('goes on in a restored cluster, whose log is shorter, and shows no lower index', () => {
  const { queries, results, next, answer } = asked();
  next();
  answer(inCluster('lost', led(900, 3)));
  next();
  answer({ ok: true, clusterId: 'new', appliedIndex: 5, value: { events: [], next: { index: 900, place: 0 } } });
  answer(inCluster('new', vacant(5)));
  next();
  expect(queries.at(-1)?.query).toMatchObject({ kind: 'events', after: { index: 5 } });
  answer(happened(6));
  answer(led(6, 40));

  expect(results).toMatchObject([3, null, 40].map((token) => ({ view: { token, index: 900 } })));
});

it('finds the leader of a cluster that has replaced its own between two steps', () => {
  const { results, next, answer } = asked();
  next();
  answer(inCluster('lost', led(900, 3)));
  next();
  answer({ ok: true, appliedIndex: 6, value: { events: [], next: { index: 900, place: wholeEntry } } });
  answer(inCluster('new', led(6, 40)));

  expect(tokensOf(results)).toEqual([3, 40]);
});

it('repeats the query after retryable errors', () => {
  const { clock, queries, results, next, answer } = asked();
  next();
  answer(failed(new ConnectionError('nobody there')));
  clock.pass(1_000);
  answer(led(7, 3));
  next();
  answer(failed(new ConnectionError('nobody there')));
  clock.pass(1_000);
  answer(happened(8));
  answer(led(8, 8));

  expect(tokensOf(results)).toEqual([3, 8]);
  expect(queries.map(({ query }) => query.kind)).toEqual(['inspect', 'inspect', 'events', 'events', 'inspect']);
});

it('ends on a non-retryable error, and on an answer that it cannot parse', () => {
  const { results, next, answer } = asked();
  const closed = new ShuttingDownError('closed');
  next();
  answer(failed(closed));
  next();
  answer({ ok: true, appliedIndex: 1, value: 'nonsense' });

  expect(tokensOf(results)).toEqual([closed, expect.objectContaining({ code: 'BACKEND' })]);
});

it('ignores answers once it is closed', () => {
  const { clock, watch, queries, results, next, answer } = asked();
  next();
  watch.close();
  answer(failed(new ConnectionError('nobody there')));
  clock.pass(10_000);

  expect([results, queries.length]).toEqual([[], 1]);
});

it('treats a holder without metadata as a leader with an empty value', () => {
  const { results, next, answer } = asked();
  next();
  answer(led(7, 3, null));

  expect(results).toMatchObject([{ view: { value: '', leader: 'n', node: 'n', since: 5, index: 7 } }]);
});
