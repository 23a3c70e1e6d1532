import { describe, expect, it } from 'vitest';
import { clientTuple, parseClientMessage, parseServerMessage, serverTuple } from '../../src/protocol/index.ts';
import type { Value } from '../../src/transport/index.ts';
import { grantedTo, openOn, type TestClient } from '../node/client.ts';
import { StreamHarness } from './stream-harness.ts';

const hold = { name: 'x', token: 1 };

describe('a client stream', () => {
  const acquire = (harness: StreamHarness, session: number, sequence: number, name = 'x'): void => {
    harness.cluster.node.submit({ kind: 'acquire', session, sequence, mark: 0, name, mode: 'X', waits: true });
    harness.clock.pass(10);
  };
  /** Session 1 holds `x`. Session 2 belongs to another client, and holds `y`. */
  const withHolder = (): { readonly harness: StreamHarness; readonly other: TestClient } => {
    const harness = new StreamHarness();
    harness.open(1);
    acquire(harness, 1, 1);
    const other = openOn(harness.cluster, 'a', 2);
    grantedTo(harness.cluster, other, 'y');
    return { harness, other };
  };

  it('reports contention to a client that watches the hold, until the watch ends', () => {
    const { harness } = withHolder();
    harness.say({ kind: 'watch-hold', session: 1, hold });
    acquire(harness, 2, 2);
    const notifications = harness.of('contended');
    harness.cluster.node.submit({ kind: 'cancel', session: 2, sequence: 3, mark: 0, target: 2 });

    harness.say({ kind: 'unwatch-hold', session: 1, hold });
    acquire(harness, 2, 4);

    expect(notifications).toEqual([['contended', 1, 'x', 1]]);
    expect(harness.of('contended')).toEqual(notifications);
  });

  it('reports no contention without a watch, so that older clients never get the message', () => {
    const { harness } = withHolder();

    acquire(harness, 2, 2);

    expect(harness.of('contended')).toEqual([]);
  });

  it('accepts no watches for a session that is not its own', () => {
    const { harness, other } = withHolder();
    const watched = { name: 'y', token: 2 };
    const unwatched = { name: 'z', token: grantedTo(harness.cluster, other, 'z') };
    harness.cluster.node.watchHold(2, watched);

    harness.say({ kind: 'watch-hold', session: 2, hold: unwatched });
    harness.say({ kind: 'unwatch-hold', session: 2, hold: watched });
    acquire(harness, 1, 2, 'y');
    acquire(harness, 1, 3, 'z');

    expect(other.contentions).toEqual([watched]);
  });
});

it('messages about contention survive encoding and decoding', () => {
  const asked = [
    { kind: 'watch-hold', session: 3, hold: { name: 'x', token: 2 ** 40 } },
    { kind: 'unwatch-hold', session: 3, hold },
  ] as const;
  const notification = { kind: 'contended', session: 3, hold } as const;

  expect(asked.map((message) => parseClientMessage(clientTuple(message)))).toEqual(asked);
  expect(parseServerMessage(serverTuple(notification))).toEqual(notification);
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
])('a message about contention is refused with %s', (_, rest) => {
  const cells = Array.isArray(rest) ? rest : [];
  for (const kind of ['watch-hold', 'unwatch-hold']) {
    expect(parseClientMessage([kind, ...cells])).toMatchObject({ kind: 'bad' });
  }
  expect(parseServerMessage(['contended', ...cells])).toMatchObject({ kind: 'bad' });
});

it('each side refuses contention messages that are meant for the other', () => {
  expect(parseClientMessage(['contended', 3, 'x', 1])).toMatchObject({ kind: 'bad' });
  expect(parseServerMessage(['watch-hold', 3, 'x', 1])).toMatchObject({ kind: 'bad' });
});
