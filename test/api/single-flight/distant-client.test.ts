import { describe, expect, it } from 'vitest';
import { codeOf } from '../../testing/start.ts';
import { startAtLevel } from '../../testing/start-at-level.ts';

/** A node of this level gets only 32 reads at a time, so the others wait in the client. */
const start = () => startAtLevel(5, { nodes: 1, networkDelay: 100 });

describe('flights with maxHold at a distant client', () => {
  const options = { maxHold: 2_000 };

  it('each run under their first hold, although their polls wait for longer than that lasts', async () => {
    const { cluster } = await start();
    const client = cluster.client();

    const calls = Array.from({ length: 400 }, (_, key) =>
      client.singleFlight(`k${key}`, ({ fencingToken }) => fencingToken, options),
    );
    const tokens = (await cluster.settle(Promise.all(calls), 10_000)).map(({ value }) => value);

    expect(Math.max(...tokens) - Math.min(...tokens)).toBe(399);
  });

  it('do not wait for the reads of their application, or for a poll that is behind those', async () => {
    const { cluster } = await start();
    const client = cluster.client();
    const former = await cluster.settle(cluster.node('a').acquireLock('k'));
    const call = client.singleFlight('k', () => 1, options);
    await cluster.advance(900);
    for (let read = 0; read < 800; read += 1) void codeOf(client.inspect('other'));
    await cluster.advance(200);

    await cluster.settle(former.release());

    expect(await cluster.settle(call, 1_000)).toEqual({ ran: true, value: 1 });
  });
});

it('flights settle even if a client cannot send all their reads within the time limit of a read', async () => {
  const { cluster } = await start();
  const client = cluster.client();

  const calls = Array.from({ length: 3_000 }, (_, key) => client.singleFlight(`k${key}`, () => key));

  expect((await cluster.settle(Promise.all(calls))).filter(({ ran }) => ran)).toHaveLength(3_000);
}, 60_000);
