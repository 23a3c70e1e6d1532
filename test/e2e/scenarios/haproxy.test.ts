import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { Holdfast, type HoldfastClient } from 'holdfast';
import { describe, expect, it } from 'vitest';
import { freePorts } from '../../../src/cli/demo/free-ports.ts';
import { RoutedCluster, voters } from '../routed-cluster.ts';
import { until } from '../waiting.ts';

const shipped = readFileSync(new URL('../../../deploy/haproxy/haproxy.cfg', import.meta.url), 'utf8');

const clientCount = 20;

/** Longer than the default TTL of a session, so that a client that does not find another node loses its lock. */
const faultMs = 12_000;

interface Fault {
  begin(cluster: RoutedCluster, nodeId: string): unknown;
  end(cluster: RoutedCluster, nodeId: string): unknown;
}

const faults: Readonly<Record<string, Fault>> = {
  'is cut off': {
    begin: (cluster, nodeId) => cluster.isolate(nodeId),
    end: (cluster, nodeId) => cluster.isolate(nodeId, false),
  },
  hangs: {
    begin: (cluster, nodeId) => cluster.node(nodeId).child.kill('SIGSTOP'),
    end: (cluster, nodeId) => cluster.node(nodeId).child.kill('SIGCONT'),
  },
  'is killed and restarted': {
    begin: (cluster, nodeId) => cluster.node(nodeId).kill(),
    end: (cluster, nodeId) => cluster.start(nodeId),
  },
};

/** Runs HAProxy with the configuration that we ship, in which only the addresses are replaced. */
async function startHaproxy(cluster: RoutedCluster): Promise<AsyncDisposable & { readonly endpoint: string }> {
  const endpoint = `127.0.0.1:${(await freePorts(1))[0]}`;
  const local = shipped.replace('bind :7400', `bind ${endpoint}`).replace(/^ {2}server (\w+) .*$/gm, (line, nodeId) => {
    const { listen, health } = cluster.portsOf(nodeId);
    return line.replace('port 8400', `port ${health}`).replace(/\S+:7400/, `127.0.0.1:${listen}`);
  });
  const path = join(cluster.folder, 'haproxy.cfg');
  writeFileSync(path, local);
  const child = spawn('haproxy', ['-db', '-q', '-f', path], { stdio: 'inherit' });
  await once(child, 'spawn');
  const ended = once(child, 'close');
  const stop = async (): Promise<void> => {
    child.kill('SIGKILL');
    await ended;
  };
  return { endpoint, [Symbol.asyncDispose]: stop };
}

/** The node that serves a client, once it knows a leader. */
const placeOf = (client: HoldfastClient) =>
  until('a node with a leader', async () => {
    const status = await client.status().catch(() => undefined);
    return status?.leader !== undefined && status;
  });

/** The node in this role that serves most clients, and those clients. */
async function busiest(role: string, clients: readonly HoldfastClient[]) {
  const places = await Promise.all(clients.map(placeOf));
  const clientsAt = (nodeId: string) =>
    clients.filter((_, at) => places[at]?.nodeId === nodeId && places[at].role === role);
  const [nodeId = ''] = voters.toSorted((one, other) => clientsAt(other).length - clientsAt(one).length);
  return { nodeId, served: clientsAt(nodeId) };
}

it('the manual shows the configuration of HAProxy that we ship', () => {
  const manual = readFileSync(new URL('../../../docs/balancers.md', import.meta.url), 'utf8');

  expect(manual).toContain(shipped.slice(shipped.indexOf('global')));
});

describe.runIf(process.env['HOLDFAST_TEST_NETWORKS'] !== undefined)('with HAProxy as the only endpoint', () => {
  it.each([
    ['without TLS', false],
    ['with TLS', true],
  ])('%s, twenty clients keep their locks while a node fails', { timeout: 290_000 }, async (title, hasTls) => {
    await using cluster = new RoutedCluster({ hasTls });
    await cluster.open();
    await using haproxy = await startHaproxy(cluster);
    const options = { endpoints: [haproxy.endpoint], tls: cluster.clientTls };
    const clients: HoldfastClient[] = [];
    await using _ = { [Symbol.asyncDispose]: async () => void (await Promise.all(clients.map((one) => one.close()))) };
    while (clients.length < clientCount) clients.push(await Holdfast.connect(options));
    const locks = await Promise.all(clients.map((client, at) => client.acquireLock(`job ${at}`)));

    for (const [what, fault] of Object.entries(faults)) {
      for (const role of ['leader', 'follower']) {
        const { nodeId, served } = await busiest(role, clients);
        expect(served.length).toBeGreaterThan(0);

        const startedAt = performance.now();
        const hasLasted = pause(faultMs);
        await fault.begin(cluster, nodeId);
        const hasMoved = async (client: HoldfastClient) => (await placeOf(client)).nodeId !== nodeId;
        await Promise.all(served.map((client) => until('another node', () => hasMoved(client))));
        const movedMs = Math.round(performance.now() - startedAt);
        await hasLasted;
        fault.end(cluster, nodeId);
        await cluster.untilReady(voters);

        console.log(
          `${title}: the ${role} ${what}; its ${served.length} clients have another node after ${movedMs} ms`,
        );
        expect(locks.filter(({ isHeld }) => !isHeld).map(({ signal }) => String(signal.reason))).toEqual([]);
      }
    }

    await using witness = await Holdfast.connect(options);
    expect(await Promise.all(locks.map((lock) => witness.verify(lock)))).toEqual(locks.map(() => true));
  });
});
