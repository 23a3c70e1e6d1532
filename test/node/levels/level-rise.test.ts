import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { firstLevel, levelHold, servedLevel } from '../../../src/commands/index.ts';
import type { Gateway } from '../../../src/gateway/index.ts';
import { LevelRise } from '../../../src/node/levels/level-rise.ts';
import { SimulatedCluster } from '../../../src/testing/index.ts';
import { grantedTo, nonce, openOn, TestClient, three } from '../client.ts';
import { founded, ttlMax } from '../founded-cluster.ts';
import { ask } from '../member-cluster.ts';

/** A cluster of nodes that behave like release 0.9.0, at level 5 and frozen. A session at its leader holds the lock `kept`. */
class EarlierCluster {
  readonly cluster: SimulatedCluster;
  readonly leader: string;
  readonly followers: readonly [string, string, ...string[]];
  readonly #upgraded = new Set<string>();

  constructor(ids: readonly string[]) {
    const cluster = new SimulatedCluster(ids);
    this.cluster = cluster;
    cluster.servedLevelOf = (id) => (this.#upgraded.has(id) ? undefined : firstLevel);
    cluster.startAll();
    this.leader = cluster.untilReady();
    const [first = '', second = '', ...others] = cluster.followers();
    this.followers = [first, second, ...others];
    ask(cluster, { kind: 'need-level', level: 5 });
    const holder = openOn(cluster, this.leader, 1, { isHome: false, ttlMs: 600_000 });
    grantedTo(cluster, holder, 'kept');
    holder.order({ kind: 'limit', name: levelHold.name, limit: levelHold.held });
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
  open(gateway: Gateway, isHome: boolean, number = 2): { readonly openedAt: (withinMs: number) => number | undefined } {
    const client = new TestClient(gateway, { nonce: nonce(number), isHome, ttlMs: ttlMax });
    return {
      openedAt: (withinMs) => {
        const { time } = this.cluster;
        const until = time.now + withinMs;
        time.until(() => client.opening !== undefined || time.now >= until, 2 * withinMs, 'the end of the wait');
        return client.opening?.ok === true ? gateway.level : undefined;
      },
    };
  }

  transferTo(to: string): void {
    const { cluster } = this;
    expect(ask(cluster, { kind: 'transfer', term: cluster.runtime(to).status().term, to }).ok).toBe(true);
    cluster.time.advance(500);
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

describe('a frozen cluster below the level of sessions', () => {
  it('is raised by an upgraded leader, which logs no session of an earlier process before that', () => {
    const earlier = new EarlierCluster(three);
    const { cluster, leader } = earlier;
    for (const id of three) cluster.kill(id);
    earlier.upgrade(leader);
    earlier.upgrade(earlier.followers[0]);
    cluster.time.until(() => cluster.leader() !== undefined, 20_000, 'an election');

    expect(earlier.open(cluster.runtime(cluster.leader() ?? ''), false).openedAt(1_000)).toBe(servedLevel);

    expect(earlier.inspect('kept')).toMatchObject({ holders: [{ token: 1 }] });
    expect(earlier.inspect(levelHold.name)).toMatchObject({ limit: levelHold.held });
  });

  it('has the level at each node by the time that node is ready', () => {
    const earlier = new EarlierCluster(three);
    const { cluster } = earlier;
    const levels: number[] = [];
    for (const id of three) earlier.upgrade(id);
    for (const id of three) cluster.runtime(id).whenReady(() => levels.push(cluster.runtime(id).level));

    cluster.untilReady();

    expect(levels).toEqual(three.map(() => servedLevel));
  });

  it('keeps a session that a leader wanted to expire in an earlier term, while its raise stalled', () => {
    const earlier = new EarlierCluster(three);
    const { cluster, leader } = earlier;
    const [upgraded] = earlier.followers;
    const raise = vi.spyOn(LevelRise.prototype, 'lead').mockReturnValue();
    onTestFinished(() => raise.mockRestore());
    earlier.upgrade(upgraded);
    cluster.untilReady();
    const holder = openOn(cluster, leader, 3, { isHome: false, ttlMs: ttlMax });
    grantedTo(cluster, holder, 'contested');
    earlier.transferTo(upgraded);
    cluster.time.advance(2 * ttlMax);

    earlier.transferTo(leader);
    holder.beat(1);
    cluster.time.until(() => holder.acknowledged.includes(1), 1_000, 'the next leader acknowledges a heartbeat');
    raise.mockRestore();
    earlier.transferTo(upgraded);
    for (let counter = 2; counter < 20; counter += 1) {
      holder.beat(counter);
      cluster.time.advance(500);
    }

    expect([cluster.leader(), earlier.level, holder.ended_]).toEqual([upgraded, servedLevel, undefined]);
    expect(earlier.inspect('contested')).toMatchObject({ holders: [{ session: holder.session }] });
  });

  it('gives an upgraded node and client no session until the level rises, and both say why', () => {
    const earlier = new EarlierCluster(three);
    const { cluster, followers } = earlier;
    earlier.upgrade(followers[0]);
    cluster.untilReady();
    const node = cluster.runtime(followers[0]);
    const { gateway } = cluster.connect('app');
    const openings = [earlier.open(node, true), earlier.open(gateway, false, 3)];

    expect(openings.map(({ openedAt }) => openedAt(5_000))).toEqual([undefined, undefined]);
    const why = { text: expect.stringContaining('at feature level 5, and sessions need level 7: stop all nodes') };
    expect([node.blockage, gateway.delay]).toMatchObject([why, why]);

    earlier.transferTo(followers[0]);
    expect(openings.map(({ openedAt }) => openedAt(2_000))).toEqual([servedLevel, servedLevel]);
    expect([node.blockage, gateway.delay]).toEqual([undefined, undefined]);
  });
});

describe('a release without the level of sessions', () => {
  const old = { min: firstLevel, max: servedLevel - 1 };
  const step =
    'runs a release of holdfast without feature level 7: stop all nodes and clients, and upgrade them together';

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
