import { afterEach, describe, expect, it } from 'vitest';
import { freeAddress } from '../../support/ports.ts';
import { TestNode } from '../node.ts';

const open: { close(): unknown }[] = [];
const start = async (nodeId: string, port = 0): Promise<TestNode> => {
  const node = new TestNode(nodeId, { port });
  open.push(node.transport);
  return node.start();
};

afterEach(async () => {
  await Promise.all(open.splice(0).map((one) => one.close()));
});

describe('a peer with several known addresses', () => {
  it('is found at the last one, after an unused address and one of another node', async () => {
    const [a, b, c] = [await start('a'), await start('b'), await start('c')];

    a.transport.setPeers([{ nodeId: 'b', address: await freeAddress(), alternatives: () => [c.address, b.address] }]);
    await a.until(() => a.ups.length > 0);

    expect(a.ups).toMatchObject([{ member: b.member }]);
    expect(a.refusals[0]).toMatchObject({ nodeId: 'b', refused: { code: 'WRONG_NODE', by: 'us' } });
  });

  it('is found at a dialable address, after one that can never be dialled', async () => {
    const [a, b] = [await start('a'), await start('b')];

    a.transport.setPeers([{ nodeId: 'b', address: 'nonsense', alternatives: () => [b.address] }]);
    await a.until(() => a.ups.length > 0);

    expect(a.ups).toMatchObject([{ member: b.member }]);
  });

  it('counts as gone only when its last working address refuses connections', async () => {
    const [a, b] = [await start('a'), await start('b')];
    const former = await freeAddress();
    a.transport.setPeers([{ nodeId: 'b', address: b.address, alternatives: () => [former] }]);
    await a.until(() => a.ups.length > 0);

    await b.transport.close();
    // The break itself, then both addresses in turn, twice.
    await a.until(() => a.downs.length >= 5);

    expect(a.downs.slice(0, 5).map(({ wasRefused }) => wasRefused)).toEqual([false, true, false, true, false]);
  });
});
