import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { ReturnWait } from '../../../src/node/bootstrap/return-wait.ts';
import type { AcquireOutcome } from '../../../src/session/acquire/acquisition.ts';
import type { Hold } from '../../../src/session/holds/hold.ts';
import type { SimulatedCluster } from '../../../src/testing/index.ts';
import { three } from '../client.ts';
import { FleetClient, foundedCluster, holdOf, type Release, startBlank, ttlMax, waitFor } from '../fleet-clients.ts';
import { add, ask, standby } from '../member-cluster.ts';

const releases: readonly Release[] = ['this release', '0.2.0'];

type Call = { readonly outcome: AcquireOutcome | undefined };

/** Lets another cluster grant `account` where the client `old` cannot see it, and then brings the first one back. */
function returnAfterAnother(cluster: SimulatedCluster): Hold {
  for (const id of three) cluster.cut('old', id);
  const mountAgain = startBlank(cluster);
  const hold = new FleetClient(cluster, 'new').acquire('account');
  mountAgain();
  cluster.heal();
  // Otherwise the refusals of the returning cluster would end the hold before its deadline.
  for (const id of three) cluster.cut('new', id);
  return hold;
}

/** The ways in which a client of the old cluster can be waiting for `account` when that cluster stops. */
const waits: Readonly<Record<string, (cluster: SimulatedCluster, client: FleetClient) => Call>> = {
  'its request has not arrived': (cluster, client) => {
    for (const id of three) cluster.cut('old', id);
    return client.ask(waitFor('account'));
  },
  'it is queued behind a holder that has died': (cluster, client) => {
    const holder = new FleetClient(cluster, 'holder');
    holder.acquire('account');
    const call = client.ask(waitFor('account'));
    cluster.time.advance(100);
    holder.remote.clock.kill();
    return call;
  },
  'its grant is committed, and the answer lost': (cluster, client) => {
    for (const id of three) cluster.cutOneWay(id, 'old');
    const call = client.ask(waitFor('account'));
    cluster.time.advance(100);
    return call;
  },
  'it has its grant, and waits for a heartbeat': (cluster, client) => {
    client.losesBeats = true;
    client.remote.clock.suspend();
    cluster.time.advance(1_500);
    client.remote.clock.resume();
    const call = client.ask(waitFor('account'));
    cluster.time.advance(1_500);
    for (const id of three) cluster.cut('old', id);
    client.losesBeats = false;
    return call;
  },
};

/** A client with an open session that holds nothing. */
function idleClient(cluster: SimulatedCluster, release: Release): FleetClient {
  const client = new FleetClient(cluster, 'old', release);
  client.acquire('account').release(() => undefined);
  cluster.time.advance(100);
  return client;
}

const ended = (cluster: SimulatedCluster, call: Call): AcquireOutcome | undefined => {
  cluster.time.until(() => call.outcome !== undefined, 60_000, 'the acquire ends');
  return call.outcome;
};

const sessionExpired = { kind: 'failed', error: { code: 'SESSION_EXPIRED' } };

describe('a cluster that returns after another one has granted a lock', () => {
  it.each(Object.entries(waits))('grants it later, and with a higher token, to a client if %s', (_, wait) => {
    const cluster = foundedCluster();
    const call = wait(cluster, idleClient(cluster, 'this release'));
    expect(call.outcome).toBeUndefined();

    const first = returnAfterAnother(cluster);
    const second = holdOf(ended(cluster, call));

    expect([first.isHeld, second.isHeld]).toEqual([false, true]);
    expect(second.token).toBeGreaterThan(first.token);
  });

  it.each(Object.entries(waits))('ends the session of a client of 0.2.0 if %s', (_, wait) => {
    const cluster = foundedCluster();
    const call = wait(cluster, idleClient(cluster, '0.2.0'));
    expect(call.outcome).toBeUndefined();

    returnAfterAnother(cluster);

    expect(ended(cluster, call)).toMatchObject(sessionExpired);
  });

  it('ends such a session also if the leader changes during the wait', () => {
    const cluster = foundedCluster();
    const client = idleClient(cluster, '0.2.0');
    for (const id of three) cluster.cut('old', id);
    const call = client.ask(waitFor('account'));
    returnAfterAnother(cluster);
    const leader = cluster.untilReady();
    cluster.time.advance(ttlMax - 1_000);

    cluster.kill(leader);

    expect(ended(cluster, call)).toMatchObject(sessionExpired);
  });

  it('opens new sessions after one wait, although a client of 0.2.0 sends requests without a pause', () => {
    const cluster = foundedCluster();
    const client = idleClient(cluster, '0.2.0');
    const busy = new FleetClient(cluster, 'busy');
    busy.acquire('taken');
    for (const id of three) cluster.cut('old', id);
    const limit = { body: { kind: 'limit', name: 'permits', limit: 2 }, undone: 'no limit' } as const;
    let executed = 0;
    const askOn = (): void =>
      void client.pool.run(limit, ({ ok }) => {
        if (!ok) return;
        executed += 1;
        askOn();
      });
    for (let caller = 0; caller < 4; caller += 1) cluster.time.at(caller, askOn);
    cluster.time.advance(10);
    for (const id of three) cluster.kill(id);
    cluster.heal();
    cluster.startAll();
    cluster.untilReady();

    expect(new FleetClient(cluster, 'later').acquire('account', ttlMax + 5_000).isHeld).toBe(true);
    // Any request that is executed just before the expiry would give the session another TTL.
    expect(executed).toBe(0);
  });

  it('does not confirm the hold of a client whose machine was suspended meanwhile', () => {
    const cluster = foundedCluster();
    const client = new FleetClient(cluster, 'old');
    const second = client.acquire('account');
    client.remote.clock.suspend();
    const first = returnAfterAnother(cluster);
    cluster.untilReady();

    client.remote.clock.resume();
    cluster.time.advance(4_000);

    expect([first.isHeld, second.isHeld]).toEqual([true, false]);
  });
});

describe('a restart of all nodes of a fleet', () => {
  const restartAll = (cluster: SimulatedCluster, downMs: number): void => {
    for (const id of three) cluster.kill(id);
    cluster.time.advance(downMs);
    cluster.startAll();
    cluster.untilReady();
  };

  it('keeps the holds of an open session if it is quick, and grants to it at once', () => {
    const cluster = foundedCluster();
    const client = new FleetClient(cluster, 'client');
    const hold = client.acquire('kept');

    restartAll(cluster, 1_000);
    client.acquire('next', 2_500);
    cluster.time.advance(3 * ttlMax);

    expect(hold.isHeld).toBe(true);
  });

  it('keeps the holds of an open session while it ends the session of a client of 0.2.0', () => {
    const cluster = foundedCluster();
    const oldHold = new FleetClient(cluster, 'old', '0.2.0').acquire('account');
    const hold = new FleetClient(cluster, 'client').acquire('kept');

    restartAll(cluster, 1_000);
    cluster.time.advance(3 * ttlMax);

    expect([hold.isHeld, oldHold.isHeld]).toEqual([true, false]);
  });

  it('lets a client of 0.2.0 lose its hold before another one gets the lock', () => {
    const cluster = foundedCluster();
    const hold = new FleetClient(cluster, 'old', '0.2.0').acquire('account');
    const call = new FleetClient(cluster, 'waiter').ask(waitFor('account'));
    cluster.time.advance(100);

    restartAll(cluster, 0);

    expect([holdOf(ended(cluster, call)).isHeld, hold.isHeld]).toEqual([true, false]);
  });

  it('reports an unknown outcome for an acquire that times out after its session has lapsed', () => {
    const cluster = foundedCluster();
    const client = idleClient(cluster, 'this release');
    for (const id of three) cluster.kill(id);

    expect(ended(cluster, client.ask(waitFor('account', 2 * ttlMax)))).toMatchObject({ outcome: 'unknown' });
  });

  it('gives a new client a session that lasts, although the wait for it was longer than a session takes to lapse', () => {
    const cluster = foundedCluster();
    restartAll(cluster, 0);
    const client = new FleetClient(cluster, 'client');

    const call = client.ask({
      request: { kind: 'acquire', name: 'account', mode: 'X', waits: false },
      limitMs: undefined,
    });

    expect(holdOf(ended(cluster, call)).isHeld).toBe(true);
  });

  it('does not ask again for a sticky hold, which the first request may have got', () => {
    const cluster = foundedCluster();
    const client = idleClient(cluster, 'this release');
    for (const id of three) cluster.kill(id);
    const parts = [{ name: 'account', mode: 'X', permits: 1, limit: 0 }] as const;
    const options = { sticky: true, secret: 'a'.repeat(32) } as const;
    const request = { kind: 'acquire-all', parts, waits: true, reenters: false, owner: undefined, options } as const;

    expect(ended(cluster, client.ask({ request, limitMs: undefined }))).toMatchObject(sessionExpired);
  });
});

describe.each(releases)('an open session of %s', (release) => {
  it('keeps its hold and gets grants while the nodes restart one by one', () => {
    const cluster = foundedCluster();
    const client = new FleetClient(cluster, 'client', release);
    const hold = client.acquire('kept');

    for (const id of [...three, ...three]) {
      cluster.kill(id);
      cluster.start(id);
      client.acquire(`after ${id} at ${cluster.time.now}`, 4_000);
      cluster.untilReady();
      cluster.time.advance(300);
    }
    cluster.time.advance(2 * ttlMax);

    expect(hold.isHeld).toBe(true);
  });

  it('keeps its hold if the leader is restarted and elected again', () => {
    const cluster = foundedCluster();
    const hold = new FleetClient(cluster, 'client', release).acquire('kept');
    const leader = cluster.untilReady();
    const [follower = '', other = ''] = cluster.followers();
    // Only the leader has its last entries, so no other node can win.
    cluster.kill(other);
    cluster.cut(leader, follower);
    new FleetClient(cluster, 'writer').ask(waitFor('written'));
    cluster.time.advance(500);

    cluster.kill(leader);
    cluster.heal();
    cluster.start(leader);
    expect(cluster.untilReady([leader, follower])).toBe(leader);
    cluster.time.advance(2 * ttlMax);

    expect(hold.isHeld).toBe(true);
  });
});

it('a returning cluster also waits if its leader was started without the option founders', () => {
  const cluster = foundedCluster();
  const { founders } = cluster;
  const startPlain = (): void => {
    cluster.founders = undefined;
    for (const id of ['d', 'e']) cluster.join(id);
    cluster.founders = founders;
  };
  startPlain();
  cluster.time.advance(1_000);
  expect(ask(cluster, add('d', 'e'))).toEqual({ ok: true });
  cluster.time.advance(5_000);
  for (const id of ['d', 'e']) cluster.kill(id);
  const mountAgain = startBlank(cluster);
  const first = new FleetClient(cluster, 'new').acquire('account');
  for (const id of [...three, 'd', 'e']) cluster.cut('new', id);
  for (const id of three) cluster.kill(id);

  startPlain();
  cluster.time.advance(900);
  mountAgain();
  const leader = cluster.untilReady();
  const second = new FleetClient(cluster, 'late').acquire('account');

  expect(['d', 'e']).toContain(leader);
  expect([first.isHeld, second.token > first.token]).toEqual([false, true]);
});

it('an acquire whose session has lapsed has an unknown outcome when its process closes', () => {
  const cluster = foundedCluster();
  const client = new FleetClient(cluster, 'old');
  client.acquire('account').release(() => {});
  cluster.time.advance(100);
  for (const id of three) cluster.cutOneWay(id, 'old');
  const call = client.ask(waitFor('account'));
  cluster.time.advance(100);
  for (const id of three) cluster.kill(id);
  cluster.time.advance(ttlMax + 2_000);

  client.pool.close(() => {});

  expect(call.outcome).toMatchObject({ kind: 'failed', error: { code: 'SHUTTING_DOWN', outcome: 'unknown' } });
});

it('sessions of 0.2.0 continue if the only upgraded node is restarted and elected', () => {
  const cluster = foundedCluster();
  const hold = new FleetClient(cluster, 'client', '0.2.0').acquire('kept');
  // Followers of 0.2.0 treat the question of a restarted node like any other request for the leader.
  const failure = { code: 'CONNECTION', text: 'the leader changed: try again' } as const;
  const asOldFollowers = vi.spyOn(ReturnWait.prototype, 'answerTo').mockReturnValue({ ok: false, failure });
  onTestFinished(() => asOldFollowers.mockRestore());
  const [leader = '', follower = '', other = ''] = [cluster.leader(), ...cluster.followers()];
  // Only the leader has its last entry, so it wins the next election.
  cluster.isolate(leader);
  new FleetClient(cluster, 'writer').ask(waitFor('written'));
  cluster.time.advance(50);

  for (const id of [leader, other]) cluster.kill(id);
  cluster.heal();
  cluster.start(leader);
  const elected = cluster.untilReady([leader, follower]);
  cluster.time.advance(2 * ttlMax);

  expect([elected, hold.isHeld]).toEqual([leader, true]);
});

it('a member with an empty disk does not tell a returning cluster that there was no break', () => {
  const cluster = foundedCluster();
  const { founders } = cluster;
  const startPlain = (): void => {
    cluster.founders = undefined;
    cluster.join('d');
    cluster.founders = founders;
  };
  startPlain();
  cluster.time.advance(1_000);
  expect(ask(cluster, standby('d'))).toEqual({ ok: true });
  const old = new FleetClient(cluster, 'old', '0.2.0');
  old.acquire('account').release(() => {});
  cluster.time.advance(100);
  cluster.kill('d');
  cluster.disks.get('d')?.wipe();
  for (const id of three) cluster.cut('old', id);
  const call = old.ask(waitFor('account'));
  const first = returnAfterAnother(cluster);
  // The new disk of d receives no entries, so it knows of no founders.
  cluster.arrivals = (_from, to, packet) => (to === 'd' && packet?.kind === 'raft' ? [] : [1]);

  startPlain();
  cluster.time.until(() => call.outcome !== undefined, 60_000, 'the acquire ends');

  expect(call.outcome?.kind === 'granted' && first.isHeld).toBe(false);
});
