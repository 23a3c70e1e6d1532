import { setImmediate } from 'node:timers/promises';
import * as fc from 'fast-check';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Forwarder } from '../../../src/node/forwarding/forwarder.ts';
import { systemClock } from '../../../src/platform/index.ts';
import { BulkChannel } from '../../../src/transport/bulk/bulk-channel.ts';
import { idleHandlers } from '../../node/forwarding/forward-handlers.ts';
import { TcpProxy } from '../../support/proxy.ts';
import { until } from '../../support/waiting.ts';
import { append, TestNode } from '../node.ts';

/** A connection that is held back must not be given up, because its batches would be lost. */
const timing = { bulkConnectWaitMs: 0, keepaliveMs: 60_000, inboundKeepaliveMs: 60_000, helloMs: 60_000 };

const step = fc.oneof(
  { weight: 3, arbitrary: fc.constant('send' as const) },
  fc.constantFrom('receipts', 'deliver', 'catch up', 'catch up'),
  fc.constantFrom('hold http2', 'hold bulk'),
);
const steps = fc.array(step, { minLength: 4, maxLength: 12 });

it('forwarded commands keep their order while they move to the bulk connection, whatever is delayed', async () => {
  const bulkQueues = vi.spyOn(BulkChannel.prototype, 'outboxOf');
  const bulkOpens = vi.spyOn(BulkChannel.prototype, 'open');
  onTestFinished(() => {
    vi.restoreAllMocks();
  });
  const reached = { moved: 0, stayed: 0 };

  const property = fc.property(steps, steps, async (beforeBulk, withBulk) => {
    const [a, b] = [await new TestNode('a', { timing }).start(), await new TestNode('b', { timing }).start()];
    const proxy = await TcpProxy.to(b.port, (connection) => connection.kind === 'bulk' && connection.hold('up'));
    const requests = { ...idleHandlers.requests, receipt: () => {} };
    const forwarder = new Forwarder(a.transport, systemClock, { ...idleHandlers, requests });
    /** For each batch, whether it used the bulk connection. The ids of the batches are 1, 2, 3 and so on. */
    const usedBulk: boolean[] = [];
    let mayUseBulk = false;

    const arrived = () =>
      b.received.flatMap(({ packet }) =>
        packet.kind === 'forward' && Array.isArray(packet.body) ? packet.body[1] : [],
      );
    const connections = (kind: string) => proxy.connections.filter((connection) => connection.kind === kind);
    const heal = (kind: string) => connections(kind).map((connection) => connection.heal());
    const actions = {
      send: () => {
        bulkQueues.mockClear();
        forwarder.sendCommands(b.member, [{ command: { kind: 'close', session: 1 }, number: 0, due: 0, attempts: 0 }]);
        const usesBulk = bulkQueues.mock.calls.some(([queue]) => queue === 'forward');
        if (usesBulk && usedBulk.at(-1) === false) reached.moved += 1;
        if (!usesBulk && mayUseBulk) reached.stayed += 1;
        usedBulk.push(usesBulk);
      },
      receipts: () => arrived().map((id) => forwarder.receive(b.member, ['receipt', id, 0])),
      'hold http2': () => connections('http2').map((connection) => connection.hold('up')),
      'hold bulk': () => connections('bulk').map((connection) => connection.hold('up')),
      // The bulk connection goes first, so that its batches would overtake those that are held back.
      deliver: async () => {
        if (mayUseBulk) await exchangeOnBulk();
        heal('http2');
        await b.until(() => arrived().length === usedBulk.length);
      },
      'catch up': async () => {
        await actions.deliver();
        actions.receipts();
      },
    };
    /** Returns when `b` has read all that `a` had sent on the bulk connection, and `a` has an answer from there. */
    const exchangeOnBulk = async () => {
      heal('bulk');
      const before = a.messages('append-reply').length;
      a.transport.send(b.member, [append(a, b, 1, 10)]);
      await b.until(() => b.messages('append').length > before);
      const reply = { from: b.member, to: a.member, term: 3, accepted: true, request: 1, match: 9 } as const;
      b.transport.send(a.member, [{ kind: 'raft', message: { kind: 'append-reply', ...reply } }]);
      await a.until(() => a.messages('append-reply').length > before);
    };
    const take = async (names: readonly (keyof typeof actions)[]) => {
      for (const name of names) await Promise.all([actions[name](), setImmediate()]);
    };

    try {
      a.transport.setPeers([{ nodeId: 'b', address: proxy.address }]);
      await a.until(() => a.ups.length > 0);
      await until('the bulk connection is held back', () => connections('bulk').length > 0);
      await take(beforeBulk);
      bulkOpens.mockClear();
      heal('bulk');
      await until('both ends have opened it', () => bulkOpens.mock.calls.length === 2);
      await exchangeOnBulk();
      mayUseBulk = true;
      await take([...withBulk, 'deliver']);

      expect(arrived()).toEqual(usedBulk.map((_, index) => index + 1));
    } finally {
      await Promise.all([proxy.close(), a.transport.close(), b.transport.close()]);
    }
  });
  await fc.assert(property, { numRuns: 40 });

  expect(reached.moved).toBeGreaterThan(0);
  expect(reached.stayed).toBeGreaterThan(0);
});
