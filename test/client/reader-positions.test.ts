import { setImmediate } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { EventReader } from '../../src/api/queries/events.ts';
import { RemoteQueries } from '../../src/client/remote-queries.ts';
import type { Query } from '../../src/gateway/index.ts';
import { systemClock } from '../../src/platform/index.ts';
import type { ClientMessage } from '../../src/protocol/index.ts';

/** A client of clusters that have one event at each log index, and return one with each page. */
function client() {
  let ids = 0;
  const send = (message: ClientMessage): boolean => {
    if (message.kind !== 'query' || message.query.kind !== 'events') return false;
    const next = { index: (message.query.after?.index ?? 0) + 1, place: 0 };
    const json = JSON.stringify({ events: [{ ...next, time: 0, kind: 'membership', members: [] }], next });
    void setImmediate().then(() =>
      queries.answered({ kind: 'result', id: message.id, json, appliedIndex: next.index }),
    );
    return true;
  };
  const connection = { send, isConnected: true, failure: { code: 'CONNECTION', text: 'nobody' } } as const;
  const queries: RemoteQueries = new RemoteQueries({ clock: systemClock, connection, takeId: () => ++ids });
  const ask = (query: Query): Promise<unknown> =>
    new Promise((resolve) => queries.ask(query, (outcome) => resolve(outcome.ok ? outcome.value : undefined)));
  return { queries, reader: () => new EventReader(ask, { after: 0 }) };
}

describe('a reader of events that pauses between two pages', () => {
  it('continues at another node of its cluster', async () => {
    const { queries, reader } = client();
    const events = reader();
    await events.next();

    queries.connected(false);

    expect((await events.next()).value?.index).toBe(2);
  });

  it('fails in another cluster, in which a new reader passes the same position', async () => {
    const { queries, reader } = client();
    const former = reader();
    await former.next();

    queries.connected(true);
    const later = reader();
    const read = [await later.next(), await later.next()];

    expect(read.map(({ value }) => value?.index)).toEqual([1, 2]);
    await expect(former.next()).rejects.toMatchObject({ code: 'EVENTS_LOST' });
  });
});
