import { describe, expect, it } from 'vitest';
import type { Guarded } from '../../src/commands/index.ts';
import type { ClientMessage } from '../../src/protocol/index.ts';
import { StreamHarness } from './stream-harness.ts';

const list = (id: number): ClientMessage => ({
  kind: 'query',
  id,
  query: { kind: 'list', prefix: '', limit: 10_000, after: undefined, consistency: 'local' },
});

const inspect = (id: number): ClientMessage => ({
  kind: 'query',
  id,
  query: { kind: 'inspect', name: 'x', consistency: 'local' },
});

const acquire = (sequence: number, name: string): ClientMessage => ({
  kind: 'submit',
  request: { kind: 'acquire', session: 1, sequence, mark: 0, name, mode: 'X', waits: true },
});

const answered = { ok: true, value: [], appliedIndex: 1 } as const;

describe('the queries of one client', () => {
  it('about many locks are looked up one at a time, each once the one before has been read', () => {
    const harness = new StreamHarness();
    const asked: number[] = [];
    harness.isRead = false;

    harness.say(list(1), list(2), list(3));
    asked.push(harness.questions.length);
    harness.questions[0]?.done(answered);
    asked.push(harness.questions.length);
    harness.stream.drained();
    asked.push(harness.questions.length);

    expect(asked).toEqual([1, 1, 2]);
    expect(harness.of('result').map(([, id]) => id)).toEqual([1]);
  });

  it('are answered no faster than it reads', () => {
    const harness = new StreamHarness();
    harness.say(...Array.from({ length: 30 }, (_, at) => inspect(at + 1)));
    harness.isRead = false;

    for (const { done } of harness.questions) done({ ...answered, value: 'x'.repeat(3_000) });
    const unread = harness.of('result').length;
    harness.isRead = true;
    harness.stream.drained();

    expect(unread).toBe(1);
    expect(harness.of('result')).toHaveLength(30);
  });

  it('about one lock do not wait for those about many', () => {
    const harness = new StreamHarness();
    harness.say(list(1), list(2), inspect(3));

    harness.questions.find(({ query }) => query.kind === 'inspect')?.done(answered);
    harness.clock.pass(0);

    expect(harness.of('result').map(([, id]) => id)).toEqual([3]);
  });
});

describe('the sessions of one client', () => {
  it('are limited to 1,024; the next is refused as overloaded until one has ended', () => {
    const harness = new StreamHarness();
    for (let n = 1; n <= 1_024; n += 1) harness.open(n);

    harness.open(1_025);
    const [refusal] = harness.of('failed');
    harness.say({ kind: 'end', session: 5 });
    harness.open(1_026);

    expect(refusal).toEqual(['failed', 1_025, 'OVERLOADED', expect.stringContaining('1024 sessions')]);
    expect(harness.of('ended')).toEqual([['ended', 5, 'closed']]);
    expect(harness.of('opened')).toHaveLength(1_025);
  });
});

describe('a node at its limit of open requests', () => {
  it('defers acquires, but not cancels or releases', () => {
    const harness = new StreamHarness();
    harness.open(1);
    harness.say(acquire(1, 'x'), acquire(2, 'x'));
    const token = harness.cluster.table.views.inspect('x')?.holders[0]?.token ?? 0;
    const own = { session: 1, mark: 0 } as const;

    harness.hasRoom = false;
    harness.say(
      acquire(3, 'y'),
      { kind: 'submit', request: { kind: 'cancel', ...own, sequence: 4, target: 2 } },
      { kind: 'submit', request: { kind: 'release', ...own, sequence: 5, name: 'x', token } },
    );

    expect(harness.of('later')).toEqual([['later', 1, 3]]);

    expect(harness.of('answer').map(([, , sequence]) => sequence)).toEqual(expect.arrayContaining([4, 5]));
    expect(harness.cluster.table.views.inspect('x')).toBeUndefined();
  });

  it('does the same for guarded requests', () => {
    const harness = new StreamHarness();
    harness.open(1);
    harness.say(acquire(1, 'x'));
    const guard = { name: 'x', token: 1 };
    const behind = (request: Guarded['request']): ClientMessage => {
      const { session, sequence, mark } = request;
      return { kind: 'submit', request: { kind: 'guarded', session, sequence, mark, guard, request } };
    };
    const turn = (sequence: number) => ({ session: 1, sequence, mark: 0 });

    harness.hasRoom = false;
    harness.say(
      behind({ ...turn(2), kind: 'acquire', name: 'y', mode: 'X', waits: true }),
      behind({ ...turn(3), kind: 'write', register: 'k', value: 'v', expected: undefined }),
      behind({ ...turn(4), kind: 'release', name: 'x', token: 1 }),
    );

    expect(harness.of('later')).toEqual([['later', 1, 2]]);
    expect(harness.of('answer').map(([, , sequence, answer]) => [sequence, answer])).toEqual([
      [1, ['granted', 1, expect.any(Number)]],
      [3, ['written', 1]],
      [4, ['released']],
    ]);
  });
});
