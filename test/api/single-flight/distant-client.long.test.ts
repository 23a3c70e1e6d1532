import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { ClientQueries } from '../../../src/server/client-queries.ts';
import { LockService } from '../../../src/server/index.ts';
import type { VirtualTime } from '../../../src/testing/index.ts';
import type { Value } from '../../../src/transport/index.ts';
import { codeOf } from '../../testing/start.ts';
import { startSimulated } from '../../testing/start-simulated.ts';

const start = () => startSimulated({ nodes: 1, networkDelay: 100 });

/** New clients receive 500 kB in a second. Their node notices that when 50 kB are under way. */
function slowDownReaders(time: VirtualTime): void {
  const { accept } = LockService.prototype;
  const spy = vi.spyOn(LockService.prototype, 'accept');
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementation(function (this: LockService, hello, channel) {
    let freeAt = 0;
    let frames = 0;
    const send = (frame: Value): boolean => {
      freeAt = Math.max(freeAt, time.now) + JSON.stringify(frame).length / 500;
      frames += 1;
      time.at(freeAt - time.now, () => {
        channel.send(frame);
        frames -= 1;
        if (frames === 0 && 'handlers' in accepted) accepted.handlers.drained();
      });
      return freeAt - time.now < 100;
    };
    const accepted = accept.call(this, hello, { ...channel, send });
    return accepted;
  });
}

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

  it.each(['linearizable', 'local'] as const)('overtake large %s reads of a slow reader', async (consistency) => {
    const { cluster, simulation } = await start();
    slowDownReaders(simulation.time);
    const client = cluster.client();
    const former = await cluster.settle(cluster.node('a').acquireLock('k'));
    await cluster.settle(cluster.node('a').createRegister('large').set('x'.repeat(4_000), { guard: former }));
    const call = client.singleFlight('k', () => 1, options);
    await cluster.advance(900);
    for (let read = 0; read < 4_000; read += 1) void codeOf(client.createRegister('large').get({ consistency }));
    await cluster.advance(200);

    await cluster.settle(former.release());

    expect(await cluster.settle(call, options.maxHold)).toEqual({ ran: true, value: 1 });
  });

  it('mark their read as urgent', async () => {
    const { cluster } = await start();
    const asked = vi.spyOn(ClientQueries.prototype, 'ask');
    onTestFinished(() => asked.mockRestore());

    await cluster.settle(cluster.client().singleFlight('k', () => 1, options));

    expect(asked.mock.calls.some(([, query]) => 'isUrgent' in query)).toBe(true);
  });
});

it('thousands of flights of a distant client settle', async () => {
  const { cluster } = await start();
  const client = cluster.client();

  const calls = Array.from({ length: 3_000 }, (_, key) => client.singleFlight(`k${key}`, () => key));

  expect((await cluster.settle(Promise.all(calls))).filter(({ ran }) => ran)).toHaveLength(3_000);
});
