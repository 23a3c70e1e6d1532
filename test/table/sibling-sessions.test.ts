import { describe, expect, it } from 'vitest';
import { lapsingNonce, nextNonce } from '../../src/commands/index.ts';
import { acquire, TableHarness } from './table-harness.ts';

/** Two clients. Each new session takes a lock, whose view shows the session with which its client began. */
function twoClients() {
  const harness = new TableHarness();
  const nonces = { a: lapsingNonce('a'.repeat(32)), b: lapsingNonce('b'.repeat(32)) };
  const open = (client: 'a' | 'b'): void => {
    nonces[client] = nextNonce(nonces[client]);
    const [event] = harness.apply({
      kind: 'open',
      nonce: nonces[client],
      ttlMs: 10_000,
      home: undefined,
      label: 'app',
    });
    if (event?.kind !== 'session-opened') throw new Error('the session was not opened');
    harness.ask(acquire([event.session, 1], `${event.session}`));
  };
  const firstOf = (session: number) => {
    const holder = harness.table.views.inspect(`${session}`)?.holders[0];
    return holder?.firstSession ?? holder?.session;
  };
  return { harness, open, firstOf };
}

describe('the sessions of one client', () => {
  it('name the same first session after a restart, as do later ones', () => {
    const { harness, open, firstOf } = twoClients();
    for (const client of ['a', 'b', 'a'] as const) open(client);

    harness.restart();
    for (const client of ['a', 'b'] as const) open(client);

    expect([1, 2, 3, 4, 5].map(firstOf)).toEqual([1, 2, 1, 1, 2]);
  });

  it('name a first session that has ended until a restart, and then the oldest one that is left', () => {
    const { harness, open, firstOf } = twoClients();
    for (const client of ['a', 'a', 'a'] as const) open(client);

    harness.apply({ kind: 'close', session: 1 });
    const before = [2, 3].map(firstOf);
    harness.restart();

    expect(before).toEqual([1, 1]);
    expect([2, 3].map(firstOf)).toEqual([2, 2]);
  });
});
