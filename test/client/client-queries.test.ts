import { describe, expect, it } from 'vitest';
import { RemoteQueries } from '../../src/client/remote-queries.ts';
import { knownLevels } from '../../src/commands/index.ts';
import { type Query, type QueryOutcome, wholeEntry } from '../../src/gateway/index.ts';
import type { ClientMessage } from '../../src/protocol/index.ts';
import { VirtualClock } from '../api/virtual-clock.ts';

type Sent = ClientMessage & { readonly kind: 'query' };

/** The queries of a client, and those that reach the node. */
const setUp = () => {
  const clock = new VirtualClock();
  const sent: Sent[] = [];
  let ids = 0;
  const connection = {
    send: (message: ClientMessage) => message.kind === 'query' && sent.push(message) > 0,
    isConnected: true,
    levels: knownLevels,
    clusterId: 'first',
    failure: { code: 'CONNECTION', text: 'nobody' } as const,
  };
  const questions = new RemoteQueries({
    clock,
    connection,
    takeId: () => {
      ids += 1;
      return ids;
    },
  });
  const answer = (id: number, value: unknown, appliedIndex = 1): void =>
    questions.answered({ kind: 'result', id, json: JSON.stringify(value), appliedIndex });
  return { clock, sent, questions, answer, connection };
};

const inspect = (at: number): Query => ({ kind: 'inspect', name: `n${at}`, consistency: 'linearizable' });

const list: Query = { kind: 'list', prefix: '', limit: 2_500, after: undefined, consistency: 'local' };

const rows = (from: number, count: number) => Array.from({ length: count }, (_, at) => ({ name: `l${from + at}` }));

describe('queries of a client', () => {
  it.each([
    ['grow in number with the answers', 'nothing', 128],
    ['are counted by the bytes of their names', 'long names', 44],
    ['start at 32 again after a pause', 'pause', 32],
    ['start at 32 again at the next node', 'move', 32],
  ])('%s', (_, change, expected) => {
    const { clock, sent, questions, answer } = setUp();
    const read = (count: number, name: string): void => {
      for (let at = 0; at < count; at += 1)
        questions.ask({ kind: 'register', name, consistency: 'linearizable' }, () => undefined);
    };
    read(98, 'n');
    for (let id = 1; id <= 98; id += 1) answer(id, null);
    sent.length = 0;

    if (change === 'pause') clock.pass(250);
    if (change === 'move') questions.connected();
    read(1_000, 'n'.repeat(change === 'long names' ? 270 : 1));

    expect(sent).toHaveLength(expected);
  });

  it('have four further places if they need no quorum', () => {
    const { sent, questions } = setUp();

    for (let at = 1; at <= 100; at += 1) questions.ask({ kind: 'status' }, () => undefined);

    expect(sent).toHaveLength(36);
  });

  it('are resent in order to the next node', () => {
    const { sent, questions, answer } = setUp();
    for (let at = 1; at <= 40; at += 1) questions.ask(inspect(at), () => undefined);
    answer(2, null);
    sent.length = 0;

    questions.connected();

    expect(sent.map(({ id }) => id)).toEqual([1, ...Array.from({ length: 31 }, (_, at) => at + 3)]);
  });

  it('about many locks are fetched in pages of 1,000, one page at a time', () => {
    const { sent, questions, answer } = setUp();
    const outcomes: QueryOutcome[] = [];
    questions.ask(list, (outcome) => outcomes.push(outcome));
    questions.ask({ kind: 'sessions', consistency: 'local' }, () => undefined);

    answer(1, rows(0, 1_000), 9);
    answer(2, []);
    answer(3, rows(1_000, 1_000), 7);
    answer(4, rows(2_000, 500), 8);

    const pages = sent.flatMap(({ query }) => (query.kind === 'list' ? [[query.after, query.limit]] : []));
    expect(pages).toEqual([
      [undefined, 1_000],
      ['l999', 1_000],
      ['l1999', 500],
    ]);
    expect(outcomes).toEqual([{ ok: true, value: rows(0, 2_500), clusterId: 'first', appliedIndex: 7 }]);
  });

  it('a long list starts again in another cluster', () => {
    const { sent, questions, answer, connection } = setUp();
    const outcomes: QueryOutcome[] = [];
    questions.ask(list, (outcome) => outcomes.push(outcome));

    answer(1, rows(0, 1_000), 7);
    connection.clusterId = 'second';
    answer(2, rows(1_000, 1), 9);
    answer(3, rows(0, 3), 9);

    expect(sent.map(({ query }) => query)).toMatchObject([undefined, 'l999', undefined].map((after) => ({ after })));
    expect(outcomes).toEqual([{ ok: true, value: rows(0, 3), clusterId: 'second', appliedIndex: 9 }]);
  });

  it('are not blocked by any number of polls for events', () => {
    const { sent, questions } = setUp();
    const events: Query = { kind: 'events', prefix: '', after: { index: 1, place: 0 } };

    for (let at = 1; at <= 100; at += 1) questions.ask(events, () => undefined);
    questions.ask(inspect(1), () => undefined);

    // A client can have 64 open queries at a node.
    expect(sent.filter(({ query }) => query.kind === 'events')).toHaveLength(24);
    expect(sent.at(-1)?.query.kind).toBe('inspect');
  });
});

describe('behind 24 polls for events', () => {
  const poll: Query = { kind: 'events', prefix: '', after: { index: 1, place: 0 } };

  it('the query that fixes the start of a reader is sent at once', () => {
    const { sent, questions } = setUp();
    for (let at = 1; at <= 24; at += 1) questions.ask(poll, () => undefined);

    questions.ask({ kind: 'events', prefix: 'new', after: undefined }, () => undefined);

    expect(sent.at(-1)?.query).toMatchObject({ prefix: 'new' });
  });

  it('and 32 reads, one start is sent at once, and those behind it share its position but not its failure', () => {
    const { sent, questions, answer } = setUp();
    const outcomes: QueryOutcome[] = [];
    for (let at = 1; at <= 24; at += 1) questions.ask(poll, () => undefined);
    for (let at = 1; at <= 40; at += 1) questions.ask(inspect(at), () => undefined);
    for (const prefix of 'abcd') questions.ask({ ...poll, prefix, after: undefined }, (each) => outcomes.push(each));
    const failure = { code: 'OVERLOADED', text: 'busy' } as const;
    const value = { events: [], next: { index: 7, place: 0 } };

    questions.failed(65, failure);
    answer(66, value);

    expect(sent.slice(56).map(({ id }) => id)).toEqual([65, 66]);
    expect(outcomes).toMatchObject([{ failure }, { value }, { value }, { value }]);
  });

  it.each([
    ['polls after a full page are sent one at a time', { ...poll, followsPage: true }, [25, 26]],
    ['a reader that resumes after an event waits', poll, []],
    ['a reader that has caught up waits', { ...poll, followsPage: true, after: { index: 1, place: wholeEntry } }, []],
  ])('%s', (_, further, expected) => {
    const { sent, questions, answer } = setUp();
    for (let at = 1; at <= 30; at += 1) questions.ask(at <= 24 ? poll : further, () => undefined);

    for (const { id } of sent.slice(24)) answer(id, null);

    expect(sent.slice(24).map(({ id }) => id)).toEqual(expected);
  });

  it('the pages of a reader with a backlog grow', () => {
    const { sent, questions, answer } = setUp();
    for (let at = 1; at <= 25; at += 1)
      questions.ask(at <= 24 ? poll : { ...poll, followsPage: true }, () => undefined);
    answer(25, 'x'.repeat(100));

    questions.ask({ ...poll, followsPage: true }, () => undefined);

    expect(sent.at(-1)).toMatchObject({ id: 26, answerBytesMax: 204 });
  });

  it('they also grow if two such readers take turns', () => {
    const { sent, questions, answer } = setUp();
    for (let at = 1; at <= 24; at += 1) questions.ask(poll, () => undefined);
    for (const prefix of 'ab') questions.ask({ ...poll, prefix, followsPage: true }, () => undefined);

    answer(25, 'x'.repeat(100));

    expect(sent.at(-1)).toMatchObject({ id: 26, answerBytesMax: 204 });
  });

  it('they also grow if a reader without events has its turn in between', () => {
    const { sent, questions, answer } = setUp();
    for (let at = 1; at <= 30; at += 1) questions.ask({ ...poll, prefix: `idle/${at}` }, () => undefined);
    questions.ask({ ...poll, followsPage: true }, () => undefined);
    answer(31, 'x'.repeat(100));

    answer(1, { events: [], next: poll.after });
    questions.ask({ ...poll, followsPage: true }, () => undefined);

    expect(sent.slice(-2).map(({ id, answerBytesMax }) => [id, answerBytesMax])).toEqual([
      [25, undefined],
      [32, 204],
    ]);
  });

  it('polls after a full page take no turn from the others, also at the next node', () => {
    const { sent, questions, answer } = setUp();
    for (let at = 1; at <= 30; at += 1)
      questions.ask(at <= 25 ? poll : { ...poll, followsPage: true }, () => undefined);

    answer(1, null);
    const atFirst = sent.splice(0);
    questions.connected();

    expect([atFirst, sent].map((each) => each.slice(24).map(({ id }) => id))).toEqual([[26, 25], [26]]);
  });

  it('withdrawn polls are never sent, and those that were sent keep their places', () => {
    const { sent, questions, answer } = setUp();
    const withdrawal = new AbortController();
    for (let at = 1; at <= 100; at += 1) questions.ask(poll, () => undefined, withdrawal.signal);

    withdrawal.abort();
    questions.ask(poll, () => undefined);
    const atFirst = sent.length;
    for (let id = 1; id <= 24; id += 1) answer(id, null);

    expect([atFirst, sent.slice(24).map(({ id }) => id)]).toEqual([24, [101]]);
  });
});

it('a query that was withdrawn after it was sent is not sent to the next node', () => {
  const { sent, questions } = setUp();
  const withdrawal = new AbortController();
  questions.ask({ kind: 'events', prefix: '', after: { index: 1, place: 0 } }, () => undefined, withdrawal.signal);
  questions.ask(inspect(2), () => undefined);
  withdrawal.abort();

  questions.connected();

  expect(sent.map(({ id }) => id)).toEqual([1, 2, 2]);
});

it('a query that a connected node leaves unanswered fails with the kind of a silent node', () => {
  const { clock, questions } = setUp();
  const outcomes: QueryOutcome[] = [];

  questions.ask(inspect(1), (outcome) => outcomes.push(outcome));
  clock.pass(10_000);

  expect(outcomes).toMatchObject([{ failure: { code: 'CONNECTION', kind: 'silent' } }]);
});

describe('a backup that its node is slow to copy', () => {
  const backup: Query = { kind: 'backup', backup: 'ab'.repeat(16), from: 0, consistency: 'linearizable' };

  function askedForBackup() {
    const client = setUp();
    const outcomes: QueryOutcome[] = [];
    client.questions.ask(backup, (outcome) => outcomes.push(outcome));
    return { ...client, outcomes };
  }

  it('succeeds after the time limit of other queries, without a second request', () => {
    const { clock, sent, answer, outcomes } = askedForBackup();

    clock.pass(59_000);
    answer(1, 'page');

    expect(outcomes).toMatchObject([{ ok: true, value: 'page' }]);
    expect(clock.time.nextAt).toBeUndefined();
    expect(sent).toHaveLength(1);
  });

  it('fails after a minute, and the next query is sent', () => {
    const { clock, sent, questions, outcomes } = askedForBackup();

    clock.pass(60_000);
    questions.ask(list, () => undefined);

    expect(outcomes).toMatchObject([{ failure: { code: 'CONNECTION', text: 'no answer within 60000 ms' } }]);
    expect(sent.map(({ query }) => query.kind)).toEqual(['backup', 'list']);
  });

  it.each([0, 25_000])('fails within 10 s if all nodes are gone after %i ms', (goneAfterMs) => {
    const { clock, connection, outcomes } = askedForBackup();

    clock.pass(goneAfterMs);
    connection.isConnected = false;
    clock.pass(10_000);

    expect(outcomes).toEqual([{ ok: false, failure: connection.failure }]);
  });
});

it.each([
  { tookMs: 20, pauseMs: 0, size: 204 },
  { tookMs: 300, pauseMs: 0, size: undefined },
  { tookMs: 20, pauseMs: 300, size: undefined },
])('$pauseMs ms after a page that took $tookMs ms, one poll asks for the size $size', (given) => {
  const { clock, sent, questions, answer } = setUp();
  const poll = () => questions.ask({ kind: 'events', prefix: '', after: { index: 1, place: 0 } }, () => undefined);

  poll();
  clock.pass(given.tookMs);
  answer(1, 'x'.repeat(100));
  clock.pass(given.pauseMs);
  poll();
  poll();

  expect(sent.map(({ answerBytesMax }) => answerBytesMax)).toEqual([undefined, given.size, undefined]);
});

describe('equal queries with long answers', () => {
  const sessions: Query = { kind: 'session-page', after: 0, consistency: 'linearizable' };

  const setUpCallers = () => {
    const parts = setUp();
    const values: unknown[] = [];
    const ask = (count: number, query: Query = sessions): void => {
      for (let at = 0; at < count; at += 1) parts.questions.ask(query, (each) => values.push(each.ok && each.value));
    };
    return { ...parts, values, ask, sentIds: () => parts.sent.map(({ id }) => id) };
  };

  it('take two messages for 200 callers, and each gets a value of its own', () => {
    const { ask, answer, values, sentIds } = setUpCallers();
    ask(200);

    answer(1, ['first']);
    answer(2, ['second']);

    expect(sentIds()).toEqual([1, 2]);
    expect(values).toEqual([['first'], ...Array.from({ length: 199 }, () => ['second'])]);
    expect(new Set(values).size).toBe(200);
  });

  it.each([false, true])('never get the answer to a query that was sent before they were asked (move: %s)', (moves) => {
    const { ask, answer, values, questions } = setUpCallers();
    ask(3);
    answer(1, 'first');
    ask(1);
    if (moves) questions.connected();

    answer(2, 'second');
    answer(4, 'third');

    expect(values).toEqual(['first', 'second', 'second', 'third']);
  });

  it('share nothing with a query that differs, or after a failure', () => {
    const { ask, answer, values, questions, sentIds } = setUpCallers();
    ask(3);
    ask(1, { ...sessions, consistency: 'local' });

    answer(1, 'first');
    questions.failed(2, { code: 'CONNECTION', text: 'no quorum' });
    answer(3, 'third');

    expect(values).toEqual(['first', false, 'third']);
    expect(sentIds()).toEqual([1, 2, 3, 4]);
  });

  it('share a large answer among only a few, so that one turn stays short', () => {
    const { ask, answer, sentIds } = setUpCallers();
    ask(200);

    answer(1, []);
    answer(2, 'x'.repeat(100_000));

    expect(sentIds()).toEqual([1, 2, 5]);
  });
});
