import { describe, expect, it } from 'vitest';
import type { AdminOutcome, MemberRequest } from '../../../src/gateway/index.ts';
import { SimulatedCluster } from '../../../src/testing/index.ts';
import { grantedTo, openOn, three } from '../client.ts';
import {
  add,
  ask,
  clusterWith,
  force,
  membersOf,
  observe,
  policy,
  remove,
  resize,
  standby,
} from '../member-cluster.ts';

const clusterOf = (first: readonly string[], ...joining: readonly string[]): SimulatedCluster =>
  clusterWith(first, joining);

const refused = (code: string, text: string) => ({ ok: false, failure: { code, text: expect.stringContaining(text) } });

describe('the members of a running cluster', () => {
  it('grow from one to three to five and shrink to three, and no lock is lost', () => {
    const cluster = clusterOf(['a'], 'b', 'c', 'd', 'e');
    const client = openOn(cluster, 'a', 1, { isHome: false, ttlMs: 600_000 });
    const tokens = [grantedTo(cluster, client, 'kept')];

    const sizes = [add('b', 'c'), add('d', 'e'), resize(3)].map((request, at) => {
      expect(ask(cluster, request)).toEqual({ ok: true });
      tokens.push(grantedTo(cluster, client, `after ${at}`));
      return membersOf(cluster).split(' ').length;
    });

    expect(sizes).toEqual([3, 5, 3]);
    expect(tokens).toEqual([...tokens].sort((one, other) => one - other));
    const view = cluster.runtime(cluster.leader() ?? '');
    expect(view.isReady).toBe(true);
  });

  it('are changed at the request of any member, and a repeated request changes nothing', () => {
    const cluster = clusterOf(three, 'd');
    const [follower = ''] = cluster.followers();

    const outcomes = [add('d'), add('d'), resize(4), force('d'), force('d'), remove('d')].map((request) =>
      ask(cluster, request, follower),
    );

    expect(outcomes).toEqual(outcomes.map(() => ({ ok: true })));
    expect(membersOf(cluster)).toBe('a b c');
  });

  it('can be standbys, which vote when they are needed, or observers, which never do', () => {
    const cluster = clusterOf(three, 'd', 'e', 'f');

    ask(cluster, standby('d', 'e'));
    expect(ask(cluster, observe('f'))).toEqual({ ok: true });
    const before = membersOf(cluster);
    expect(ask(cluster, resize(5))).toEqual({ ok: true });
    expect(ask(cluster, resize(6))).toMatchObject(refused('INVALID_ARGUMENT', '6 voters need 1 more'));

    expect([before, membersOf(cluster)]).toEqual(['(d) (e) (f) a b c', '(f) a b c d e']);
  });

  it('can leave: a standby takes over the vote, or an odd number of voters stays', () => {
    const cluster = clusterOf(three, 'd');
    const [follower = ''] = cluster.followers();
    const leave: MemberRequest = { kind: 'leave', nodeId: follower };

    expect(ask(cluster, leave)).toMatchObject(refused('NOT_READY', `${follower} stays a member`));
    ask(cluster, standby('d'));
    expect(ask(cluster, leave)).toEqual({ ok: true });

    expect(membersOf(cluster)).toBe([...three.filter((id) => id !== follower), 'd'].join(' '));
  });

  it('lose their leader without a loss of locks when it is removed', () => {
    const cluster = clusterOf(three, 'd');
    const client = openOn(cluster, cluster.followers()[0] ?? '', 1, { isHome: false, ttlMs: 600_000 });
    const token = grantedTo(cluster, client, 'x');
    const leader = cluster.leader() ?? '';
    ask(cluster, add('d'));

    expect(ask(cluster, force(leader))).toEqual({ ok: true });
    cluster.time.advance(3_000);

    expect(cluster.leader() ?? leader).not.toBe(leader);
    expect(grantedTo(cluster, client, 'y')).toBeGreaterThan(token);
    const release = client.release('x', token);
    cluster.time.until(() => client.answers.has(release), 5_000, 'the release is answered');
    expect(client.answers.get(release)?.kind).toBe('released');
    expect(cluster.failures(leader)).toMatchObject([{ code: 'REMOVED' }]);
  });
});

describe('a removed node', () => {
  it('reports its removal, also after a restart, and joins again only with an empty directory', () => {
    const cluster = clusterOf(three, 'd');
    ask(cluster, add('d'));
    cluster.kill('d');
    cluster.time.advance(3_000);
    expect(ask(cluster, remove('d'))).toEqual({ ok: true });

    cluster.start('d');
    cluster.time.advance(3_000);
    const [failure] = cluster.failures('d');
    cluster.kill('d');
    cluster.disks.delete('d');
    cluster.start('d');
    cluster.time.advance(3_000);
    const role = cluster.runtime('d').status().role;

    expect(failure).toMatchObject({ code: 'REMOVED', text: expect.stringContaining('start it with --join') });
    expect(role).toBe('blank');
    expect(ask(cluster, add('d'))).toEqual({ ok: true });
    expect(membersOf(cluster)).toBe('a b c d');
  });

  it('cannot form a cluster with others that were removed', () => {
    const cluster = clusterOf(['a', 'b', 'c', 'd', 'e']);
    const leader = cluster.leader() ?? '';
    const others = cluster.followers();
    ask(cluster, resize(1));

    cluster.isolate(leader);
    for (const id of others) {
      cluster.kill(id);
      cluster.start(id);
    }
    cluster.time.advance(60_000);

    expect(others.filter((id) => cluster.runtime(id).status().leader !== undefined)).toEqual([]);
  });
});

describe('a change of members is refused', () => {
  it.each<[string, MemberRequest, string, string]>([
    ['a node that has not asked to join', add('x'), 'INVALID_ARGUMENT', 'start it with --join'],
    ['the removal of a node that never was a member', remove('x'), 'INVALID_ARGUMENT', 'members are a, b, c'],
    ['the removal of a running node', remove('b'), 'INVALID_ARGUMENT', 'b is running: stop it first'],
    ['the removal of all', force('a', 'b', 'c'), 'INVALID_ARGUMENT', 'a cluster needs a voter'],
    ['a voter as an observer', observe('b'), 'INVALID_ARGUMENT', 'b is already a voter'],
    ['more voters than there are members', resize(5), 'INVALID_ARGUMENT', 'start nodes with --join'],
  ])('%s', (_name, request, code, text) => {
    const cluster = clusterOf(three);
    const { commitIndex } = cluster.runtime('a').status();

    expect(ask(cluster, request)).toMatchObject(refused(code, text));
    expect(cluster.runtime('a').status().commitIndex).toBe(commitIndex);
  });

  it('if the remaining voters would have no majority, with the names of those that are silent', () => {
    const cluster = clusterOf(['a', 'b', 'c', 'd', 'e']);
    const [one = '', other = '', ...rest] = cluster.followers();
    cluster.kill(one);
    cluster.kill(other);
    cluster.time.advance(3_000);

    expect(ask(cluster, force(...rest))).toMatchObject(refused('NOT_READY', `${one} and ${other} cannot be reached`));
    expect(ask(cluster, remove(one, other))).toEqual({ ok: true });
  });

  it('beyond nine members', () => {
    const cluster = clusterOf(['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i'], 'j');

    expect(ask(cluster, add('j'))).toMatchObject(refused('INVALID_ARGUMENT', 'the cluster has 9 members'));
  });

  it('while another one is under way', () => {
    const cluster = clusterOf(three, 'd', 'e');
    const leader = cluster.runtime(cluster.leader() ?? '');
    const outcomes: AdminOutcome[] = [];

    for (const request of [add('d'), add('e'), add('d')])
      leader.administer(request, (outcome) => outcomes.push(outcome));
    cluster.time.until(() => outcomes.length === 3, 20_000, 'all answers');

    expect(outcomes).toMatchObject([refused('OVERLOADED', 'another change of members'), { ok: true }, { ok: true }]);
  });

  it('if the data of a member was lost: that is a replacement', () => {
    const cluster = clusterOf(three);
    const [follower = ''] = cluster.followers();
    cluster.kill(follower);
    cluster.disks.delete(follower);
    cluster.start(follower);
    cluster.time.advance(3_000);

    const outcome = ask(cluster, add(follower));

    expect(outcome).toMatchObject(refused('INVALID_ARGUMENT', `run "holdfast replace ${follower}"`));
  });
});

describe('a node that joins', () => {
  it('never forms a cluster, also if all nodes that it knows are blank', () => {
    const cluster = new SimulatedCluster(three);
    for (const id of three) cluster.join(id);

    cluster.time.advance(60_000);

    expect(three.map((id) => cluster.runtime(id).status().role)).toEqual(['blank', 'blank', 'blank']);
  });

  it('forms no cluster if it knows only itself', () => {
    const cluster = new SimulatedCluster(['a']);
    cluster.join('a');

    cluster.time.advance(60_000);

    expect(cluster.runtime('a').status().role).toBe('blank');
  });

  it('is admitted by the next leader if the first one fails meanwhile', () => {
    const cluster = clusterOf(three, 'd');
    const leader = cluster.leader() ?? '';
    const outcomes: AdminOutcome[] = [];
    cluster.runtime(leader).administer(add('d'), (outcome) => outcomes.push(outcome));
    cluster.time.advance(3);
    cluster.kill(leader);
    cluster.time.advance(5_000);

    expect(ask(cluster, add('d'))).toEqual({ ok: true });
    expect(membersOf(cluster)).toBe('a b c d');
  });
});

describe('a member that does not answer', () => {
  it('is named in the log of each leader, and again when it is back', () => {
    const reported: string[] = [];
    const tell = (_about: object, text: string): void => {
      if (text.includes('answer')) reported.push(text);
    };
    const quiet = (): void => undefined;
    const cluster = new SimulatedCluster(three, { logger: { debug: quiet, info: tell, warn: tell, error: tell } });
    cluster.startAll();
    cluster.untilReady();
    const [dead = ''] = cluster.followers();

    cluster.kill(dead);
    cluster.time.advance(4_000);
    const early = [...reported];
    cluster.time.advance(60_000);
    const late = [...reported];
    cluster.start(dead);
    cluster.time.advance(5_000);

    expect(early).toEqual([]);
    expect(late).toEqual([
      `${dead} does not answer at ${dead}:7400: if it is running, see "holdfast doctor". Otherwise start it again, or replace it if its disk is lost`,
    ]);
    expect(reported.slice(1)).toEqual([`${dead} answers again`]);
  });
});

const minute = 60_000;

describe('automatic voters', () => {
  it('are one, three or five, as the cluster grows, and never fewer again', () => {
    const cluster = clusterOf(['a'], 'b', 'c', 'd', 'e', 'f');
    ask(cluster, policy({ hasAutoVoters: true }));

    const seen = ['b', 'c', 'd', 'e', 'f'].map((id) => {
      expect(ask(cluster, add(id))).toEqual({ ok: true });
      cluster.time.advance(2 * minute);
      return membersOf(cluster);
    });
    for (const id of cluster.followers().filter((each) => each !== 'f')) cluster.kill(id);
    cluster.time.advance(10 * minute);

    expect(seen).toEqual(['(b) a', 'a b c', '(d) a b c', 'a b c d e', '(f) a b c d e']);
    expect(
      cluster
        .runtime('f')
        .status()
        .members.filter(({ voter }) => voter),
    ).toHaveLength(5);
  });
});

describe('a voter that is silent', () => {
  /** Three voters and the standby d; the dead are replaced after two minutes. */
  function withStandby(): SimulatedCluster {
    const cluster = clusterOf(three, 'd');
    ask(cluster, standby('d'));
    expect(ask(cluster, policy({ replacesDead: true, deadAfterMs: 2 * minute }))).toEqual({ ok: true });
    cluster.time.advance(minute);
    return cluster;
  }

  it('is replaced by a standby after the time that was set, and not before', () => {
    const cluster = withStandby();
    const [dead = ''] = cluster.followers();
    cluster.kill(dead);

    cluster.time.advance(2 * minute - 2_000);
    const before = membersOf(cluster);
    cluster.time.advance(5_000);

    expect(before).toBe('(d) a b c');
    expect(membersOf(cluster)).toBe([`(${dead})`, ...three.filter((id) => id !== dead), 'd'].join(' '));

    cluster.start(dead);
    cluster.time.advance(5_000);
    expect(cluster.runtime(dead).isReady).toBe(true);
  });

  it('is not replaced if it comes back, if no standby is available, or if replacement is off', () => {
    const back = withStandby();
    const [restarted = ''] = back.followers();
    back.kill(restarted);
    back.time.advance(minute);
    back.start(restarted);
    const degraded = withStandby();
    degraded.kill('d');
    degraded.kill(degraded.followers()[0] ?? '');
    const off = withStandby();
    ask(off, policy({ replacesDead: false }));
    off.kill(off.followers()[0] ?? '');

    const clusters = [back, degraded, off];
    for (const cluster of clusters) cluster.time.advance(10 * minute);

    expect(clusters.map(membersOf)).toEqual(clusters.map(() => '(d) a b c'));
  });

  it('is not considered dead by a leader that was paused itself', () => {
    const cluster = withStandby();
    const [slow = ''] = cluster.followers();
    for (const id of [...three, 'd']) cluster.pause(id);
    cluster.time.advance(11 * minute);
    // The standby answers first.
    cluster.linkMs = (from, to) => (from === slow || to === slow ? 200 : 1);

    for (const id of [...three, 'd']) cluster.resume(id);
    cluster.time.advance(30_000);

    expect(membersOf(cluster)).toBe('(d) a b c');
  });

  it('is replaced at a rate of one per minute if several are dead', () => {
    const cluster = clusterOf(['a', 'b', 'c', 'd', 'e'], 'f', 'g');
    ask(cluster, standby('f', 'g'));
    ask(cluster, policy({ replacesDead: true, deadAfterMs: minute }));
    cluster.time.advance(minute);
    const dead = cluster.followers().slice(0, 2);
    for (const id of dead) cluster.kill(id);
    const deadVoters = (): number => dead.filter((id) => membersOf(cluster).split(' ').includes(id)).length;

    cluster.time.advance(minute + 2_000);
    const first = deadVoters();
    cluster.time.advance(minute - 10_000);
    const second = deadVoters();
    cluster.time.advance(20_000);

    expect([first, second, deadVoters()]).toEqual([1, 1, 0]);
  });
});
