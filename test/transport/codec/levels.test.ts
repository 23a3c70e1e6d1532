import { Metadata } from '@grpc/grpc-js';
import { afterEach, describe, expect, it } from 'vitest';
import { systemClock } from '../../../src/platform/index.ts';
import { headersOfServer, headersWith, levelsIn } from '../../../src/transport/codec/headers.ts';
import { type ClientHello, connectClient, type Hello, type ServerHello } from '../../../src/transport/index.ts';
import { TestNode, type TestNodeOptions } from '../node.ts';

const open: { close(): unknown }[] = [];

const start = async (nodeId: string, options?: TestNodeOptions): Promise<TestNode> => {
  const node = new TestNode(nodeId, options);
  open.push(node.transport);
  return node.start();
};

afterEach(async () => {
  await Promise.all(open.splice(0).map((one) => one.close()));
});

describe('the feature levels of both sides', () => {
  it('are exchanged in the handshake of nodes; a node that announces none has none', async () => {
    const met: Record<string, Hello['levels']> = {};
    const judging = (by: string) => (hello: Hello) => {
      met[`${hello.nodeId} by ${by}`] = hello.levels;
      return undefined;
    };
    const a = await start('a', { hello: { levels: { min: 1, max: 3 } }, judge: judging('a') });
    const b = await start('b', { hello: { levels: { min: 2, max: 2 } }, judge: judging('b') });
    const old = await start('old', { judge: judging('old') });

    a.transport.setPeers([
      { nodeId: 'b', address: b.address },
      { nodeId: 'old', address: old.address },
    ]);
    await a.until(() => a.ups.length === 2);

    expect(met).toEqual({
      'a by b': { min: 1, max: 3 },
      'b by a': { min: 2, max: 2 },
      'a by old': { min: 1, max: 3 },
      'old by a': undefined,
    });
  });

  it('are exchanged in the handshake of client and node', async () => {
    const seen: (ClientHello | ServerHello)[] = [];
    const handlers = { receive: () => {}, drained: () => {}, closed: () => {} };
    const node = await start('a', {
      clients: {
        accept: (hello) => {
          seen.push(hello);
          return { hello: { clusterId: 'c1', nodeId: 'a', levels: { min: 1, max: 4 } }, handlers };
        },
      },
    });

    await new Promise<void>((resolve) => {
      const hello = { clusterId: undefined, label: '', requireLeader: true, levels: { min: 1, max: 2 } };
      const opened = (answer: ServerHello): void => {
        seen.push(answer);
        resolve();
      };
      open.push(
        connectClient({ endpoint: node.address, hello, handlers, clock: systemClock, insecure: false, opened }),
      );
    });

    expect(seen.map(({ levels }) => levels)).toEqual([
      { min: 1, max: 2 },
      { min: 1, max: 4 },
    ]);
  });

  it.each(['', '2', '2-1', '0-1', '1-2-3', '1-9999999', 'x-y'])('are absent if the header is %j', (text) => {
    const headers = new Metadata();
    headers.set('holdfast-levels', text);

    expect(levelsIn(headers)).toBeUndefined();
    expect(levelsIn(headersWith({ min: 1, max: 12 }))).toEqual({ min: 1, max: 12 });
  });
});

it('a node tells each client that a write may carry a release, because those of 0.11.0 look for that', () => {
  expect(headersOfServer({ clusterId: undefined, nodeId: 'a' }).get('holdfast-carries-releases')).toEqual(['1']);
});
