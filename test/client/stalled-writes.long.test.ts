import { describe, expect, it } from 'vitest';
import type { SimulatedCluster } from '../../src/testing/index.ts';
import { acquireParams } from '../acquire-params.ts';
import { readyCluster } from '../node/client.ts';
import { ask, plain } from '../node/pools.ts';
import {
  atFollower,
  type Client,
  clientAt,
  countsAt,
  dialsOf,
  fleetAt,
  holders,
  pairMs,
  refusingSessions,
} from './many-clients.ts';

// Such a node is ready for the first second of each write. Calls that begin in the rest of it wait in their own process.
describe('if each write of a follower takes more than a second', () => {
  /** Slows the disk down, and keeps it busy. */
  function sicken(cluster: SimulatedCluster, nodeId: string, slowMs: number): void {
    const { pool } = clientAt(cluster, 'writer', { endpoints: [`${cluster.leader()}:7400`] });
    const write = (): void =>
      void pool.acquire(acquireParams(plain('busy')), (outcome) => {
        if (outcome.kind === 'granted') outcome.hold.release(() => cluster.time.at(50, write));
      });
    write();
    cluster.writeMs = (id) => (id === nodeId ? slowMs : 1);
  }

  /** A client that has connected to the sick node just after it became ready again. */
  function newcomer(slowMs: number) {
    const { cluster, followers } = readyCluster();
    const [sick] = followers;
    sicken(cluster, sick, slowMs);
    cluster.time.until(() => !cluster.runtime(sick).isReady, 5_000, 'a write has stalled');
    cluster.time.until(() => cluster.runtime(sick).isReady, 5_000, 'the next one begins');
    cluster.time.advance(50);
    const client = clientAt(cluster, 'client', { endpoints: [`${sick}:7400`] });
    cluster.time.until(() => client.node() === sick, 100, 'the sick node serves');
    return { cluster, client, sick };
  }

  function expectQuickPairElsewhere(cluster: SimulatedCluster, client: Client, sick: string): void {
    cluster.time.until(() => client.gateway.route === 'down', 5_000, 'the client knows that its node is not ready');

    expect(pairMs(cluster, client)).toBeLessThan(600);
    expect([client.node() === sick, holders([client])]).toEqual([false, 1]);
  }

  it.each([1_800, 2_050])('a client does not wait for the end of one of %i ms', (slowMs) => {
    const { cluster } = readyCluster();
    const { client, home } = atFollower(cluster);
    sicken(cluster, home, slowMs);

    expectQuickPairElsewhere(cluster, client, home);
  });

  it('neither does a client without a spare link', () => {
    const { cluster, client, sick } = newcomer(1_800);

    expectQuickPairElsewhere(cluster, client, sick);
  });

  it('a client whose session the other nodes refuse keeps its lock through one of 3 s', () => {
    const { cluster } = readyCluster();
    const { client, home } = atFollower(cluster, { through: refusingSessions });
    sicken(cluster, home, 3_000);
    cluster.time.until(() => client.gateway.route === 'down', 5_000, 'the client knows that its node is not ready');
    cluster.writeMs = () => 1;

    const holds = ask(client.pool, [plain('late')]);
    cluster.time.advance(4_000);

    expect([client.node(), holders([client]), holds.length]).toEqual([home, 1, 1]);
  });

  it('idle clients stay through a single such write', () => {
    const { cluster, followers } = readyCluster();
    const [sick] = followers;
    const clients = fleetAt(cluster, 12);
    const placement = () => [countsAt(clients), dialsOf(clients).length];
    const before = placement();
    sicken(cluster, sick, 1_800);
    cluster.time.until(() => !cluster.runtime(sick).isReady, 5_000, 'a write has stalled');

    cluster.writeMs = () => 1;
    cluster.time.advance(4_000);

    expect(countsAt(clients, [sick])).not.toEqual([0]);
    expect(placement()).toEqual(before);
  });

  it('a client opens a spare link although its node is never ready for a whole interval between reviews', () => {
    const { cluster, client } = newcomer(1_200);

    cluster.time.until(() => client.spare() !== '', 8_000, 'it has a spare link');

    expect(client.open()).toHaveLength(2);
  });
});
