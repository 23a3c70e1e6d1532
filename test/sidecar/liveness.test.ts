import { expect, it } from 'vitest';
import { errorFor, type Failure } from '../../src/gateway/index.ts';
import { Scene } from './scene.ts';

const rejected: Failure = { code: 'PERMISSION_DENIED', kind: 'rejected', text: 'an unknown token' };

/** A sidecar whose client reports this failure, and still grants locks. */
const refused = (scene: Scene, failure: Failure) =>
  scene.sidecar('sidecar', (client) => ({
    acquireAll: client.acquireAll.bind(client),
    acquireLock: client.acquireLock.bind(client),
    createSemaphore: client.createSemaphore.bind(client),
    close: client.close.bind(client),
    status: () => Promise.reject(errorFor(failure)),
  }));

it('a sidecar that every endpoint rejects fails /livez, but only while it has no hold', async () => {
  await using scene = await Scene.start({ nodes: 1, networkDelay: 0 });
  const sidecar = await refused(scene, rejected);
  const { id } = await sidecar.acquire({ locks: [{ lock: 'report' }] });
  expect(await sidecar.call('GET', '/livez')).toMatchObject({ status: 200 });

  await sidecar.release(id);

  const expected = { status: 503, code: 'PERMISSION_DENIED', detail: rejected.text };
  expect(await sidecar.call('GET', '/livez')).toMatchObject(expected);
});

it.each(['WRONG_CLUSTER', 'PERMISSION_DENIED'] as const)('any other %s fails only /readyz', async (code) => {
  await using scene = await Scene.start({ nodes: 1, networkDelay: 0 });
  const sidecar = await refused(scene, { code, text: 'the reason' });

  expect(await sidecar.call('GET', '/livez')).toMatchObject({ status: 200 });
  expect(await sidecar.call('GET', '/readyz')).toMatchObject({ status: 503, detail: 'the reason' });
});

it('in an outage, /livez passes quickly, and the advice for a lost hold names the flag', async () => {
  await using scene = await Scene.start({ nodes: 1 });
  const { cluster } = scene;
  const sidecar = await scene.sidecar();
  const { id } = await cluster.settle(sidecar.acquire({ locks: [{ lock: 'report' }], ttl: 120_000 }));

  cluster.pause('a');
  await cluster.advance(30_000);

  expect(await cluster.settle(sidecar.call('GET', '/livez'), 100)).toMatchObject({ status: 200 });
  const advice = expect.stringContaining('raise --ttl (');
  expect([await sidecar.renew(id), sidecar.log]).toMatchObject([{ status: 410, detail: advice }, [advice]]);
  cluster.resume('a');
});
