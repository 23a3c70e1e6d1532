import { describe, expect, it } from 'vitest';
import type { Consistency, Query, QueryOutcome } from '../../src/gateway/index.ts';
import { queuedReadsMax } from '../../src/protocol/index.ts';
import { lookUpsMax } from '../../src/server/client-reads.ts';
import { codeOf, start } from '../testing/start.ts';
import { StreamHarness } from './stream-harness.ts';

const found: QueryOutcome = { ok: true, value: null, appliedIndex: 1 };

function setUp() {
  const harness = new StreamHarness();
  let id = 0;
  const ask = (count: number, query: Query): void =>
    harness.say(...Array.from({ length: count }, () => ({ kind: 'query', id: ++id, query }) as const));
  const read = (count: number, consistency: Consistency = 'linearizable'): void =>
    ask(count, { kind: 'inspect', name: 'x', consistency });
  /** Answers the look-ups that are under way, and returns the consistency of each. */
  const answer = (outcome: QueryOutcome = found) => {
    const lookUps = harness.questions.splice(0);
    for (const { done } of lookUps) done(outcome);
    harness.clock.pass(0);
    return lookUps.map(({ query }) => 'consistency' in query && query.consistency);
  };
  return { harness, ask, read, answer };
}

describe('a read that waits behind others of its client', () => {
  it('uses their round only if it arrived before that began', () => {
    const { read, answer } = setUp();
    read(lookUpsMax + 2);
    read(1);

    answer();

    expect(answer()).toEqual(['local', 'local', 'linearizable']);
  });

  it('does not use a round that has failed', () => {
    const { read, answer } = setUp();
    read(lookUpsMax + 1);

    answer({ ok: false, failure: { code: 'CONNECTION', text: 'no quorum' } });

    expect(answer()).toEqual(['linearizable']);
  });

  it('is not confirmed by reads that asked no quorum', () => {
    const { read, answer } = setUp();
    read(2 * lookUpsMax);
    read(1);

    answer();
    answer();

    expect(answer()).toEqual(['linearizable']);
  });

  it('is not looked up until the client has taken the earlier answers', () => {
    const { harness, read, answer } = setUp();
    read(lookUpsMax + 1);
    harness.isRead = false;

    const lookUps = [answer().length, answer().length];
    harness.stream.drained();
    harness.clock.pass(0);

    expect([...lookUps, answer().length]).toEqual([lookUpsMax, 0, 1]);
  });

  it('fails without a look-up when its client is about to give up', () => {
    const { harness, read, answer } = setUp();
    read(lookUpsMax + 1);
    harness.clock.pass(9_000);

    answer();

    expect(harness.questions).toEqual([]);
    expect(harness.of('failed').map(([, id, code]) => [id, code])).toEqual([[lookUpsMax + 1, 'CONNECTION']]);
  });

  it('is refused if too many wait', () => {
    const { harness, read } = setUp();
    read(lookUpsMax);

    read(queuedReadsMax + 1);

    expect(harness.of('failed').map(([, , code]) => code)).toEqual(['OVERLOADED']);
  });

  it('is overtaken by local reads, which do not confirm it', () => {
    const { harness, read, answer } = setUp();
    read(lookUpsMax + 1);
    const earlier = harness.questions.splice(0);

    read(1, 'local');

    expect(answer()).toEqual(['local']);
    harness.questions.push(...earlier);
    answer({ ok: false, failure: { code: 'CONNECTION', text: 'no quorum' } });
    expect(answer()).toEqual(['linearizable']);
  });

  it('delays neither the start of a reader of events nor the check of the node', () => {
    const { harness, ask, read } = setUp();
    read(100);

    ask(1, { kind: 'events', prefix: '', after: undefined });
    ask(1, { kind: 'position', session: 0, sequence: 0, consistency: 'linearizable' });

    expect(harness.questions).toHaveLength(lookUpsMax + 2);
  });
});

it('short answers share a frame', () => {
  const { harness, read, answer } = setUp();
  read(10);
  // No answer would follow the first frame.
  harness.isRead = false;

  answer();

  expect(harness.of('result')).toHaveLength(10);
});

it.each([100, 5_000])(
  'without a quorum, %i cancelled reads delay neither the status nor a local read',
  async (count) => {
    const cluster = await start();
    const client = cluster.client();
    const held = await cluster.settle(client.acquireLock('x'));
    const { nodeId } = await cluster.settle(client.status());
    for (const id of ['a', 'b', 'c']) if (id !== nodeId) cluster.kill(id);
    const cancel = new AbortController();
    for (let read = 0; read < count; read += 1) void codeOf(client.verify(held, { signal: cancel.signal }));
    await cluster.advance(20);
    cancel.abort();

    const answers = Promise.all([client.status(), client.inspect('x', { consistency: 'local' })]);

    expect(await cluster.settle(answers, 50)).toMatchObject([{ nodeId }, { kind: 'exclusive' }]);
  },
);
