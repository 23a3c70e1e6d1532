import { describe, expect, it } from 'vitest';
import type { SimulatedCluster } from '../../../src/testing/index.ts';
import { three } from '../client.ts';
import { FleetClient, ttlMax } from '../fleet-clients.ts';
import { ask, clusterWith, standby } from '../member-cluster.ts';

const hasRecord = (cluster: SimulatedCluster, nodeId: string): boolean =>
  cluster.runtime(nodeId).status().firstToken !== undefined;

function restart(cluster: SimulatedCluster, nodeId: string, withFounders: boolean): void {
  cluster.founders = withFounders ? { nodeIds: three, ttlMax } : undefined;
  cluster.kill(nodeId);
  cluster.start(nodeId);
  cluster.untilReady();
}

describe('when a running cluster is converted from members to founders', () => {
  it('a client learns of it at a member that keeps running, so that its sessions lapse', () => {
    const cluster = clusterWith(three, ['d']);
    ask(cluster, standby('d'));
    const client = new FleetClient(cluster, 'client');
    const hold = client.acquire('kept');
    for (const id of three) cluster.cut('client', id);
    cluster.time.advance(3_000);

    for (const id of three) restart(cluster, id, true);
    cluster.time.advance(5_000);

    expect([hasRecord(cluster, 'd'), client.remote.gateway.fleetTtlMs, hold.isHeld]).toEqual([true, ttlMax, true]);
  });

  it('a member that is not converted yet takes the record for no break, and serves at once as the next leader', () => {
    const cluster = clusterWith(three);
    const hold = new FleetClient(cluster, 'old', '0.2.0').acquire('kept');
    const [converted = ''] = cluster.followers();
    restart(cluster, converted, true);
    cluster.time.advance(2 * ttlMax);
    for (let tries = 0; tries < 30 && cluster.leader() !== converted; tries += 1) {
      restart(cluster, cluster.leader() ?? '', false);
      if (cluster.leader() !== converted) cluster.time.advance(2 * ttlMax);
    }
    cluster.time.until(() => hasRecord(cluster, converted), 9_000, 'the record');

    cluster.kill(converted);
    const killedAt = cluster.time.now;
    new FleetClient(cluster, 'late').acquire('other');
    const waitedMs = cluster.time.now - killedAt;
    cluster.time.advance(2 * ttlMax);

    expect([waitedMs < 3_000, hold.isHeld]).toEqual([true, true]);
  });
});
