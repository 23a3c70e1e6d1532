import type { Dial } from '../../src/client/index.ts';
import { messagesOf, parseServerMessage, serverTuple } from '../../src/protocol/index.ts';
import { SessionPool } from '../../src/session/session-pool.ts';
import type { ClientRoute, SimulatedCluster } from '../../src/testing/index.ts';
import { three } from '../node/client.ts';
import { ask, ttlMs as defaultTtlMs, holdsOf, plain } from '../node/pools.ts';

interface DialRecord {
  readonly endpoint: string;
  readonly at: number;
  isOpen: boolean;
  /** The kinds of the messages that were sent, and of those in each frame that was received. */
  readonly sent: unknown[];
  readonly frames: unknown[][];
}

const kindsIn = (frame: unknown): unknown[] => (frame as unknown[][]).map(([kind]) => kind);

/** A client with default settings that holds a lock, and what it has dialled and sent. */
export function clientAt(cluster: SimulatedCluster, name: string, route: ClientRoute = {}, ttlMs = defaultTtlMs) {
  const dials: DialRecord[] = [];
  const through =
    (dial: Dial): Dial =>
    (options) => {
      const record: DialRecord = {
        endpoint: options.endpoint,
        at: cluster.time.now,
        isOpen: true,
        sent: [],
        frames: [],
      };
      dials.push(record);
      const closed: typeof options.handlers.closed = (reason) => {
        record.isOpen = false;
        options.handlers.closed(reason);
      };
      const receive: typeof options.handlers.receive = (frame) => {
        record.frames.push(kindsIn(frame));
        options.handlers.receive(frame);
      };
      const channel = dial({ ...options, handlers: { ...options.handlers, closed, receive } });
      const send: typeof channel.send = (frame) => {
        record.sent.push(...kindsIn(frame));
        return channel.send(frame);
      };
      return { send, close: () => channel.close() };
    };
  const { gateway, clock } = cluster.connect(name, 1, {
    pingIntervalMs: ttlMs / 10,
    ...route,
    through: (dial, own) => through(route.through?.(dial, own) ?? dial),
  });
  const pool = new SessionPool({ gateway, clock, random: cluster.random, ttlMs, label: name, isHome: false });
  const holds = ask(pool, [plain(name)]);
  const open = () => dials.filter(({ isOpen }) => isOpen).map(({ endpoint }) => endpoint.replace(':7400', ''));
  const node = () => gateway.server?.nodeId ?? '';
  return { gateway, clock, pool, holds, dials, open, node, spare: () => open().find((id) => id !== node()) ?? '' };
}

export type Client = ReturnType<typeof clientAt>;

export function fleetAt(cluster: SimulatedCluster, size: number, route?: ClientRoute): readonly Client[] {
  const clients = Array.from({ length: size }, (_, at) => clientAt(cluster, `client-${at}`, route));
  cluster.time.advance(4_000);
  return clients;
}

export const countsAt = (clients: readonly Client[], nodeIds = three): readonly number[] =>
  nodeIds.map((id) => clients.filter(({ node }) => node() === id).length);

export const holders = (clients: readonly Client[]): number => clients.filter(({ holds }) => holds[0]?.isHeld).length;

export const dialsOf = (clients: readonly Client[]) => clients.flatMap(({ dials }) => dials);

/** Acquires and releases a lock, and returns how many milliseconds that took. */
export function pairMs(cluster: SimulatedCluster, { pool }: Client): number {
  const startedAt = cluster.time.now;
  let isReleased = false;
  holdsOf(cluster, pool, [plain('pair')])[0]?.release(() => {
    isReleased = true;
  });
  cluster.time.until(() => isReleased, 20_000, 'the release');
  return cluster.time.now - startedAt;
}

/** A client whose home is a follower. */
export function atFollower(cluster: SimulatedCluster, route?: ClientRoute) {
  const visited: (string | undefined)[] = [];
  const clients = fleetAt(cluster, 6, { ...route, served: (server) => visited.push(server?.nodeId) });
  const client = clients.find(({ node }) => node() !== cluster.leader());
  if (client === undefined) throw new Error('all clients are at the leader');
  for (const other of clients) if (other !== client) other.gateway.close();
  visited.length = 0;
  return { client, home: client.node(), visited };
}

/** No node attaches a session, as if it had too many unconfirmed revocations. */
export const refusingSessions =
  (dial: Dial): Dial =>
  (options) => {
    const receive: typeof options.handlers.receive = (frame) =>
      options.handlers.receive(
        (messagesOf(frame) ?? []).map((body) => {
          const message = parseServerMessage(body);
          return message.kind === 'attached'
            ? serverTuple({ kind: 'ended', session: message.session, end: 'unknown' })
            : body;
        }),
      );
    return dial({ ...options, handlers: { ...options.handlers, receive } });
  };
