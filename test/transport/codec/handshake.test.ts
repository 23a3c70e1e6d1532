import { afterEach, describe, expect, it } from 'vitest';
import type { RefusalCode } from '../../../src/transport/index.ts';
import { TcpProxy } from '../../support/proxy.ts';
import { heartbeat, TestNode, type TestNodeOptions } from '../node.ts';
import { helloTuple, peerPath, RawStream } from '../raw-stream.ts';

const open: { close(): unknown }[] = [];
const start = async (nodeId: string, options?: TestNodeOptions): Promise<TestNode> => {
  const node = new TestNode(nodeId, options);
  open.push(node.transport);
  return node.start();
};
const rawStream = (node: TestNode, path: string = peerPath('Control')): RawStream => {
  const made = new RawStream(node.address, path);
  open.push(made);
  return made;
};

afterEach(async () => {
  await Promise.all(open.splice(0).map((one) => one.close()));
});

const codes: readonly RefusalCode[] = [
  'PROTOCOL',
  'WRONG_CLUSTER',
  'WRONG_NODE',
  'UNKNOWN_MEMBER',
  'OTHER_INCARNATION',
  'OLD_RUN',
  'MEMBERS_DIFFER',
  'QUARANTINED',
  'NOT_READY',
  'UNAUTHENTICATED',
  'OVERLOADED',
  'SHUTTING_DOWN',
];

describe('the handshake', () => {
  it.each(codes)('reports to the dialler that it was refused with %s', async (code) => {
    const [a, b] = [await start('a'), await start('b', { judge: () => ({ code, text: 'expected x, came y' }) })];

    a.transport.setPeers([{ nodeId: 'b', address: b.address }]);
    await a.until(() => a.refusals.length > 0);

    expect(a.refusals[0]).toEqual({ nodeId: 'b', refused: { code, text: 'expected x, came y', by: 'peer' } });
    expect(a.ups).toEqual([]);
  });

  it('lets the dialler refuse the peer, and reports that to its own node', async () => {
    const a = await start('a', { judge: () => ({ code: 'WRONG_CLUSTER', text: 'c2' }) });
    const b = await start('b');

    a.transport.setPeers([{ nodeId: 'b', address: b.address }]);
    await a.until(() => a.refusals.length > 0);

    expect(a.refusals).toEqual([{ nodeId: 'b', refused: { code: 'WRONG_CLUSTER', text: 'c2', by: 'us' } }]);
    expect(a.ups).toEqual([]);
  });

  it('reports which side refused, also when the refusing node was dialled', async () => {
    const b = await start('b', { judge: () => ({ code: 'OLD_RUN', text: 'an old copy' }) });
    const a = await start('a');
    b.transport.setPeers([{ nodeId: 'a', address: a.address }]);
    await b.until(() => b.refusals.length > 0);
    const dialled = [...b.refusals];

    a.transport.setPeers([{ nodeId: 'b', address: b.address }]);
    await a.until(() => a.refusals.length > 0);

    expect([...dialled, ...b.refusals].map(({ refused }) => refused.by)).not.toContain('peer');
    expect(a.refusals.map(({ refused }) => refused.by)).toEqual(['peer']);
  });

  it('refuses another node at the address of the one that was dialled (S58)', async () => {
    const [a, c] = [await start('a'), await start('c')];

    a.transport.setPeers([{ nodeId: 'b', address: c.address }]);
    await a.until(() => a.refusals.length > 0);

    expect(a.refusals[0]).toMatchObject({ nodeId: 'b', refused: { code: 'WRONG_NODE' } });
    expect(a.ups).toEqual([]);
  });

  it.each([
    ['a node that is not ready yet is no news', 'NOT_READY', []],
    ['any other reason is worth one warning', 'OLD_RUN', ['refused:OLD_RUN']],
  ] as const)('%s, however often the peer retries', async (_, code, kinds) => {
    let judged = 0;
    const [a, b] = [await start('a', { timing: { redialMsMin: 5, redialMsMax: 10 } }), await start('b')];
    b.judging = () => {
      judged += 1;
      b.happened();
      return { code, text: 'not now' };
    };

    a.transport.setPeers([{ nodeId: 'b', address: b.address }]);
    await b.until(() => judged > 12);

    expect(b.warnings.map(({ kind }) => kind)).toEqual(kinds);
  });

  it('makes the connection for log entries only if the peer has not refused the first one', async () => {
    const [a, b] = [await start('a', { timing: { redialMsMin: 5, redialMsMax: 10 } }), await start('b')];
    const proxy = await TcpProxy.to(b.port);
    open.push(proxy);
    let judged = 0;
    b.judging = () => {
      judged += 1;
      b.happened();
      return { code: 'NOT_READY', text: 'starting' };
    };

    a.transport.setPeers([{ nodeId: 'b', address: proxy.address }]);
    await b.until(() => judged > 12);

    // Each attempt begins with a connection that only probes for a listener.
    expect(proxy.made.used).toBeGreaterThan(1);
    expect(proxy.made.used * 2).toBeLessThanOrEqual(proxy.made.all);
  });

  it('refuses another protocol version before reading anything after its number', async () => {
    const node = await start('a', { judge: () => ({ code: 'WRONG_CLUSTER', text: 'must not be asked' }) });

    const caller = rawStream(node).say(['hello', 2, [['another', 'shape']]]);
    await caller.ended();

    expect(caller.answers).toEqual([['refused', 'PROTOCOL', 'this node speaks protocol 1, the other one 2']]);
  });

  it('reads nothing before the hello', async () => {
    const [a, b] = [await start('a'), await start('b')];

    const caller = rawStream(a).say([[6, b.member, a.member, 3, 7, 1]]);
    const status = await caller.ended();

    expect(status).toBe(3);
    expect(a.received).toEqual([]);
    expect(a.warnings).toMatchObject([{ kind: 'bad-input' }]);
  });

  it('closes a stream that sends no hello in time', async () => {
    const node = await start('a', { timing: { inboundHelloMs: 50 } });

    const caller = rawStream(node);
    await caller.ended();

    expect(caller.answers).toEqual([]);
  });

  it.each([
    ['a run that is no integer', { 6: 1.5 }],
    ['a negative run', { 6: -1 }],
    ['a run beyond 2^53', { 6: 2 ** 53 }],
    ['an incarnation with the separator in it', { 5: 'x@y' }],
    ['no node id', { 4: '' }],
    ['control characters in the node id', { 4: 'a\u001b[2J' }],
    ['a node id of 300 characters', { 4: 'x'.repeat(300) }],
    ['a genesis that is no list', { 11: 7 }],
    ['a genesis member without an address', { 11: [['n', 'i']] }],
    ['a client in the place of a peer', { 2: 'client' }],
  ])('drops a hello with %s, without asking the node', async (_, replaced) => {
    let judged = 0;
    const node = await start('a', {
      judge: () => {
        judged += 1;
        return undefined;
      },
    });
    const hello = new TestNode('b').hello();

    const caller = rawStream(node).say(helloTuple(hello, replaced));
    await caller.ended();

    expect(caller.answers).toEqual([]);
    expect(judged).toBe(0);
  });
});

describe('a message', () => {
  it('is accepted only with its stream’s peer as sender and this node as recipient (S58)', async () => {
    const node = await start('a');
    const [b, c] = [new TestNode('b'), new TestNode('c')];
    const caller = rawStream(node).say(helloTuple(b.hello()));
    const beat = (from: string, to: string, round: number) => [[6, from, to, 3, 7, round]];

    caller
      .say(beat(c.member, node.member, 1))
      .say(beat(b.member, c.member, 2))
      .say(beat(b.member, node.member, 3));
    await node.until(() => node.received.length > 0);

    expect(node.received).toMatchObject([{ from: b.member, packet: heartbeat(b, node, 3) }]);
    expect(node.warnings.map(({ kind }) => kind)).toEqual(['misaddressed']);
  });

  it('is dropped when it is addressed to another incarnation of the node', async () => {
    const [a, b] = [await start('a'), await start('b')];
    a.transport.setPeers([{ nodeId: 'b', address: b.address }]);
    await a.until(() => a.ups.length > 0);

    a.transport.send('b@00', [heartbeat(a, b, 1)]);
    a.transport.send(b.member, [heartbeat(a, b, 2)]);
    await b.until(() => b.received.length > 0);

    expect(b.received).toMatchObject([{ packet: heartbeat(a, b, 2) }]);
  });
});
