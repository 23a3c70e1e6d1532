import { isDeepStrictEqual } from 'node:util';
import { afterEach, describe, expect, it } from 'vitest';
import { memberId } from '../../raft/index.ts';
import type { Packet } from '../../src/transport/index.ts';
import { append, type Down, heartbeat, heartbeatReply } from './node.ts';
import { networks, type Pair, probe, type Side } from './pairs.ts';

// What src/node relies on, whichever connection carries a message, and in the simulator.

const isProbe = (packet: Packet): boolean => packet.kind === 'snapshot' && packet.body === probe.body;

describe.each(networks)('%s', (_, open) => {
  let pair: Pair | undefined;
  afterEach(() => pair?.close());

  const linked = async (): Promise<Pair> => {
    const made = await open();
    pair = made;
    const { a, b } = made;
    a.transport.setPeers([{ nodeId: 'b', address: a.peer }]);
    b.transport.setPeers([{ nodeId: 'a', address: b.peer }]);
    await made.until(() => a.node.ups.length > 0 && b.node.ups.length > 0);
    await made.untilOpen();
    return made;
  };
  const packetsOf = ({ node }: Side): readonly Packet[] =>
    node.received.map(({ packet }) => packet).filter((packet) => !isProbe(packet));

  it('carries requests and replies of all classes, unchanged and with their sender', async () => {
    const { a, b, until } = await linked();
    const [from, to] = [a.node, b.node];
    const requests: readonly Packet[] = [
      append(from, to, 1, 50_000),
      heartbeat(from, to, 2),
      { kind: 'snapshot', isReply: false, body: ['chunk', 1, new Uint8Array(9_000).fill(7)] },
      { kind: 'forward', isReply: false, body: [null, 'text', -1.5] },
    ];
    const reply = { from: to.member, to: from.member, term: 3, accepted: true, request: 1, match: 9 } as const;
    const replies: readonly Packet[] = [
      { kind: 'raft', message: { kind: 'append-reply', ...reply } },
      heartbeatReply(to, from, 2),
      { kind: 'snapshot', isReply: true, body: ['got', 1, 1] },
      { kind: 'forward', isReply: true, body: true },
    ];

    a.transport.send(to.member, requests);
    await until(() => packetsOf(b).length === requests.length);
    b.transport.send(from.member, replies);
    await until(() => packetsOf(a).length === replies.length);

    expect(packetsOf(b)).toEqual(expect.arrayContaining([...requests]));
    expect(packetsOf(a)).toEqual(expect.arrayContaining([...replies]));
    expect(new Set(to.received.map((each) => each.from))).toEqual(new Set([from.member]));
  });

  it('keeps the order of log entries', async () => {
    const { a, b, until } = await linked();
    const sent = Array.from({ length: 100 }, (_, at) => append(a.node, b.node, at, at % 10 === 0 ? 100_000 : 10));

    for (const packet of sent) a.transport.send(b.node.member, [packet]);
    await until(() => packetsOf(b).length === sent.length);

    const numbers = packetsOf(b).map(
      (packet) => packet.kind === 'raft' && 'request' in packet.message && packet.message.request,
    );
    expect(numbers).toEqual([...sent.keys()]);
  });

  it('delivers nothing to another incarnation', async () => {
    const { a, b, until } = await linked();

    a.transport.send(memberId('b', 'ffff'), [append(a.node, b.node, 1, 10)]);
    a.transport.send(b.node.member, [append(a.node, b.node, 2, 10)]);
    await until(() => packetsOf(b).length > 0);

    expect(packetsOf(b)).toEqual([append(a.node, b.node, 2, 10)]);
  });

  it('recovers from an outage during which more was sent than the network buffers', async () => {
    const { a, b, until, silence, heal } = await linked();

    silence();
    for (let at = 0; at < 40; at += 1) {
      a.transport.send(b.node.member, [append(a.node, b.node, at, 500_000), heartbeat(a.node, b.node, at)]);
      b.transport.send(a.node.member, [{ kind: 'snapshot', isReply: true, body: new Uint8Array(100_000) }]);
    }
    heal();

    // The queue may be full for a while.
    const last = append(a.node, b.node, 99, 10);
    const hasArrived = (): boolean => {
      a.transport.send(b.node.member, [last]);
      return packetsOf(b).some((packet) => isDeepStrictEqual(packet, last));
    };
    await until(hasArrived);
    expect(a.node.downs).toEqual([]);
  });

  it('reports a link that was broken, and restores it', async () => {
    const { a, b, until } = await linked();

    b.transport.disconnect(a.node.member);
    await until(() => a.node.downs.length > 0 && a.node.ups.length > 1);
    a.transport.send(b.node.member, [append(a.node, b.node, 1, 10), heartbeat(a.node, b.node, 1)]);
    await until(() => packetsOf(b).length === 2);

    expect(a.node.downs[0]).toMatchObject({ nodeId: 'b', wasRefused: false });
  });

  it('does not disconnect another incarnation of the node', async () => {
    const { a, b, until } = await linked();

    b.transport.disconnect(memberId('a', 'ffff'));
    b.transport.send(a.node.member, [heartbeatReply(b.node, a.node, 1)]);
    await until(() => packetsOf(a).length > 0);

    expect(a.node.downs).toEqual([]);
  });

  it('reports each failed attempt after the end of a process, with the member that it was', async () => {
    const { a, b, until, killB } = await linked();
    const refused = (): readonly Down[] => a.node.downs.filter(({ wasRefused }) => wasRefused);

    await killB();
    await until(() => refused().length >= 3);

    expect(new Set(a.node.downs.map(({ member }) => member))).toEqual(new Set([b.node.member]));
  });

  it('reports each failed attempt to reach a peer that was never met', async () => {
    pair = await open();
    const { a, until, killB } = pair;
    await killB();

    a.transport.setPeers([{ nodeId: 'b', address: a.peer }]);
    await until(() => a.node.downs.length >= 3);

    expect(a.node.downs[2]).toMatchObject({ nodeId: 'b', member: undefined, wasRefused: true });
  });

  it('carries only the requests of the node that has dialled, and the replies of the other', async () => {
    pair = await open();
    const { a, b, until } = pair;
    a.transport.setPeers([{ nodeId: 'b', address: a.peer }]);
    await until(() => a.node.ups.length > 0);
    const [request, reply] = [heartbeat(a.node, b.node, 2), heartbeatReply(b.node, a.node, 2)];

    a.transport.send(b.node.member, [heartbeatReply(a.node, b.node, 1), request]);
    b.transport.send(a.node.member, [heartbeat(b.node, a.node, 1), reply]);
    await until(() => packetsOf(a).length > 0 && packetsOf(b).length > 0);

    expect([packetsOf(b), packetsOf(a)]).toEqual([[request], [reply]]);
  });
});
