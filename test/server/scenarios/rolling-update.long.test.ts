import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { Link } from '../../../src/client/link.ts';
import { type ClientRoute, RandomStream, SimulatedCluster } from '../../../src/testing/index.ts';
import { type Client, countsAt, dialsOf, fleetAt, holders } from '../../client/many-clients.ts';
import { openOn, three } from '../../node/client.ts';
import { withRepetitions } from '../../repetitions.ts';
import { balancerAddress, SimulatedBalancer } from '../../sim/balancer.ts';
import { distant } from '../../sim/distance.ts';
import { FleetSimulation } from '../../sim/fleet/fleet-simulation.ts';

/** Those of `serve`. */
const limits = { stopMs: 5_000, longestMs: 20_000 };

/** With this, the nodes treat 23 clients like 3,000. */
const spreadMsPerClient = 1_280;
const size = 23;

function crowdedCluster(routeOf?: (cluster: SimulatedCluster) => ClientRoute, nodeIds: readonly string[] = three) {
  const cluster = new SimulatedCluster(nodeIds);
  cluster.loadLimits = { spreadMsPerClient };
  cluster.startAll();
  cluster.untilReady();
  const clients = fleetAt(cluster, size, routeOf?.(cluster));
  cluster.time.advance(45_000);
  return { cluster, clients };
}

function stopLikeClose(cluster: SimulatedCluster, nodeId: string): void {
  cluster.retire(nodeId, limits.stopMs);
  cluster.stop(nodeId, limits.stopMs, () => undefined);
}

function stopLikeServe(cluster: SimulatedCluster, nodeId: string): void {
  cluster.processes.get(nodeId)?.service.dismissLargeCrowd(limits, () => stopLikeClose(cluster, nodeId));
}

/** Runs until these nodes have ended, and returns how long that took. */
function untilEnded(cluster: SimulatedCluster, nodeIds: readonly string[]): number {
  const start = cluster.time.now;
  cluster.time.until(() => !nodeIds.some((id) => cluster.isAlive(id)), 25_000, 'the nodes have ended');
  return cluster.time.now - start;
}

/** Restarts each node as soon as the one before is ready. Returns when clients had to dial because they had no node. */
function update(cluster: SimulatedCluster, clients: readonly Client[], stop = stopLikeServe, killAfterMs = 25_000) {
  const strandedAt: number[] = [];
  let stranded: readonly Client[] = [];
  const runUntil = (isDone: () => boolean): void => {
    const watch = (): boolean => {
      const now = clients.filter(({ node }) => node() === '');
      for (const client of now) if (!stranded.includes(client)) strandedAt.push(cluster.time.now);
      stranded = now;
      return isDone();
    };
    cluster.time.until(watch, 30_000, 'the next step of the update');
  };
  for (const id of three) {
    const killsAt = cluster.time.now + killAfterMs;
    stop(cluster, id);
    runUntil(() => !cluster.isAlive(id) || cluster.time.now >= killsAt);
    cluster.kill(id);
    const startsAt = cluster.time.now + 1_000;
    runUntil(() => cluster.time.now >= startsAt);
    const runtime = cluster.start(id);
    runUntil(() => runtime.isReady);
  }
  return strandedAt;
}

/** The most of these times within four seconds. */
const peakOf = (times: readonly number[]): number =>
  Math.max(0, ...times.map((from) => times.filter((at) => at >= from && at < from + 4_000).length));

describe('a rolling update of served nodes with very many clients', () => {
  it('finds all clients with a spare link, and spreads their connections', () => {
    const { cluster, clients } = crowdedCluster();
    const start = cluster.time.now;

    const strandedAt = update(cluster, clients);

    expect(strandedAt).toEqual([]);
    expect(peakOf(dialsOf(clients).flatMap(({ at }) => (at >= start ? [at] : [])))).toBeLessThan(0.75 * size);
    expect(holders(clients)).toBe(size);
  });

  it('lets a client whose spare link a stopping node has refused dial another node within 4 s', () => {
    const { cluster, clients } = crowdedCluster();
    const lacksSpare = (client: Client): boolean => client.open().length === 1;
    const wasRefused = ({ dials }: Client): boolean =>
      dials.at(-1)?.isOpen === false && dials.at(-1)?.frames.length === 0;
    cluster.kill('a');
    cluster.start('a');
    cluster.untilReady();
    stopLikeServe(cluster, 'b');

    const isRefused = (client: Client): boolean => client.node() === 'c' && lacksSpare(client) && wasRefused(client);
    const hasDialledInTime = new Map<Client, boolean>();
    for (cluster.time.advance(50); cluster.isAlive('b'); cluster.time.advance(50)) {
      for (const client of clients.filter((each) => isRefused(each) && !hasDialledInTime.has(each))) {
        hasDialledInTime.set(client, false);
        cluster.time.at(4_100, () => hasDialledInTime.set(client, client.open().includes('a')));
      }
    }
    cluster.time.advance(4_200);

    expect(new Set(hasDialledInTime.values())).toEqual(new Set([true]));
  });

  it('with a kill after 10 s leaves at most a third of the clients without a node at a time', () => {
    const { cluster, clients } = crowdedCluster();

    const strandedAt = update(cluster, clients, stopLikeServe, 10_000);

    expect(peakOf(strandedAt)).toBeLessThanOrEqual(size / 3);
    expect(holders(clients)).toBe(size);
  });

  it('with stops within 5 s leaves only the last client of each node without one', () => {
    const { cluster, clients } = crowdedCluster();

    const strandedAt = update(cluster, clients, stopLikeClose);

    expect(strandedAt.length).toBeLessThanOrEqual(three.length);
    expect(holders(clients)).toBe(size);
  });

  it.each([
    ['20 s', stopLikeServe],
    ['5 s', stopLikeClose],
  ])('spreads the connections of clients that reach the nodes only through a balancer, in stops of %s', (_, stop) => {
    const { cluster, clients } = crowdedCluster((each) => {
      const conditions = { choice: 'at random', checkMs: 500, otherAddresses: 'silent' } as const;
      const balancer = new SimulatedBalancer(each, conditions, new RandomStream(1, 'balancer'));
      return { endpoints: [balancerAddress], through: (dial, clock) => balancer.before(dial, clock) };
    });

    const strandedAt = update(cluster, clients, stop);

    expect(peakOf(strandedAt)).toBeLessThanOrEqual(size / 3);
    expect(holders(clients)).toBe(size);
  });
});

describe('a client without a spare link at a node that stops', () => {
  /** Each connection takes `dialMs`. Many clients have just lost a link to `a`. */
  function withoutSpares(dialMs: number) {
    const distance = { stepsMs: [0] };
    const { cluster, clients } = crowdedCluster(() => ({
      through: (dial, clock) => distant(dial, clock, distance),
    }));
    cluster.kill('a');
    cluster.start('a');
    cluster.untilReady();
    distance.stepsMs = [dialMs];
    return { cluster, clients, lacking: clients.filter(({ node, open }) => node() === 'b' && open().length === 1) };
  }

  /** Stops `b`, and returns the clients that had no node at some time. */
  function strandedByStop(cluster: SimulatedCluster, clients: readonly Client[], stop = stopLikeServe) {
    const stranded = new Set<Client>();
    stop(cluster, 'b');
    const haveLeft = (): boolean => {
      for (const client of clients) if (client.node() === '') stranded.add(client);
      return !cluster.isAlive('b') && countsAt(clients, ['b'])[0] === 0;
    };
    cluster.time.until(haveLeft, 25_000, 'the node has ended');
    return [...stranded];
  }

  it('is served there until it has connected to another node', () => {
    const { cluster, clients, lacking } = withoutSpares(300);

    const stranded = strandedByStop(cluster, lacking, stopLikeClose);

    // The node does not wait for the clients that it sends away last.
    expect(lacking.length).toBeGreaterThan(6);
    expect(stranded.length).toBeLessThanOrEqual(2);
    cluster.time.advance(10_000);
    expect(holders(clients)).toBe(size);
  });

  it('begins no second connection while it is served, even if the first is slow', () => {
    const { cluster, lacking } = withoutSpares(4_000);
    const isSentAway = ({ gateway }: Client): boolean => gateway.view?.role === 'stopped';
    const sentAway = () => lacking.find((client) => isSentAway(client) && client.open().length === 2);
    stopLikeServe(cluster, 'b');
    cluster.time.until(() => sentAway() !== undefined, 10_000, 'a client is sent away');
    const client = sentAway();
    const dials = client?.dials.length;

    cluster.time.until(() => client?.node() !== 'b', 4_100, 'it has left');

    expect([client?.node() === '', client?.dials.length]).toEqual([false, dials]);
  });

  it('does not delay the stop if its connection is slow, and gives that its head start when the node ends', () => {
    const { cluster, clients, lacking } = withoutSpares(3_400);
    const start = cluster.time.now;

    const stranded = strandedByStop(cluster, lacking, stopLikeClose);
    const tookMs = cluster.time.now - start;
    cluster.time.advance(10);

    expect([stranded.length > 3, tookMs < 0.75 * limits.stopMs]).toEqual([true, true]);
    const recentDials = stranded.map(({ dials }) => dials.filter(({ at }) => at > cluster.time.now - 1_900).length);
    expect(Math.max(...recentDials)).toBe(1);
    cluster.time.advance(10_000);
    expect(holders(clients)).toBe(size);
  });

  it('waits for a spare link that owes an answer, and does not dial', () => {
    const { cluster, clients } = crowdedCluster();
    const sentAway = () => clients.find(({ gateway }) => gateway.view?.role === 'stopped');
    const owing = vi.spyOn(Link.prototype, 'isAwaitingAnswer', 'get').mockReturnValue(true);
    onTestFinished(() => owing.mockRestore());
    stopLikeServe(cluster, 'b');
    cluster.time.until(() => sentAway() !== undefined, 20_000, 'a client is sent away');
    const client = sentAway();
    const spare = client?.spare();

    cluster.time.advance(100);

    expect([client?.node(), client?.dials.filter(({ at }) => at > cluster.time.now - 200)]).toEqual([spare, []]);
  });

  it('dials at once if the stream ends while that spare link is still silent', () => {
    const { cluster, clients } = crowdedCluster();
    const owing = vi.spyOn(Link.prototype, 'isAwaitingAnswer', 'get').mockReturnValue(true);
    onTestFinished(() => owing.mockRestore());
    for (const [at, { node, spare }] of clients.entries()) if (node() === 'b') cluster.cut(`client-${at}`, spare());
    const sentAway = () => clients.find(({ gateway }) => gateway.view?.role === 'stopped');
    stopLikeServe(cluster, 'b');
    cluster.time.until(() => sentAway() !== undefined, 20_000, 'a client is sent away');
    const client = sentAway();

    cluster.retire('b');
    cluster.time.advance(100);

    expect(client?.node()).toMatch(/^[ac]$/);
  });

  it.each(['freezes', 'is cut off'])('begins a second connection if the stopping node %s', (fault) => {
    const { cluster, lacking } = withoutSpares(5_500);
    const isSentAway = ({ gateway }: Client): boolean => gateway.view?.role === 'stopped';
    const sentAway = () => lacking.find((client) => isSentAway(client) && client.open().length === 2);
    stopLikeServe(cluster, 'b');
    cluster.time.until(() => sentAway() !== undefined, 10_000, 'a client is sent away');
    const client = sentAway();

    if (fault === 'freezes') cluster.pause('b');
    else for (const id of three) cluster.cut('b', id);
    cluster.time.until(() => client?.open().length !== 2, 5_400, 'it dials or loses its link');

    expect([client?.node(), client?.open().length]).toEqual(['b', 3]);
  });

  it('goes on searching if it is given the same endpoints again meanwhile', () => {
    const { cluster, lacking } = withoutSpares(300);
    stopLikeServe(cluster, 'b');
    const sentAway = () => lacking.find(({ gateway }) => gateway.view?.role === 'stopped');
    cluster.time.until(() => sentAway() !== undefined, 10_000, 'a client is sent away');
    const client = sentAway();

    client?.gateway.redirect({ endpoints: Object.values(cluster.members) });
    cluster.time.advance(1_000);

    expect(client?.node()).toMatch(/^[ac]$/);
  });
});

describe('a served node with very many clients', () => {
  it('hands leadership over, and then takes 20 s', () => {
    const { cluster } = crowdedCluster();
    const leader = cluster.untilReady();

    stopLikeServe(cluster, leader);
    cluster.time.advance(500);

    expect(cluster.runtime(leader).status().role).toBe('follower');
    expect(untilEnded(cluster, [leader])).toBeCloseTo(19_500, -3);
  });

  it('is not dialled again by the clients that it has sent away', () => {
    const { cluster, clients } = crowdedCluster();
    const start = cluster.time.now;
    const connected = clients.filter(({ open }) => open().includes('a'));

    stopLikeServe(cluster, 'a');
    untilEnded(cluster, ['a']);

    expect(dialsOf(connected).filter(({ at, endpoint }) => at >= start && endpoint === 'a:7400')).toEqual([]);
  });

  it.each([0, 330, 1_500])('keeps its pace after another node was elected, %i ms into the run', (waitMs) => {
    const { cluster } = crowdedCluster();
    cluster.time.advance(waitMs);
    const [leader, [follower = '', other]] = [cluster.untilReady(), cluster.followers()];
    stopLikeServe(cluster, follower);
    // The stopping node misses the entry that opens a session, so it cannot win.
    cluster.cut(leader, follower);
    openOn(cluster, leader, 1);

    cluster.kill(leader);

    expect(untilEnded(cluster, [follower])).toBeGreaterThan(19_000);
    expect(cluster.leader()).toBe(other);
  });

  it.each([1, 1_000, 2_900])('keeps its pace if no voter agrees to lead for %i ms', (delayMs) => {
    const { cluster, clients } = crowdedCluster();
    const leader = cluster.untilReady();
    const start = cluster.time.now;
    const runtime = cluster.runtime(leader);
    const administer = runtime.administer.bind(runtime);
    vi.spyOn(runtime, 'administer').mockImplementation((request, done) => {
      if (cluster.time.now >= start + delayMs) administer(request, done);
    });
    const connected = () => clients.filter(({ open }) => open().includes(leader)).length;
    const before = connected();

    stopLikeServe(cluster, leader);
    cluster.time.advance(4_000);

    expect(connected()).toBeGreaterThan(0.7 * before);
    untilEnded(cluster, [leader]);
    cluster.time.advance(10_000);
    expect(holders(clients)).toBe(size);
  });

  it('sends the rest away one after the other, within the ordinary time, if it cannot transfer leadership', () => {
    const { cluster, clients } = crowdedCluster();
    const leader = cluster.untilReady();
    vi.spyOn(cluster.runtime(leader), 'administer').mockImplementation(() => undefined);
    const connected = () => clients.filter(({ open }) => open().includes(leader)).length;
    const before = connected();

    stopLikeServe(cluster, leader);
    cluster.time.advance(4_250);

    expect(connected() / before).toBeCloseTo(0.45, 0.3);
    expect(untilEnded(cluster, [leader])).toBeLessThan(1_500);
    cluster.time.advance(10_000);
    expect(holders(clients)).toBe(size);
  });

  it('stops sooner if all nodes are stopped at once', () => {
    const { cluster } = crowdedCluster();

    for (const id of three) stopLikeServe(cluster, id);

    expect(untilEnded(cluster, three)).toBeLessThan(three.length * limits.stopMs + 500);
  });

  it('ends all streams at once if it must stop granting meanwhile, as beside another cluster of its fleet', () => {
    const { cluster, clients } = crowdedCluster();
    stopLikeServe(cluster, 'a');
    cluster.time.advance(2_000);
    const connected = () => clients.filter(({ open }) => open().includes('a')).length;
    const before = connected();

    cluster.stop('a', 1_000, () => undefined);
    cluster.time.advance(50);

    expect([before > 0, connected()]).toEqual([true, 0]);
  });

  it('stops at once if it is the only member', () => {
    const { cluster } = crowdedCluster(undefined, ['a']);

    stopLikeServe(cluster, 'a');

    expect(untilEnded(cluster, ['a'])).toBeLessThan(100);
  });

  it('stops within the ordinary time when most clients have left', () => {
    const { cluster, clients } = crowdedCluster();
    for (const { gateway } of clients.slice(3)) gateway.close();
    cluster.time.advance(100);

    stopLikeServe(cluster, 'a');

    expect(untilEnded(cluster, ['a'])).toBeLessThan(limits.stopMs);
  });

  it('ends in time whatever happens to the others, and no lock is lost beside a majority', () => {
    const counts = { extended: 0, shortened: 0, 'repeated transfers': 0, 'gradual ends without a leader': 0 };
    for (let seed = 1; seed <= (withRepetitions ? 32 : 12); seed += 1) {
      const stream = new RandomStream(seed, 'stop');
      const { cluster, clients } = crowdedCluster();
      const victim = stream.chance(0.6) ? cluster.untilReady() : stream.pick(cluster.followers());
      const others = three.filter((id) => id !== victim);
      const other = stream.pick(others);
      const faults = {
        none: () => undefined,
        kill: () => cluster.kill(victim),
        isolation: () => cluster.isolate(victim),
        'pause of the others': () => {
          for (const id of others) cluster.pause(id);
          cluster.time.at(stream.int(300, 2_500), () => others.map((id) => cluster.resume(id)));
        },
        'second stop': () => stopLikeServe(cluster, other),
        'second crash': () => cluster.kill(other),
      };
      const fault = stream.pick(Object.keys(faults) as (keyof typeof faults)[]);
      const faultMs = stream.pick([0, 0, 100, 2_000, 9_000]);
      const administer = vi.spyOn(cluster.runtime(victim), 'administer');
      const connected = () => clients.filter(({ open }) => open().includes(victim)).length;
      /** The numbers of connected clients from 4 to 5 s after the fault, while the node followed no leader. */
      const lastCounts = new Set<number>();
      const sample = (): void => {
        const status = cluster.isAlive(victim) ? cluster.runtime(victim).status() : undefined;
        if (status !== undefined && (status.leader ?? victim) === victim) lastCounts.add(connected());
      };

      stopLikeServe(cluster, victim);
      cluster.time.advance(faultMs);
      faults[fault]();
      for (const ms of [4_000, 4_400, 4_800]) cluster.time.at(ms, sample);
      const tookMs = faultMs + untilEnded(cluster, [victim]);
      cluster.time.advance(11_000);

      const isExtended = tookMs > 0.9 * limits.longestMs;
      if (isExtended) counts.extended += 1;
      else if (fault !== 'kill') counts.shortened += 1;
      if (administer.mock.calls.filter(([{ kind }]) => kind === 'transfer').length > 1)
        counts['repeated transfers'] += 1;
      if (!isExtended && lastCounts.size === 3) counts['gradual ends without a leader'] += 1;
      expect(tookMs, `seed ${seed}`).toBeLessThanOrEqual(limits.longestMs + limits.stopMs);
      expect(countsAt(clients, [victim]), `seed ${seed}`).toEqual([0]);
      if (!fault.startsWith('second')) expect(holders(clients), `seed ${seed}`).toBe(size);
    }
    expect(Object.entries(counts).filter(([, count]) => count === 0)).toEqual([]);
  });
});

/** The founders p0 to p2 and the standby p3. Eight clients use the node `name`. */
function fleetWithClientsAt(name: string, isCrowded = true) {
  const fleet = new FleetSimulation({ seed: 1, processes: 4, founders: 3, ttlMs: 10_000, locks: 1, userShare: 0 });
  const { cluster } = fleet;
  if (isCrowded) cluster.loadLimits = { spreadMsPerClient };
  for (const each of fleet.names) fleet.start(each);
  fleet.run(60_000, () => cluster.isAlive('p3') && cluster.runtime('p3').isReady);
  const clients = fleetAt(cluster, 8, { endpoints: [`${name}:7400`] });
  const connected = () => clients.filter(({ open }) => open().includes(name)).length;
  return { fleet, cluster, clients, connected };
}

describe('a process of a fleet with many clients', () => {
  it.each([
    ['p0', true],
    ['p3', false],
  ])('sends them away gradually within its time limit: %s, stays a member: %s', (name, isFounder) => {
    const { fleet, cluster, clients, connected } = fleetWithClientsAt(name);
    const before = connected();

    fleet.processes.get(name)?.stop();
    fleet.run(1_000);
    const meanwhile = connected();
    fleet.run(4_000);

    const { members } = cluster.runtime('p1').status();
    expect([meanwhile > 0, meanwhile < before, cluster.isAlive(name)]).toEqual([true, true, false]);
    expect([members.some(({ id }) => id === name), holders(clients)]).toEqual([isFounder, 8]);
  });

  it.each(['p0', 'p3'])('sends the rest away and stops at once when it meets another cluster: %s', (name) => {
    const { fleet, cluster, connected } = fleetWithClientsAt(name);
    fleet.processes.get(name)?.stop();
    fleet.run(600);
    const before = connected();

    Object.defineProperty(cluster.runtime(name), 'otherClustersAt', { value: ['rival:7400'] });
    fleet.run(500);

    const isMember = cluster
      .runtime('p1')
      .status()
      .members.some(({ id }) => id === name);
    expect([before > 2, connected(), cluster.isAlive(name), isMember]).toEqual([true, 0, false, name === 'p0']);
  });
});

it('a process of a fleet sends its few clients away if it meets another cluster while its leave is unanswered', () => {
  const { fleet, cluster, connected } = fleetWithClientsAt('p3', false);
  Object.defineProperty(cluster.runtime('p3'), 'administer', { value: () => undefined });
  fleet.processes.get('p3')?.stop();
  fleet.run(600);
  const before = connected();

  Object.defineProperty(cluster.runtime('p3'), 'otherClustersAt', { value: ['rival:7400'] });
  fleet.run(500);

  expect([before, connected()]).toEqual([8, 0]);
});
