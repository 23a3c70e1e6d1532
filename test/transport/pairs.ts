import { expect } from 'vitest';
import type { Packet, PeerTransport } from '../../src/transport/index.ts';
import { onlyHttp2 } from '../support/proxied-connection.ts';
import { TcpProxy } from '../support/proxy.ts';
import { TestNode } from './node.ts';
import { SimulatedPair } from './simulated-pair.ts';

/** One of two nodes. `peer` is how it reaches the other. */
export interface Side {
  readonly node: TestNode;
  readonly transport: PeerTransport;
  readonly peer: string;
}

export interface Pair {
  readonly a: Side;
  readonly b: Side;
  until(condition: () => boolean): Promise<void>;
  /** Waits until snapshots can be sent. They may be lost for a moment after a link is up. */
  untilOpen(): Promise<void>;
  /** From here on, nothing arrives. Neither side is notified. */
  silence(): void;
  /** Ends the silence. What was sent meanwhile may arrive late or never. */
  heal(): void;
  /** Ends the process of b, so that its host refuses connections. */
  killB(): Promise<void>;
  close(): Promise<void>;
}

export const probe = { kind: 'snapshot', isReply: false, body: 'is anybody there?' } as const satisfies Packet;

/** Tests wait for repeated attempts. */
const timing = { redialMsMin: 5, redialMsMax: 10 };

/** Two nodes on loopback, behind proxies that let all connections through, or only HTTP/2. */
async function pairOnLoopback(firewall?: typeof onlyHttp2): Promise<Pair> {
  const nodes = [await new TestNode('a', { timing }).start(), await new TestNode('b', { timing }).start()] as const;
  const proxies = await Promise.all(nodes.map(({ port }) => TcpProxy.to(port, firewall)));
  const [toA = '', toB = ''] = proxies.map(({ address }) => address);
  const [a, b] = nodes;
  return {
    a: { node: a, transport: a.transport, peer: toB },
    b: { node: b, transport: b.transport, peer: toA },
    until: async (condition) => {
      let limit: NodeJS.Timeout | undefined;
      const never = new Promise((_, reject) => {
        limit = setTimeout(reject, 40_000, new Error(`this did not happen within 40 s: ${condition}`));
      });
      await Promise.race([a.until(condition), b.until(condition), never]).finally(() => clearTimeout(limit));
    },
    untilOpen: async () => {
      for (const [from, to] of [
        [a, b],
        [b, a],
      ] as const) {
        const hasArrived = (): boolean => {
          from.transport.send(to.member, [probe]);
          return to.received.length > 0;
        };
        await expect.poll(hasArrived).toBe(true);
      }
    },
    silence: () => {
      for (const { connections } of proxies) for (const connection of connections) connection.hold();
    },
    heal: () => {
      for (const { connections } of proxies) for (const connection of connections) connection.heal();
    },
    killB: async () => {
      await b.transport.close();
      await proxies[1]?.close();
    },
    close: async () => {
      await Promise.all([a.transport.close(), b.transport.close()]);
      await Promise.all(proxies.map((proxy) => proxy.close()));
    },
  };
}

export const networks: readonly (readonly [string, () => Promise<Pair>])[] = [
  ['a bulk connection beside gRPC', () => pairOnLoopback()],
  ['gRPC alone', () => pairOnLoopback(onlyHttp2)],
  ['the simulated network', async () => new SimulatedPair()],
];
