import { describe, expect, it } from 'vitest';
import { clientTuple, parseClientMessage, parseServerMessage, serverTuple } from '../../src/protocol/index.ts';
import type { Value } from '../../src/transport/index.ts';
import { StreamHarness } from './stream-harness.ts';

const hold = { name: 'x', token: 1 };

describe('a client stream', () => {
  /** Session 1 holds a lock, and session 2 belongs to another client. */
  const withHolder = (): StreamHarness => {
    const harness = new StreamHarness();
    harness.open(1);
    harness.cluster.apply({ kind: 'open', nonce: '9'.repeat(32), ttlMs: 3_600_000, home: undefined, label: '' });
    const [mine, theirs] = [1, 2].map(
      (session) => ({ session, sequence: 1, mark: 0, mode: 'X', waits: true }) as const,
    );
    if (mine !== undefined) harness.cluster.apply({ ...mine, kind: 'acquire', name: 'x' });
    if (theirs !== undefined) harness.cluster.apply({ ...theirs, kind: 'acquire', name: 'y' });
    return harness;
  };
  const waits = (harness: StreamHarness, sequence: number, name = 'x'): void => {
    harness.cluster.apply({ kind: 'acquire', session: 2, sequence, mark: 0, name, mode: 'X', waits: true });
    harness.clock.pass(10);
  };

  it('reports contention to a client that watches the hold, until the watch ends', () => {
    const harness = withHolder();
    harness.say({ kind: 'watch-hold', session: 1, hold });
    waits(harness, 2);
    const told = harness.of('contended');
    harness.cluster.apply({ kind: 'cancel', session: 2, sequence: 3, mark: 0, target: 2 });

    harness.say({ kind: 'unwatch-hold', session: 1, hold });
    waits(harness, 4);

    expect(told).toEqual([['contended', 1, 'x', 1]]);
    expect(harness.of('contended')).toEqual(told);
  });

  it('reports no contention without a watch, so that older clients never get the message', () => {
    const harness = withHolder();

    waits(harness, 2);

    expect(harness.of('contended')).toEqual([]);
  });

  it('accepts no watches for a session that is not its own', () => {
    const harness = withHolder();
    harness.node.watches.add(2, { name: 'y', token: 2 });

    harness.say({ kind: 'watch-hold', session: 2, hold: { name: 'z', token: 9 } });
    harness.say({ kind: 'unwatch-hold', session: 2, hold: { name: 'y', token: 2 } });
    harness.node.watches.drop(2, 2);

    expect(harness.node.watches.areSome).toBe(false);
  });
});

it('messages about contention survive encoding and decoding', () => {
  const asked = [
    { kind: 'watch-hold', session: 3, hold: { name: 'x', token: 2 ** 40 } },
    { kind: 'unwatch-hold', session: 3, hold },
  ] as const;
  const told = { kind: 'contended', session: 3, hold } as const;

  expect(asked.map((message) => parseClientMessage(clientTuple(message)))).toEqual(asked);
  expect(parseServerMessage(serverTuple(told))).toEqual(told);
});

it.each<[string, Value]>([
  ['no hold', [3]],
  ['no token', [3, 'x']],
  ['a token that is none', [3, 'x', 1.5]],
  ['a token that is text', [3, 'x', '1']],
  ['a session that is none', [-1, 'x', 1]],
  ['a name that is none', [3, 7, 1]],
  ['a name that is too long', [3, 'n'.repeat(601), 1]],
  ['more than that', [3, 'x', 1, 1]],
])('but not with %s', (_, rest) => {
  const cells = Array.isArray(rest) ? rest : [];
  for (const kind of ['watch-hold', 'unwatch-hold']) {
    expect(parseClientMessage([kind, ...cells])).toMatchObject({ kind: 'bad' });
  }
  expect(parseServerMessage(['contended', ...cells])).toMatchObject({ kind: 'bad' });
});

it('neither side takes what is for the other', () => {
  expect(parseClientMessage(['contended', 3, 'x', 1])).toMatchObject({ kind: 'bad' });
  expect(parseServerMessage(['watch-hold', 3, 'x', 1])).toMatchObject({ kind: 'bad' });
});
