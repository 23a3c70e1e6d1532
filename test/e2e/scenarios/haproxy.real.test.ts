import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { type ConnectOptions, Holdfast, type HoldfastClient, type LockHandle } from 'holdfast';
import { describe, expect, it } from 'vitest';
import { Authority } from '../../support/authority.ts';
import { freeAddress, portOf } from '../../support/ports.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { Subprocess } from '../../support/subprocess.ts';
import { until } from '../../support/waiting.ts';

const shipped = readFileSync(new URL('../../../deploy/haproxy/haproxy.cfg', import.meta.url), 'utf8');

const voters = ['a', 'b', 'c'];
const clientCount = 20;

/** Longer than the default TTL of a session, so that a client that does not find another node loses its lock. */
const faultMs = 12_000;

interface Fault {
  begin(cluster: ProcessCluster, nodeId: string): unknown;
  end(cluster: ProcessCluster, nodeId: string): unknown;
}

const faults: Readonly<Record<string, Fault>> = {
  'is cut off': {
    begin: (cluster, nodeId) => cluster.links.isolate(nodeId),
    end: (cluster) => cluster.links.heal(),
  },
  hangs: {
    begin: (cluster, nodeId) => cluster.node(nodeId).signal('SIGSTOP'),
    end: (cluster, nodeId) => cluster.node(nodeId).signal('SIGCONT'),
  },
  'is killed and restarted': {
    begin: (cluster, nodeId) => cluster.node(nodeId).kill(),
    end: (cluster, nodeId) => cluster.start(nodeId),
  },
};

/** Runs HAProxy with the configuration that we ship, in which only the addresses are replaced. Returns its address. */
async function startHaproxy(cluster: ProcessCluster): Promise<string> {
  const endpoint = await freeAddress();
  const local = shipped.replace('bind :7400', `bind ${endpoint}`).replace(/^ {2}server (\w+) .*$/gm, (line, nodeId) => {
    const health = portOf(cluster.healthAddressOf(nodeId));
    return line.replace('port 8400', `port ${health}`).replace(/\S+:7400/, cluster.addressOf(nodeId));
  });
  const path = join(cluster.folder, 'haproxy.cfg');
  writeFileSync(path, local);
  const haproxy = new Subprocess(['-db', '-q', '-f', path], { program: 'haproxy', stdio: 'inherit' });
  await once(cluster.add('haproxy', haproxy).child, 'spawn');
  return endpoint;
}

/** A client, and the node that serves it. Its log tells that, and asking for it again and again would add much load. */
interface WatchedClient {
  readonly client: HoldfastClient;
  readonly place: { nodeId: unknown; since: number };
}

async function connectWatched(options: ConnectOptions): Promise<WatchedClient> {
  const place: WatchedClient['place'] = { nodeId: undefined, since: 0 };
  const debug = (fields: object, text: string): void => {
    if (text !== 'a node serves this client' || !('node' in fields)) return;
    place.nodeId = fields.node;
    place.since = performance.now();
  };
  const logger = { debug, info: () => {}, warn: () => {}, error: () => {} };
  return { client: await Holdfast.connect({ ...options, logger }), place };
}

/** The node in this role that serves most clients, and those clients. */
async function busiest(role: string, clients: readonly WatchedClient[]) {
  const leader = await until('a leader', async () => (await clients[0]?.client.status())?.leader);
  const clientsAt = (nodeId: string) => clients.filter(({ place }) => place.nodeId === nodeId);
  const [nodeId = ''] = voters
    .filter((each) => (each === leader) === (role === 'leader'))
    .toSorted((one, other) => clientsAt(other).length - clientsAt(one).length);
  return { nodeId, served: clientsAt(nodeId) };
}

describe.runIf(process.env['HOLDFAST_TEST_NETWORKS'] !== undefined)('with HAProxy as the only endpoint', () => {
  it.each([
    ['without TLS', false],
    ['with TLS', true],
  ])('%s, twenty clients keep their locks while a node fails', { timeout: 290_000 }, async (title, hasTls) => {
    using tls = hasTls ? new Authority() : undefined;
    await using cluster = await ProcessCluster.start(voters, { tls, health: true, links: {}, hidden: true });
    await cluster.untilReady();
    const options = { endpoints: [await startHaproxy(cluster)], tls: cluster.clientTls };
    const clients: WatchedClient[] = [];
    const closeAll = async (): Promise<void> => void (await Promise.all(clients.map(({ client }) => client.close())));
    await using _ = { [Symbol.asyncDispose]: closeAll };
    const locks: LockHandle[] = [];
    const addHolder = async (): Promise<void> => {
      const watched = await connectWatched(options);
      clients.push(watched);
      locks.push(await watched.client.acquireLock(`job ${clients.length}`));
    };
    while (clients.length < clientCount) await addHolder();

    for (const [what, fault] of Object.entries(faults)) {
      for (const role of ['leader', 'follower']) {
        // The earlier faults can have driven all clients to nodes in the other role.
        while ((await busiest(role, clients)).served.length === 0) await addHolder();
        const { nodeId, served } = await busiest(role, clients);
        expect(served.length).toBeGreaterThan(0);

        const startedAt = performance.now();
        await fault.begin(cluster, nodeId);
        await pause(faultMs);
        const stayed = served.filter(({ place }) => place.nodeId === nodeId).length;
        const movedMs = Math.round(Math.max(...served.map(({ place }) => place.since)) - startedAt);
        fault.end(cluster, nodeId);
        await cluster.untilReady(voters);

        console.log(`${title}: the ${role} ${what}; its ${served.length} clients have moved after ${movedMs} ms`);
        expect(locks.filter(({ isHeld }) => !isHeld).map(({ signal }) => String(signal.reason))).toEqual([]);
        expect(stayed).toBe(0);
      }
    }

    await using witness = await Holdfast.connect(options);
    expect(await Promise.all(locks.map((lock) => witness.verify(lock)))).toEqual(locks.map(() => true));
  });
});
