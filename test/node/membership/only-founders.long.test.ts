import { describe, expect, it } from 'vitest';
import type { SimulatedCluster } from '../../../src/testing/index.ts';
import { grantedTo, openOn, three } from '../client.ts';
import { admit, fleetOf, join, recorded, ttlMax } from '../founded-cluster.ts';
import { ask, membersOf, resize, votersOf } from '../member-cluster.ts';

/** Longer than the pause between two changes of voters. */
const changeMs = 7_000;

function foundedWithOption(): SimulatedCluster {
  const cluster = recorded(three, ({ withOnlyFoundersVote }) => {
    for (const id of three) withOnlyFoundersVote.add(id);
  });
  admit(cluster, 'd', 'e');
  cluster.time.advance(changeMs);
  return cluster;
}

function restartWithOption(cluster: SimulatedCluster, nodeId: string): void {
  cluster.withOnlyFoundersVote.add(nodeId);
  cluster.kill(nodeId);
  cluster.start(nodeId);
  cluster.time.until(() => cluster.runtime(nodeId).isReady, 10_000, `${nodeId} is ready`);
}

/** Makes this voter the leader, and waits for its first change of voters. */
function lead(cluster: SimulatedCluster, to: string): void {
  // A node that has just started declines.
  cluster.time.advance(2 * ttlMax);
  const { term } = cluster.runtime(to).status();
  expect(ask(cluster, { kind: 'transfer', term, to })).toEqual({ ok: true });
  cluster.time.advance(changeMs);
}

describe('with the option onlyFoundersVote', () => {
  it('a fleet has two standbys, which get no vote on request either', () => {
    const cluster = foundedWithOption();

    expect(membersOf(cluster)).toBe('(d) (e) a b c');
    expect(ask(cluster, join('f'))).toMatchObject({ failure: { code: 'LIMIT_EXCEEDED' } });
    expect(ask(cluster, resize(5))).toMatchObject({ failure: { text: expect.stringContaining('onlyFoundersVote') } });
  });

  it('a fleet survives the loss of a founder and all other members, with their disks', () => {
    const cluster = foundedWithOption();

    for (const id of ['c', 'd', 'e']) cluster.kill(id);
    cluster.time.advance(70_000);
    cluster.disks.get('c')?.wipe();
    cluster.join('c');
    cluster.time.advance(10_000);

    expect(votersOf(cluster)).toBe('a b c');
    expect(grantedTo(cluster, openOn(cluster, 'c', 1, { isHome: false, ttlMs: ttlMax }), 'x')).toBeGreaterThan(0);
  });

  it('a dead standby is forgotten after only a minute', () => {
    const cluster = foundedWithOption();
    cluster.kill('d');
    cluster.time.advance(50_000);
    const before = membersOf(cluster);

    cluster.time.advance(11_000);

    expect([before, membersOf(cluster)]).toEqual(['(d) (e) a b c', '(e) a b c']);
  });

  it('no standby takes the vote of a dead founder', () => {
    const cluster = foundedWithOption();

    cluster.kill('c');
    cluster.time.advance(70_000);

    expect(membersOf(cluster)).toBe('(d) (e) a b c');
  });
});

describe('a fleet with five voters', () => {
  it('follows the option of its leader while the processes disagree', () => {
    const cluster = fleetOf('d', 'e', 'f', 'g');
    restartWithOption(cluster, 'b');

    const seen = ['a', 'b', 'a', 'b'].map((leader) => {
      lead(cluster, leader);
      return votersOf(cluster);
    });

    expect(seen).toEqual(['a b c d e', 'a b c', 'a b c f g', 'a b c']);
  });

  it('is converted by a leader that is no founder', () => {
    const cluster = fleetOf('d', 'e');
    restartWithOption(cluster, 'd');

    lead(cluster, 'd');

    expect(membersOf(cluster)).toBe('a b c');
  });

  it('tells a voter that the conversion removes that its process needs no help', () => {
    const cluster = fleetOf('d', 'e');
    restartWithOption(cluster, 'b');

    lead(cluster, 'b');
    cluster.time.until(() => cluster.failures('d').length > 0, 10_000, 'd learns of its removal');

    expect(cluster.failures('d')).toMatchObject([{ code: 'REMOVED', text: expect.stringContaining('by itself') }]);
  });

  it('is converted only when all founders run, and the others pass their votes on until then', () => {
    const cluster = fleetOf('d', 'e', 'f');
    restartWithOption(cluster, 'a');
    cluster.kill('c');
    lead(cluster, 'a');
    expect(ask(cluster, { kind: 'leave', nodeId: 'd' })).toEqual({ ok: true });
    const before = votersOf(cluster);

    cluster.start('c');
    cluster.time.advance(changeMs);

    expect([before, votersOf(cluster)]).toEqual(['a b c e f', 'a b c']);
  });
});

it('a founder gets its vote back from a standby when the leader has the option onlyFoundersVote', () => {
  const cluster = fleetOf('d');
  cluster.kill('c');
  cluster.time.advance(70_000);
  restartWithOption(cluster, 'a');
  lead(cluster, 'a');
  const before = votersOf(cluster);

  cluster.start('c');
  cluster.time.advance(changeMs);

  expect([before, membersOf(cluster)]).toEqual(['a b d', '(d) a b c']);
});
