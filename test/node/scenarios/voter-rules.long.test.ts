import { describe, expect, it } from 'vitest';
import type { SimulatedCluster } from '../../../src/testing/index.ts';
import { grantedTo, openOn, three } from '../client.ts';
import { admit, fleetOf, recorded, ttlMax, withCores } from '../founded-cluster.ts';
import { ask, clusterWith, membersOf, policy, standby } from '../member-cluster.ts';

const minute = 60_000;

/** Founder c is down, and d has its vote. */
function withoutFounder(cluster = recorded(three)): SimulatedCluster {
  admit(cluster, 'd');
  cluster.kill('c');
  cluster.time.advance(minute + 5_000);
  expect(membersOf(cluster)).toBe('(c) a b d');
  return cluster;
}

describe('founders keep their majority', () => {
  it('when the fleet grows while one of them is down', () => {
    const cluster = withoutFounder();

    admit(cluster, 'e', 'f');
    cluster.time.advance(30_000);
    const before = membersOf(cluster);
    cluster.start('c');
    cluster.time.advance(30_000);

    expect(before).toBe('(c) (e) (f) a b d');
    expect(membersOf(cluster)).toMatch(/^\([ef]\) a b c d [ef]$/);
  });

  /** Voters a, b, d, e and f, as a leader of 0.2.0 chooses them. The test proposes that directly to the core. */
  function outvoted(): SimulatedCluster {
    const { cluster, coreOf } = withCores();
    withoutFounder(cluster);
    admit(cluster, 'e', 'f');
    cluster.time.advance(1_000);
    const leader = cluster.leader() ?? '';
    const core = coreOf(leader);
    const members = [...core.configuration.voters, ...core.configuration.learners].map(({ id }) => id);
    const change = { kind: 'set-voters', voters: members.filter((id) => !id.startsWith('c@')) } as const;
    core.step({ kind: 'change-members', id: 0, change }, cluster.clock(leader).now());
    for (let ms = 0; ms < 1_000 && membersOf(cluster) !== '(c) a b d e f'; ms += 1) cluster.time.advance(1);
    expect(membersOf(cluster)).toBe('(c) a b d e f');
    return cluster;
  }

  it('again, if an earlier version has taken it: a founder that runs gets a vote', () => {
    const cluster = outvoted();

    cluster.start('c');
    cluster.time.advance(20_000);

    expect(membersOf(cluster)).toMatch(/^(\([def]\) )?a b c [def] [def]$/);
  });

  it('again, if no further founder runs: another voter leaves', () => {
    const cluster = outvoted();

    cluster.time.advance(20_000);

    expect(membersOf(cluster)).toMatch(/^\(c\) a b [def] [def]$/);
  });
});

it('a change that is refused again and again does not keep a founder from replacing its lost disk', () => {
  const { cluster, coreOf } = withCores();
  admit(cluster, 'd', 'e');
  const leader = cluster.leader() ?? '';
  const { voters, learners } = coreOf(leader).configuration;
  const chosen = [...voters, ...learners].map(({ id }) => id).filter((id) => [leader, 'd', 'e'].includes(id[0] ?? ''));
  const change = { kind: 'set-voters', voters: chosen } as const;
  const before = coreOf(leader).status.lastIndex;
  coreOf(leader).step({ kind: 'change-members', id: 0, change }, cluster.clock(leader).now());
  cluster.time.until(() => coreOf('d').status.commitIndex >= before + 2, 1_000, 'the change');
  // The only founder that is left cannot be reached, so the voters cannot be repaired.
  for (const id of three) cluster.kill(id);
  cluster.time.advance(20_000);
  expect(membersOf(cluster)).toMatch(new RegExp(`(^|\\) )${leader} d e$`));

  cluster.disks.get(leader)?.wipe();
  cluster.join(leader);
  cluster.time.advance(10_000);

  expect(cluster.runtime(leader).isReady).toBe(true);
});

describe('a dead voter', () => {
  it('is a standby on its return, also if the leader that replaced it failed at once', () => {
    const cluster = clusterWith(['a', 'b', 'c', 'd', 'e'], ['f']);
    ask(cluster, standby('f'));
    ask(cluster, policy({ replacesDead: true, deadAfterMs: minute }));
    const [leader = '', dead = ''] = [cluster.leader(), ...cluster.followers()];
    let hasBegun = false;
    cluster.logged = (_, text) => {
      hasBegun ||= text.includes('votes in place of');
    };
    cluster.kill(dead);
    cluster.time.until(() => hasBegun, 3 * minute, 'the change begins');
    cluster.time.advance(2);
    cluster.kill(leader);
    cluster.time.advance(10_000);

    cluster.start(dead);
    cluster.time.advance(10_000);

    expect(membersOf(cluster).split(' ')).toEqual(expect.arrayContaining([`(${dead})`, 'f']));
    expect([cluster.failures(dead), cluster.runtime(dead).isReady]).toEqual([[], true]);
  });

  it.each(['f', 'g'])('is replaced by the other standby if the disk of %s hangs', (hung) => {
    const cluster = fleetOf('d', 'e', 'f', 'g');
    cluster.diskMs.set(hung, 60 * minute);
    ask(cluster, policy({ deadAfterMs: minute + 1 }));
    cluster.kill('d');
    cluster.kill('e');

    cluster.time.advance(minute + 15_000);

    const voters = membersOf(cluster).split(' ');
    expect(voters.filter((id) => !id.startsWith('('))).toEqual(['a', 'b', 'c', hung === 'f' ? 'g' : 'f']);
  });

  it('that is no founder leaves without a successor, so that the founders survive the loss of a disk', () => {
    const cluster = fleetOf('d', 'e');
    cluster.kill('d');
    cluster.time.advance(minute - 2_000);
    const before = membersOf(cluster);
    cluster.time.advance(15_000);
    const after = membersOf(cluster);

    cluster.kill('c');
    cluster.disks.get('c')?.wipe();
    cluster.join('c');
    cluster.time.advance(10_000);

    expect([before, after, membersOf(cluster)]).toEqual(['a b c d e', 'a b c e', 'a b c e']);
    expect(grantedTo(cluster, openOn(cluster, 'c', 1, { isHome: false, ttlMs: ttlMax }), 'x')).toBeGreaterThan(0);
  });

  it('stays if fewer than three voters would remain', () => {
    const cluster = withoutFounder();

    cluster.kill('d');
    cluster.time.advance(minute + 15_000);

    expect(membersOf(cluster)).toBe('(c) a b d');
  });
});
