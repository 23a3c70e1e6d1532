import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { FleetConnection } from '../../../src/client/index.ts';
import { firstLevel, levelHold, servedLevel } from '../../../src/commands/index.ts';
import type { Gateway } from '../../../src/gateway/index.ts';
import { LevelRise } from '../../../src/node/levels/level-rise.ts';
import { silentLogger } from '../../../src/platform/index.ts';
import { NodeClock, SimulatedCluster } from '../../../src/testing/index.ts';
import { startSimulated } from '../../testing/start-simulated.ts';
import { grantedTo, nonce, openOn, TestClient, three } from '../client.ts';
import { admit, founded, ttlMax } from '../founded-cluster.ts';
import { ask } from '../member-cluster.ts';

const five = ['a', 'b', 'c', 'd', 'e'];

/** A cluster of nodes that behave like release 0.9.0, at level 5 and frozen. A session at its leader holds the lock `kept`. */
class EarlierCluster {
  readonly cluster: SimulatedCluster;
  readonly leader: string;
  readonly followers: readonly [string, string, ...string[]];
  readonly warnings: string[] = [];
  readonly #upgraded = new Set<string>();

  constructor(
    ids: readonly string[],
    { isFrozen = true, max = servedLevel, isFleet = false, fleetTtlMs = ttlMax } = {},
  ) {
    const cluster = new SimulatedCluster(ids);
    this.cluster = cluster;
    for (const id of ids) cluster.levelsOf.set(id, { min: firstLevel, max });
    cluster.servedLevelOf = (id) => (this.#upgraded.has(id) ? undefined : firstLevel);
    cluster.logged = (name, text) => void (text.includes('feature level') && this.warnings.push(`${name}: ${text}`));
    if (isFleet) cluster.founders = { nodeIds: ids, ttlMax: fleetTtlMs };
    cluster.startAll();
    this.leader = cluster.untilReady();
    if (isFleet) cluster.time.advance(fleetTtlMs + 2_000);
    const [first = '', second = '', ...others] = cluster.followers();
    this.followers = [first, second, ...others];
    ask(cluster, { kind: 'need-level', level: 5 });
    const holder = openOn(cluster, this.leader, 1, { isHome: false, ttlMs: isFleet ? ttlMax : 600_000 });
    grantedTo(cluster, holder, 'kept');
    if (isFrozen) holder.order({ kind: 'limit', name: levelHold.name, limit: levelHold.held });
    cluster.time.advance(500);
  }

  get level(): number {
    return this.cluster.runtime(this.cluster.leader() ?? '').level;
  }

  upgrade(id: string): void {
    if (this.cluster.isAlive(id)) this.cluster.kill(id);
    this.#upgraded.add(id);
    this.cluster.start(id);
  }

  /** Asks for a session. `openedAt` has the level of the cluster at the moment of its opening. */
  open(gateway: Gateway, isHome: boolean): { readonly openedAt: (withinMs: number) => number | undefined } {
    const client = new TestClient(gateway, { nonce: nonce(2), isHome, ttlMs: ttlMax });
    return {
      openedAt: (withinMs) => {
        const { time } = this.cluster;
        const until = time.now + withinMs;
        time.until(() => client.opening !== undefined || time.now >= until, 2 * withinMs, 'the end of the wait');
        return client.opening?.ok === true ? gateway.level : undefined;
      },
    };
  }

  /** Starts an upgraded node, and asks for the session of its process. */
  upgradeAndOpen(id: string): ReturnType<EarlierCluster['open']> {
    this.upgrade(id);
    this.cluster.time.advance(10);
    return this.open(this.cluster.runtime(id), true);
  }

  inspect(name: string): unknown {
    const found: unknown[] = [];
    this.cluster.runtime(this.leader).query({ kind: 'inspect', name, consistency: 'linearizable' }, (outcome) => {
      found.push(outcome.ok && outcome.value);
    });
    this.cluster.time.until(() => found.length > 0, 10_000, 'an answer');
    return found[0];
  }
}

describe('a new cluster', () => {
  it('of founders has the level of sessions before its first grant, although a founder is away', () => {
    const cluster = founded(three);
    cluster.time.advance(1_000);

    cluster.kill(cluster.followers()[0] ?? '');
    cluster.time.advance(ttlMax + 2_000);

    const at = cluster.leader() ?? '';
    grantedTo(cluster, openOn(cluster, at, 1, { isHome: false, ttlMs: ttlMax }), 'first');
    expect(cluster.runtime(at).level).toBe(servedLevel);
  });

  it('of members has it too, and timed tokens, although it loses a member before its first election', () => {
    const cluster = new SimulatedCluster(three);
    cluster.hasTimedTokens = true;
    cluster.startAll();
    cluster.time.until(() => three.every((id) => cluster.runtime(id).status().clusterId), 5_000, 'a cluster');
    expect(cluster.leader()).toBeUndefined();

    cluster.kill('c');

    const at = cluster.untilReady(['a', 'b']);
    expect(grantedTo(cluster, openOn(cluster, at, 1), 'first')).toBeGreaterThan(2 ** 40);
    expect(cluster.runtime(at).level).toBe(servedLevel);
  });
});

describe('a frozen cluster of release 0.9.0 below the level of sessions', () => {
  it('is raised at the request of its first upgraded follower, and keeps its leader, its locks and the freeze', () => {
    const earlier = new EarlierCluster(three);

    expect(earlier.upgradeAndOpen(earlier.followers[0]).openedAt(1_000)).toBe(servedLevel);

    expect([earlier.cluster.leader(), earlier.warnings]).toEqual([earlier.leader, []]);
    expect(earlier.inspect('kept')).toMatchObject({ holders: [{ token: 1 }] });
    expect(earlier.inspect(levelHold.name)).toMatchObject({ limit: levelHold.held });
  });

  it.each([false, true])('with a voter down is raised by an upgraded voter (avoids leadership: %s)', (avoids) => {
    const earlier = new EarlierCluster(five);
    const [down, upgraded] = earlier.followers;
    earlier.cluster.kill(down);
    if (avoids) earlier.cluster.avoidingLeadership.add(upgraded);

    expect(earlier.upgradeAndOpen(upgraded).openedAt(5_000)).toBe(servedLevel);

    expect(earlier.warnings).toEqual([
      expect.stringMatching(`^${upgraded}: this node is not ready: .*${down} is not connected`),
    ]);
    expect(earlier.inspect('kept')).toMatchObject({ holders: [{ token: 1 }] });
  });

  it.each([7_000, 8_000, 10_000])(
    'of five founders, with one down, is raised soon after a TTL of %i ms',
    (fleetTtlMs) => {
      const earlier = new EarlierCluster(five, { isFleet: true, fleetTtlMs });
      const [down, upgraded] = earlier.followers;
      earlier.cluster.kill(down);

      expect(earlier.upgradeAndOpen(upgraded).openedAt(fleetTtlMs + 2_000)).toBe(servedLevel);
    },
  );

  it('is raised by an upgraded leader, which logs no session of an earlier process before that', () => {
    const earlier = new EarlierCluster(three);
    const { cluster, leader } = earlier;
    for (const id of three) cluster.kill(id);
    earlier.upgrade(leader);
    earlier.upgrade(earlier.followers[0]);
    cluster.time.until(() => cluster.leader() !== undefined, 20_000, 'an election');

    expect(earlier.open(cluster.runtime(cluster.leader() ?? ''), false).openedAt(1_000)).toBe(servedLevel);
  });

  it('keeps a session that a leader wanted to expire in an earlier term, while its raise stalled', () => {
    const earlier = new EarlierCluster(five);
    const { cluster, leader } = earlier;
    const [down, upgraded] = earlier.followers;
    const raise = vi.spyOn(LevelRise.prototype, 'lead').mockReturnValue();
    onTestFinished(() => raise.mockRestore());
    const holder = openOn(cluster, leader, 3, { isHome: false, ttlMs: ttlMax });
    grantedTo(cluster, holder, 'contested');
    cluster.kill(down);
    earlier.upgrade(upgraded);
    cluster.time.until(() => cluster.leader() === upgraded, 5_000, 'the upgraded voter leads');
    cluster.time.advance(2 * ttlMax);
    const asking = vi.spyOn(LevelRise.prototype, 'sweep').mockReturnValue();
    onTestFinished(() => asking.mockRestore());

    expect(ask(cluster, { kind: 'transfer', term: cluster.runtime(upgraded).status().term, to: leader }).ok).toBe(true);
    cluster.time.advance(500);
    holder.beat(1);
    cluster.time.until(() => holder.acknowledged.includes(1), 1_000, 'the next leader acknowledges a heartbeat');
    raise.mockRestore();
    asking.mockRestore();
    for (let counter = 2; counter < 20; counter += 1) {
      holder.beat(counter);
      cluster.time.advance(500);
    }

    expect([cluster.leader(), earlier.level, holder.ended_]).toEqual([upgraded, servedLevel, undefined]);
    expect(earlier.inspect('contested')).toMatchObject({ holders: [{ session: holder.session }] });
  });

  it('is not raised by a follower if its leader knows a higher level, which the request would reach', () => {
    const earlier = new EarlierCluster(three, { max: servedLevel + 1 });

    earlier.upgrade(earlier.followers[0]);
    earlier.cluster.time.advance(5_000);

    expect(earlier.level).toBe(5);
  });

  it('keeps an upgraded standby waiting while a voter is down. It says why, and serves reads and earlier clients', () => {
    const earlier = new EarlierCluster(three, { isFleet: true });
    const { cluster, followers } = earlier;
    admit(cluster, 'd');
    cluster.kill(followers[0]);
    const own = earlier.upgradeAndOpen('d');
    const outcomes: unknown[] = [];
    cluster.runtime('d').whenServing((outcome) => outcomes.push(outcome));

    expect([own.openedAt(10_000), outcomes, cluster.leader()]).toEqual([undefined, [], earlier.leader]);
    expect(cluster.runtime('d').blockage).toEqual({
      code: 'UPGRADE_PENDING',
      text: expect.stringMatching(`at feature level 5, and sessions need level 7: .*${followers[0]} is not connected`),
    });
    expect(earlier.warnings).toHaveLength(1);
    grantedTo(cluster, openOn(cluster, 'd', 3, { isHome: false, ttlMs: ttlMax }), 'of an earlier client');

    cluster.start(followers[0]);
    expect(own.openedAt(10_000)).toBe(servedLevel);
    cluster.time.advance(10);
    expect([outcomes, cluster.runtime('d').blockage]).toEqual([[{ ok: true }], undefined]);
  });

  it.each([false, true])('confirms the freeze to an upgraded client (a member is down: %s)', async (isDown) => {
    let simulated!: SimulatedCluster;
    const { cluster } = await startSimulated({}, (simulation) => {
      simulation.servedLevelOf = () => firstLevel;
      simulated = simulation;
    });
    const operator = openOn(simulated, simulated.leader() ?? '', 1, { isHome: false });
    operator.order({ kind: 'limit', name: levelHold.name, limit: levelHold.held });
    await cluster.advance(500);
    if (isDown) cluster.kill(cluster.leader === 'c' ? 'b' : 'c');
    const client = cluster.client();

    await cluster.settle(client.holdLevel());

    expect(await cluster.settle(client.inspect(levelHold.name))).toMatchObject({ limit: levelHold.held });
    expect(simulated.runtime(simulated.leader() ?? '').level).toBeLessThan(servedLevel);
  });

  it('keeps a remote client waiting until an operator raises the level', () => {
    const earlier = new EarlierCluster(three);
    const { gateway } = earlier.cluster.connect('app');
    const own = earlier.open(gateway, false);

    expect(own.openedAt(20_000)).toBeUndefined();
    expect(earlier.warnings).toEqual([expect.stringMatching(/^app: this process gets no session: .*frozen.*--raise/)]);

    ask(earlier.cluster, { kind: 'level' });
    expect(own.openedAt(500)).toBe(servedLevel);
  });
});

it.each([
  { max: servedLevel, reached: servedLevel },
  { max: servedLevel + 1, reached: 5 },
])('a process that may host a node takes a frozen cluster that knows level $max to $reached', ({ max, reached }) => {
  const earlier = new EarlierCluster(three, { max });
  const { cluster } = earlier;
  const clock = new NodeClock(cluster.time);
  const dialling = { clock, random: cluster.random, logger: silentLogger, dial: cluster.dialFrom('app', clock) };
  const connection = new FleetConnection({ ...dialling, label: 'app', pingIntervalMs: 200, insecure: true });
  connection.gateway.start(() => undefined);

  connection.connect({ endpoints: Object.values(cluster.members) });
  cluster.time.advance(5_000);

  expect([connection.gateway.isConnected, earlier.level]).toEqual([true, reached]);
});

describe('a cluster of release 0.9.0 that is not frozen', () => {
  it('is raised for the first session of a remote client, and not for its reads', () => {
    const earlier = new EarlierCluster(three, { isFrozen: false });
    const { gateway } = earlier.cluster.connect('app');
    earlier.cluster.time.advance(5_000);
    expect([gateway.isConnected, earlier.level]).toEqual([true, 5]);

    expect(earlier.open(gateway, false).openedAt(500)).toBe(servedLevel);
  });

  it('fails the calls that it keeps waiting with UPGRADE_PENDING, at their time limits', async () => {
    const { cluster } = await startSimulated({}, (simulation) => {
      simulation.servedLevelOf = () => firstLevel;
    });
    cluster.kill(cluster.leader === 'c' ? 'b' : 'c');
    const client = cluster.client();
    const calls = [
      client.acquireLock('x', { timeout: 4_000 }),
      client.tryAcquireLock('x'),
      client.createLease('x', 'id').tryAcquire({ ttl: 1_000, timeout: 4_000 }),
      client.singleFlight('x', () => 1, { timeout: 4_000 }),
    ];

    const errors = await cluster.settle(Promise.all(calls.map((call) => call.catch((error: unknown) => error))));

    const pending = {
      code: 'UPGRADE_PENDING',
      outcome: 'not-applied',
      message: expect.stringContaining('is not connected'),
    };
    expect(errors).toMatchObject(calls.map(() => pending));
    expect((await cluster.settle(client.sessions())).sessions).toEqual([]);
  });
});

describe('a release without the level of sessions', () => {
  const old = { min: firstLevel, max: servedLevel - 1 };
  const step = 'runs a release of holdfast without feature level 7: upgrade all nodes and clients to 0.9.0 first';

  function withOld(oldIds: readonly string[]): { cluster: SimulatedCluster; logged: string[] } {
    const cluster = new SimulatedCluster(three);
    const logged: string[] = [];
    cluster.logged = (_, text) => logged.push(text);
    cluster.servedLevelOf = (id) => (oldIds.includes(id) ? firstLevel : undefined);
    for (const id of oldIds) cluster.levelsOf.set(id, old);
    cluster.startAll();
    cluster.time.advance(5_000);
    return { cluster, logged };
  }

  it('is refused as a peer, even by a blank node', () => {
    const { cluster, logged } = withOld(['c']);

    expect(three.map((id) => cluster.runtime(id).status().role)).toEqual(['blank', 'blank', 'blank']);
    expect(logged).toContainEqual(expect.stringContaining(`node c ${step}`));
  });

  it('is refused as a client', () => {
    const { cluster } = withOld([]);
    const hello = { clusterId: undefined, label: 'old', requireLeader: true, levels: old };

    const answer = cluster.processes.get('a')?.service.accept(hello, { send: () => true, close: () => {} });

    expect(answer).toEqual({ code: 'PROTOCOL', text: `this client ${step}` });
  });

  it('is refused as the node of a client', () => {
    const { cluster } = withOld(three);
    const { gateway } = cluster.connect('app');

    cluster.time.advance(5_000);

    expect([gateway.isConnected, gateway.failure.text]).toEqual([false, expect.stringContaining(step)]);
  });
});
