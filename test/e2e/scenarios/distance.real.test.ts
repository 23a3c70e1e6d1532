import { setTimeout as pause } from 'node:timers/promises';
import { Holdfast, type HoldfastClient } from 'holdfast';
import { describe, expect, it } from 'vitest';
import { Authority } from '../../support/authority.ts';
import { Cli } from '../../support/cli.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { pollMsMax, until } from '../../support/waiting.ts';

/** Longer than the default TTL of a session, so that a lock is kept only if heartbeats get through. */
const holdSeconds = 12;

const voters = ['a', 'b', 'c'];

const roundTripMs = (from: string, to: string): number => (from !== to && [from, to].includes('far') ? 600 : 0);

/** A client on the machine of this node. It cannot reach the others. */
const clientAt = (cluster: ProcessCluster, nodeId: string): Promise<HoldfastClient> =>
  Holdfast.connect({ endpoints: [cluster.addressOf(nodeId)], tls: cluster.clientTls });

const msSince = (startedAt: number): number => Math.round(performance.now() - startedAt);

describe.runIf(process.env['HOLDFAST_TEST_NETWORKS'] !== undefined)('over TLS with a round trip of 600 ms', () => {
  it('a client with default settings connects, and keeps a lock', async () => {
    using tls = new Authority();
    const options = { tls, hidden: true, links: { clients: ['far'], roundTripMs } };
    await using cluster = await ProcessCluster.start(voters, options);
    await using witness = await clientAt(cluster, 'a');
    const endpoints = Object.values(cluster.members).join(',');
    const flags = ['--endpoints', endpoints, '--tls-dir', cluster.clientTls ?? ''];
    const startedAt = performance.now();

    const args = ['lock', 'job', ...flags, '--', 'sleep', String(holdSeconds)];
    await using holder = new Cli(args, cluster.links.environmentOf('far'));
    await until('the lock', async () => (await witness.list()).locks.length > 0 || holder.child.exitCode !== null);
    console.log(`the command has its lock ${msSince(startedAt)} ms after its start`);

    expect(await holder.end(), holder.stderr).toBe(0);
    expect((await witness.list()).locks).toEqual([]);
  });

  it('an observer joins, stays connected, and serves a client that keeps a lock', async () => {
    using tls = new Authority();
    const options = { tls, hidden: true, health: true, joining: ['far'], links: { roundTripMs } };
    await using cluster = await ProcessCluster.start(voters, options);
    await using admin = await clientAt(cluster, 'a');
    const startedAt = performance.now();

    cluster.start('far');
    const isAdded = () => admin.addMember('far', { observer: true }).then(() => true);
    await until('the observer to be added', () => isAdded().catch(() => false));
    await cluster.untilReady(['far']);
    console.log(`the observer is ready ${msSince(startedAt)} ms after its start`);
    await using client = await clientAt(cluster, 'far');
    const lock = await client.acquireLock('job', { timeout: pollMsMax });
    await pause(holdSeconds * 1_000);

    expect(lock.isHeld, cluster.node('far').stderr).toBe(true);
    expect(await admin.verify(lock)).toBe(true);
    expect(await client.status()).toMatchObject({ nodeId: 'far', leader: expect.any(String) });
    await lock.release();
  });
});
