import { expect, it } from 'vitest';
import type { Dial } from '../../src/client/index.ts';
import type { NodeClock } from '../../src/testing/index.ts';
import { readyCluster, three } from '../node/client.ts';
import { startBlank } from '../node/fleet-clients.ts';

/** A client that has been served. The nodes in `rejecting` refuse its next connections. */
function served() {
  const { cluster } = readyCluster();
  const rejecting = new Set<string>();
  const logged: unknown[] = [];
  cluster.logged = (name, text, about) => {
    if (name === 'client' && text.startsWith('this client cannot connect')) logged.push(about);
  };
  const through =
    (dial: Dial, clock: NodeClock): Dial =>
    (options) => {
      if (![...rejecting].some((id) => cluster.members[id] === options.endpoint)) return dial(options);
      const text = 'this client has an unknown token';
      clock.after(1, () => options.handlers.closed({ text, refused: { code: 'UNAUTHENTICATED', text } }));
      return { send: () => true, close: () => undefined };
    };
  const { gateway } = cluster.connect('client', 1, { through });
  cluster.time.until(() => gateway.isConnected, 5_000, 'a node serves the client');
  const reject = (...ids: string[]) => {
    for (const id of ids) rejecting.add(id);
    for (const id of three) cluster.kill(id);
    cluster.time.advance(30_000);
  };
  return { cluster, gateway, rejecting, reject, logged };
}

it('a client that was served logs once that its credentials are rejected', () => {
  const { gateway, reject, logged } = served();

  reject(...three);

  expect(gateway.dismissal).toMatchObject({ code: 'PERMISSION_DENIED', kind: 'rejected' });
  expect(logged).toEqual([{ code: 'PERMISSION_DENIED' }]);
});

it('a client that was served logs once that its endpoints belong to another cluster', () => {
  const { cluster, logged } = served();

  startBlank(cluster);
  cluster.time.advance(30_000);

  expect(logged).toEqual([{ code: 'WRONG_CLUSTER' }]);
});

it('a client does not count as rejected while one of its endpoints does not answer', () => {
  const { gateway, reject } = served();

  reject('a', 'b');

  expect(gateway.dismissal?.code).toBe('PERMISSION_DENIED');
  expect(gateway.dismissal?.kind).toBeUndefined();
});

it.each(three)(
  'another cluster at %s outweighs the rejections at all other endpoints, even if it comes later',
  (id) => {
    const { cluster, gateway, rejecting, reject, logged } = served();
    reject(...three);
    cluster.startAll();
    startBlank(cluster);
    cluster.untilReady();

    rejecting.delete(id);
    cluster.time.advance(30_000);

    expect(gateway.dismissal).toEqual({ code: 'WRONG_CLUSTER', text: expect.any(String) });
    expect(logged).toEqual([{ code: 'PERMISSION_DENIED' }, { code: 'WRONG_CLUSTER' }]);
  },
);
