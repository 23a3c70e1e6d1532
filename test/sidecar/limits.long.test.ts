import { PassThrough } from 'node:stream';
import { expect, it } from 'vitest';
import { systemClock } from '../../src/platform/index.ts';
import { Connections } from '../../src/sidecar/connections.ts';
import { Scene } from './scene.ts';

it('a sidecar with 4,096 holds and waiting requests refuses new ones, and still renews and releases', async () => {
  await using scene = await Scene.start({ nodes: 1, networkDelay: 0 });
  const sidecar = await scene.sidecar();
  const acquire = (lock: string) => sidecar.acquire({ locks: [{ lock }] });
  const held = await scene.cluster.settle(Promise.all(Array.from({ length: 2_048 }, (_, at) => acquire(`lock/${at}`))));
  const waiting = held.map((_, at) => acquire(`lock/${at}`));
  const id = held[0]?.id ?? '';

  expect(await acquire('more')).toMatchObject({ status: 503, code: 'OVERLOADED', retryable: true });
  expect(await sidecar.renew(id)).toMatchObject({ status: 200 });
  expect(await scene.cluster.settle(sidecar.release(id))).toMatchObject({ status: 204 });
  expect(await scene.cluster.settle(acquire('more'))).toMatchObject({ status: 201 });

  const answers = await scene.cluster.settle(Promise.all(waiting));
  expect(new Set(answers.map(({ status }) => status))).toEqual(new Set([201]));
  expect(await scene.brokenPromises()).toEqual([]);
});

it('connection 8,193 takes the place of the one that was unused for longest, and never of one that waits for a lock', () => {
  // These streams have no file descriptors, so the clock lets each check count the real ones anew.
  let now = 0;
  const connections = new Connections({ ...systemClock, now: () => (now += 1_000) });
  const open = () => {
    const socket = new PassThrough();
    connections.add(socket);
    return socket;
  };
  const [waiting, used, unused] = [open(), open(), open()];
  connections.beginWait(waiting);
  const others = Array.from({ length: 8_189 }, open);
  connections.use(used);
  expect(unused.destroyed).toBe(false);

  const newest = open();

  expect([waiting, used, unused, newest, ...others].filter(({ destroyed }) => destroyed)).toEqual([unused]);
});
