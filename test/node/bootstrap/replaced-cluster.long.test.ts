import { describe, expect, it } from 'vitest';
import { DistributedLease } from '../../../src/api/locks/index.ts';
import { RemoteGateway } from '../../../src/client/index.ts';
import type { QueryOutcome } from '../../../src/gateway/index.ts';
import { silentLogger } from '../../../src/platform/index.ts';
import type { AcquireOutcome } from '../../../src/session/acquire/acquisition.ts';
import { NodeClock, SimulatedCluster } from '../../../src/testing/index.ts';
import { readyCluster, three } from '../client.ts';
import { FleetClient, foundedCluster, holdOf, startBlank, ttlMax, untilFounded, waitFor } from '../fleet-clients.ts';
import { ask } from '../member-cluster.ts';

function ended(cluster: SimulatedCluster, call: { readonly outcome: AcquireOutcome | undefined }, withinMs = 30_000) {
  cluster.time.until(() => call.outcome !== undefined, withinMs, 'the acquire ends');
  return call.outcome;
}

const wrongCluster = (text: string) => ({
  kind: 'failed',
  error: { code: 'WRONG_CLUSTER', retryable: false, message: expect.stringContaining(text) },
});

/** Runs until the client has taken a lease. */
async function takeLease(cluster: SimulatedCluster, { pool, remote }: FleetClient) {
  const deps = {
    pool,
    clock: remote.clock,
    delayClose: () => Promise.reject(),
  };
  const taken = new DistributedLease('cart', 'order', deps).tryAcquire({ ttl: 600_000, timeout: 60_000 });
  const nextTurn = () => new Promise((resolve) => setImmediate(resolve, 'waits'));
  while ((await Promise.race([taken, nextTurn()])) === 'waits') cluster.time.advance(50);
  return await taken;
}

describe('a client of a fleet that was founded anew', () => {
  it('follows it, and gets higher tokens', () => {
    const cluster = foundedCluster();
    const client = new FleetClient(cluster, 'client');
    const first = client.acquire('account');
    startBlank(cluster);
    cluster.time.advance(ttlMax);

    const second = holdOf(ended(cluster, client.ask(waitFor('account'))));

    expect([first.isHeld, second.isHeld]).toEqual([false, true]);
    expect(second.token).toBeGreaterThan(first.token);
  });

  it('ends the waits that began in the former cluster', () => {
    const cluster = foundedCluster();
    new FleetClient(cluster, 'holder').acquire('account');
    const call = new FleetClient(cluster, 'waiter').ask(waitFor('account'));
    cluster.time.advance(100);

    startBlank(cluster);

    expect(ended(cluster, call)).toMatchObject({ kind: 'failed', error: { code: 'SESSION_EXPIRED' } });
  });

  it('does not follow a cluster that began with lower tokens', () => {
    const cluster = foundedCluster();
    const client = new FleetClient(cluster, 'client');
    expect(ask(cluster, { kind: 'tokens', above: 2 ** 51 })).toEqual({ ok: true });
    client.acquire('account');
    startBlank(cluster);
    untilFounded(cluster);

    expect(ended(cluster, client.ask(waitFor('next')))).toMatchObject(wrongCluster('lower tokens'));
  });

  it('does not follow a cluster that began below the token of its lease', async () => {
    const cluster = foundedCluster();
    const client = new FleetClient(cluster, 'client');
    expect(ask(cluster, { kind: 'tokens', above: 2 ** 51 })).toEqual({ ok: true });
    await takeLease(cluster, client);
    startBlank(cluster);
    untilFounded(cluster);

    expect(ended(cluster, client.ask(waitFor('next')))).toMatchObject(wrongCluster('lower tokens'));
  });

  it('gets a lease that was asked for during the outage, and ends former terms', async () => {
    const cluster = foundedCluster();
    const client = new FleetClient(cluster, 'client');
    const former = await takeLease(cluster, client);
    cluster.time.advance(1_000);
    for (const id of three) cluster.kill(id);
    cluster.time.advance(ttlMax);
    cluster.startAll();
    startBlank(cluster);

    expect(await takeLease(cluster, client)).toMatchObject({ name: 'cart' });
    expect(former?.remaining()).toBe(0);
  });

  it('does not follow a cluster with other founders', () => {
    const cluster = foundedCluster();
    const client = new FleetClient(cluster, 'client');
    client.acquire('account');
    cluster.founders = { nodeIds: [...three, 'd'], ttlMax };
    startBlank(cluster);
    untilFounded(cluster);

    expect(ended(cluster, client.ask(waitFor('next')))).toMatchObject(wrongCluster('connect again'));
  });

  it('does not follow it if it has the option clusterId', () => {
    const cluster = foundedCluster();
    const clock = new NodeClock(cluster.time);
    const gateway = new RemoteGateway({
      endpoints: Object.values(cluster.members),
      clock,
      random: cluster.random,
      logger: silentLogger,
      label: 'client',
      insecure: true,
      clusterId: cluster.runtime('a').status().clusterId,
      requireLeader: true,
      pingIntervalMs: 200,
      dial: cluster.dialFrom('client', clock),
    });
    gateway.start(() => {});
    cluster.time.advance(500);

    startBlank(cluster);
    untilFounded(cluster);
    cluster.time.advance(5_000);

    expect(gateway.refusal()).toEqual({ code: 'WRONG_CLUSTER', text: expect.stringContaining('its clusterId') });
  });
});

describe('a client whose endpoints belong to another cluster', () => {
  function waiting() {
    const { cluster } = readyCluster();
    new FleetClient(cluster, 'holder').acquire('account');
    const client = new FleetClient(cluster, 'waiter');
    const call = client.ask(waitFor('account'));
    cluster.time.advance(100);
    return { cluster, client, call };
  }

  it('fails its open and later calls with the next step, until its own cluster is back', () => {
    const { cluster, client, call } = waiting();
    const mountAgain = startBlank(cluster);
    const outcomes: QueryOutcome[] = [];
    const readEvents = (): void =>
      client.remote.gateway.query({ kind: 'events', prefix: '', after: undefined }, (outcome) =>
        outcomes.push(outcome),
      );
    readEvents();

    expect(ended(cluster, call, 8_000)).toMatchObject(wrongCluster('close this client and connect again'));
    expect(ended(cluster, client.ask(waitFor('next')), 1)).toMatchObject(wrongCluster('connect again'));
    readEvents();
    cluster.time.advance(1);
    expect(outcomes).toMatchObject(Array(2).fill({ failure: { code: 'WRONG_CLUSTER' } }));

    mountAgain();
    cluster.time.advance(5_000);
    expect(client.acquire('next').isHeld).toBe(true);
  });

  it('waits while that cluster is sealed, because it may be restored from its own', () => {
    const { cluster, call } = waiting();
    cluster.isSealed = true;
    startBlank(cluster);

    cluster.time.advance(20_000);
    expect(call.outcome).toBeUndefined();
    expect(ask(cluster, { kind: 'unseal', restore: undefined })).toEqual({ ok: true });

    expect(ended(cluster, call)).toMatchObject(wrongCluster('connect again'));
  });

  it('waits longer if only some of them do, so that it outlasts a restart of the others', () => {
    const { cluster, call } = waiting();
    for (const id of three) cluster.kill(id);
    cluster.disks.get('c')?.wipe();
    cluster.membersFor = () => ({ c: 'c:7400' });
    cluster.start('c');

    cluster.time.advance(8_000);

    expect(call.outcome).toBeUndefined();
    expect(ended(cluster, call, 6_000)).toMatchObject(wrongCluster('c:7400 belongs to cluster'));
  });
});

it('a client keeps waiting while its own cluster answers without a leader, even if one endpoint is in another', () => {
  const cluster = new SimulatedCluster(three);
  cluster.startAll();
  cluster.untilReady();
  const client = new FleetClient(cluster, 'client');
  client.acquire('account').release(() => {});
  cluster.time.advance(100);
  for (const id of three) cluster.isolate(id);
  cluster.kill('c');
  cluster.disks.get('c')?.wipe();
  cluster.membersFor = () => ({ c: 'c:7400' });
  cluster.start('c');

  cluster.time.advance(25_000);

  expect(client.remote.gateway.refusal()).toBeUndefined();
});
