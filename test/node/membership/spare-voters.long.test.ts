import { describe, expect, it } from 'vitest';
import { type SimulatedCluster, simulatedTimings } from '../../../src/testing/index.ts';
import { grantedTo, openOn } from '../client.ts';
import { fleetOf, ttlMax } from '../founded-cluster.ts';
import { ask, membersOf, policy, votersOf } from '../member-cluster.ts';

const { electionTimeoutMs } = simulatedTimings;

function killFor(cluster: SimulatedCluster, timeouts: number, ...nodeIds: readonly string[]): void {
  for (const id of nodeIds) cluster.kill(id);
  cluster.time.advance(timeouts * electionTimeoutMs);
}

const followingFounder = (cluster: SimulatedCluster): string => (cluster.leader() === 'c' ? 'b' : 'c');

describe('silent voters that are no founders', () => {
  it.each([
    [['d', 'e'], 'a b c'],
    [['d', 'e', 'f'], 'a b c f'],
    [['d', 'e', 'f', 'g'], 'a b c f g'],
  ])('lose their votes after three election timeouts if no voter can be spared, among %j', (others, expected) => {
    const cluster = fleetOf(...others);

    killFor(cluster, 2.5, 'd', 'e');
    const before = votersOf(cluster);
    cluster.time.advance(electionTimeoutMs);

    expect([before, votersOf(cluster)]).toEqual(['a b c d e', expected]);
    cluster.kill(followingFounder(cluster));
    expect(grantedTo(cluster, openOn(cluster, 'a', 1, { isHome: false, ttlMs: ttlMax }), 'x')).toBeGreaterThan(0);
  });

  it('stay as standbys through a pause, and get their votes back', () => {
    const cluster = fleetOf('d', 'e');

    for (const id of ['d', 'e']) cluster.pause(id);
    cluster.time.advance(6 * electionTimeoutMs);
    const paused = membersOf(cluster);
    for (const id of ['d', 'e']) cluster.resume(id);
    cluster.time.advance(10_000);

    expect([paused, membersOf(cluster)]).toEqual(['(d) (e) a b c', 'a b c d e']);
  });

  it('keep their votes while a voter can be spared, and lose them as soon as one stops', () => {
    const cluster = fleetOf('d', 'e', 'f');
    killFor(cluster, 10, 'd');
    const before = votersOf(cluster);

    cluster.stop(followingFounder(cluster), 1_000, () => {});
    cluster.time.advance(electionTimeoutMs / 2);

    expect([before, membersOf(cluster)]).toEqual(['a b c d e', '(d) a b c e f']);
  });

  it('lose their votes together with a voter that leaves, so that a founder can stop at the same time', () => {
    const cluster = fleetOf('d', 'e');
    killFor(cluster, 10, 'd');

    cluster.stop(followingFounder(cluster), 1_000, () => {});
    const outcome = ask(cluster, { kind: 'leave', nodeId: 'e' });
    killFor(cluster, 5, 'e');

    expect(outcome).toEqual({ ok: true });
    expect(membersOf(cluster)).toBe('(d) a b c');
  });

  it.each([
    ['after a short silence', 2, {}],
    ['without replaceDead', 10, { replacesDead: false }],
    ['if the number of voters is manual', 10, { hasAutoVoters: false }],
  ])('keep their votes when a voter leaves %s', (_, timeouts, settings) => {
    const cluster = fleetOf('d', 'e');
    ask(cluster, policy(settings));
    killFor(cluster, timeouts, 'd');

    ask(cluster, { kind: 'leave', nodeId: 'e' });

    expect(membersOf(cluster)).toBe('a b c d');
  });

  it('have three election timeouts to answer a new leader', () => {
    const cluster = fleetOf('d', 'e');
    killFor(cluster, 0, 'a', 'b', 'c', 'd', 'e');
    for (const id of ['a', 'b', 'c']) cluster.start(id);
    cluster.time.until(() => cluster.leader() !== undefined, 10_000, 'a leader');

    cluster.time.advance(2.5 * electionTimeoutMs);
    const before = votersOf(cluster);
    cluster.time.advance(electionTimeoutMs);

    expect([before, votersOf(cluster)]).toEqual(['a b c d e', 'a b c']);
  });

  it.each([
    ['without replaceDead', { replacesDead: false }, /^a b c d e$/],
    ['but for a standby, if the number of voters is manual', { hasAutoVoters: false }, /^a b c [de] f$/],
  ])('keep their votes %s', (_, settings, expected) => {
    const cluster = fleetOf('d', 'e', 'f');
    ask(cluster, policy(settings));

    killFor(cluster, 10, 'd', 'e');

    expect(votersOf(cluster)).toMatch(expected);
  });
});

describe('a voter that is about to stop beside a silent one that is no founder', () => {
  /** The founder `a` leads, and `d` has been silent for this many election timeouts. */
  function fleetWithoutD(others: readonly string[], timeouts = 10): SimulatedCluster {
    const cluster = fleetOf('d', 'e', ...others);
    ask(cluster, { kind: 'transfer', term: cluster.runtime('a').status().term, to: 'a' });
    cluster.time.advance(electionTimeoutMs);
    killFor(cluster, timeouts, 'd');
    return cluster;
  }

  /** Stops the leader `a`, and returns how long it took until another node led. */
  function stopLeader(cluster: SimulatedCluster): number {
    const start = cluster.time.now;
    cluster.stop('a', 5_000, () => {});
    cluster.time.until(() => ![undefined, 'a'].includes(cluster.leader()), 10_000, 'another leader');
    return cluster.time.now - start;
  }

  it.each(['a', 'c', 'e'])('makes the leader pass that vote to a standby while it still runs: %s', (nodeId) => {
    const cluster = fleetWithoutD(['f']);

    cluster.runtime(nodeId).retire();
    cluster.time.advance(electionTimeoutMs / 2);

    expect(membersOf(cluster)).toBe('(d) a b c e f');
  });

  it.each([
    ['after a short silence', 'c', 2, {}],
    ['without replaceDead', 'c', 10, { replacesDead: false }],
    ['if it is only a standby', 'f', 10, {}],
  ])('changes nothing %s', (_, nodeId, timeouts, settings) => {
    const cluster = fleetWithoutD(['f'], timeouts);
    ask(cluster, policy(settings));

    cluster.runtime(nodeId).retire();
    cluster.time.advance(electionTimeoutMs / 2);

    expect(votersOf(cluster)).toBe('a b c d e');
  });

  it('takes that vote before it hands leadership over, so that another voter can leave', () => {
    const cluster = fleetWithoutD([]);

    const tookMs = stopLeader(cluster);
    cluster.time.advance(electionTimeoutMs / 2);
    const outcome = ask(cluster, { kind: 'leave', nodeId: 'e' });
    killFor(cluster, 5, 'e');

    expect(tookMs).toBeLessThan(electionTimeoutMs / 5);
    expect([outcome, membersOf(cluster)]).toEqual([{ ok: true }, '(d) a b c']);
  });

  it('does so too if it hands leadership over early, as a node with many clients does', () => {
    const cluster = fleetWithoutD([]);
    const leader = cluster.runtime('a');

    leader.retire();
    const outcome = ask(cluster, { kind: 'transfer', term: leader.status().term, to: undefined });
    cluster.time.advance(electionTimeoutMs / 2);

    expect([outcome, cluster.leader() === 'a', membersOf(cluster)]).toEqual([{ ok: true }, false, '(d) a b c e']);
  });

  it('ends within an election timeout if it leads and the change cannot be committed', () => {
    const cluster = fleetWithoutD([]);
    cluster.isolate('a');

    cluster.stop('a', 5_000, () => {});
    cluster.time.advance(1.1 * electionTimeoutMs);

    expect(cluster.isAlive('a')).toBe(false);
  });

  it('leaves that vote to its successor if it leads and is sick', () => {
    const cluster = fleetWithoutD([]);
    Object.assign(cluster.disks.get('a') ?? {}, { bytesFree: 1 });

    expect(stopLeader(cluster)).toBeLessThan(electionTimeoutMs / 5);
    expect(votersOf(cluster)).toBe('a b c d e');
  });

  it.each([
    [[], 'a b c'],
    [['f'], 'a b c f'],
    [['f', 'g'], 'a b c f g'],
  ])('takes that vote with it when it leaves, and the leader logs that, with the standbys %j', (standbys, expected) => {
    const cluster = fleetWithoutD(standbys);
    const lines: string[] = [];
    cluster.logged = (_, text) => lines.push(text);

    ask(cluster, { kind: 'leave', nodeId: 'e' });

    expect(votersOf(cluster)).toBe(expected);
    expect(lines).toContainEqual(expect.stringMatching(/^the voters are .* now: e left while d did not answer$/));
  });
});

it('a silent founder keeps its vote although no voter can be spared', () => {
  const cluster = fleetOf('d');

  killFor(cluster, 10, followingFounder(cluster));

  expect(membersOf(cluster)).toBe('(d) a b c');
});
