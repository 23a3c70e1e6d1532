import { describe, expect, it } from 'vitest';
import type { AdminOutcome } from '../../../src/gateway/index.ts';
import { three } from '../client.ts';
import { add, ask, clusterWith, force, membersOf, observe, policy, remove, resize } from '../member-cluster.ts';

const five = ['a', 'b', 'c', 'd', 'e'] as const;

describe('the first node of a cluster that has grown', () => {
  it('forms no second cluster when its disk is lost, and can be replaced', () => {
    const cluster = clusterWith(['a'], ['b', 'c']);
    ask(cluster, add('b', 'c'));
    cluster.kill('a');
    cluster.disks.delete('a');
    cluster.time.advance(5_000);
    cluster.foundsAfterMs = 1_000;

    cluster.start('a');
    cluster.time.advance(60_000);
    const role = cluster.runtime('a').status().role;
    const outcomes: AdminOutcome[] = [];
    cluster.runtime('b').administer({ kind: 'replace', nodeId: 'a' }, (outcome) => outcomes.push(outcome));
    cluster.time.until(() => outcomes.length > 0, 20_000, 'the replacement');

    expect([role, outcomes]).toEqual(['blank', [{ ok: true }]]);
    expect(membersOf(cluster)).toBe('a b c');
  });

  it('forms its cluster even if another node asks to join first', () => {
    const cluster = clusterWith(three);
    const alone = clusterWith(['a'], ['b']);

    expect(cluster.runtime('a').status().members).toHaveLength(3);
    expect(ask(alone, add('b'))).toEqual({ ok: true });
  });
});

describe('a new member', () => {
  it.each([40, 150])('is not treated as removed by a voter that does not know it yet, at %i ms', (delayMs) => {
    const limits = { checkpointEntries: 20, keptEntries: 1 };
    const cluster = clusterWith(three, ['d'], { limits });
    // An earlier change, so that the voter that lags has a committed configuration.
    ask(cluster, add('d'));
    ask(cluster, force('d'));
    cluster.kill('d');
    const leader = cluster.leader() ?? '';
    const [behind = ''] = cluster.followers().filter((id) => id !== 'd');
    for (let n = 0; n < 60; n += 1) ask(cluster, policy({ deadAfterMs: 60_000 + n }));
    for (const id of three) if (id !== behind) cluster.cut(behind, id);
    const first = { [leader]: cluster.members[leader] ?? '' };
    const usual = cluster.membersFor;
    cluster.membersFor = (id) => (id === 'e' ? first : usual(id));
    cluster.linkMs = (from, to) => ([from, to].includes('e') && [from, to].includes(leader) ? delayMs : 1);
    cluster.join('e');
    cluster.time.advance(500);

    const outcome = ask(cluster, add('e'), leader);
    cluster.time.advance(60_000);

    expect([outcome, cluster.failures('e')]).toEqual([{ ok: true }, []]);
    // Every majority needs e, so a leader with a slow link to it hands on.
    expect(cluster.runtime('e').status().leader).toBe(cluster.leader() ?? 'none');
  });

  it('that fails before it has caught up blocks no other change', () => {
    const cluster = clusterWith(three, ['d', 'e']);
    const outcomes: AdminOutcome[] = [];
    cluster.runtime(cluster.leader() ?? '').administer(add('d'), (outcome) => outcomes.push(outcome));
    cluster.time.advance(2);
    cluster.kill('d');
    cluster.time.advance(5_000);

    expect(ask(cluster, force('d'))).toEqual({ ok: true });
    expect(outcomes).toMatchObject([{ ok: false, failure: { code: 'NOT_READY' } }]);
    expect(ask(cluster, add('e'))).toEqual({ ok: true });
    expect(membersOf(cluster)).toBe('a b c e');
  });

  it('that takes the place of a lost one and fails as well can be removed with it', () => {
    const cluster = clusterWith(three);
    const [lost = ''] = cluster.followers();
    cluster.kill(lost);
    cluster.disks.delete(lost);
    cluster.start(lost);
    cluster.time.advance(3_000);
    const outcomes: AdminOutcome[] = [];
    cluster
      .runtime(cluster.leader() ?? '')
      .administer({ kind: 'replace', nodeId: lost }, (outcome) => outcomes.push(outcome));
    cluster.time.advance(2);
    cluster.kill(lost);
    cluster.time.advance(5_000);

    expect(ask(cluster, remove(lost))).toEqual({ ok: true });
    expect(outcomes).toMatchObject([{ ok: false, failure: { text: expect.stringContaining('was removed') } }]);
    expect(membersOf(cluster)).toBe(three.filter((id) => id !== lost).join(' '));
  });
});

describe('a new leader', () => {
  it.each([1, 50, 200])('does not assume that a member is stopped before its first reply, at %i ms', (delayMs) => {
    const cluster = clusterWith(five);
    const former = cluster.leader() ?? '';
    const [slow = ''] = cluster.followers();
    cluster.linkMs = (from, to) => (from === slow || to === slow ? delayMs : 1);
    cluster.time.advance(2_000);
    cluster.kill(former);
    cluster.time.until(() => cluster.leader() !== undefined, 20_000, 'a leader');

    const outcome = cluster.leader() === slow ? { ok: false } : ask(cluster, remove(slow));

    expect(outcome).toMatchObject({ ok: false });
    expect(cluster.failures(slow)).toEqual([]);
  });
});

it('a removed node is notified even if all members have restarted meanwhile', () => {
  const cluster = clusterWith(three, ['d']);
  ask(cluster, add('d'));
  cluster.kill('d');
  cluster.time.advance(3_000);
  ask(cluster, remove('d'));
  for (const id of three) cluster.kill(id);

  for (const id of ['d', ...three]) cluster.start(id);
  cluster.time.advance(30_000);

  expect(cluster.failures('d')).toMatchObject([{ code: 'REMOVED' }]);
});

it('the advice for replacing an observer does not make it a voter', () => {
  const cluster = clusterWith(three, ['d']);
  ask(cluster, observe('d'));

  const outcome = ask(cluster, { kind: 'replace', nodeId: 'd' });

  expect(outcome).toMatchObject({ ok: false, failure: { text: expect.stringContaining('--observer') } });
});

it('a membership request that cannot be completed fails with NOT_READY', () => {
  const cluster = clusterWith(five);
  const [one = '', other = ''] = cluster.followers();
  cluster.kill(one);
  cluster.disks.delete(one);
  cluster.start(one);
  cluster.time.advance(3_000);
  cluster.runtime(cluster.leader() ?? '').administer({ kind: 'replace', nodeId: one }, () => {});
  cluster.time.advance(2);
  cluster.kill(one);

  expect(ask(cluster, resize(3))).toMatchObject({ ok: false, failure: { code: 'NOT_READY' } });
  expect(ask(cluster, { kind: 'leave', nodeId: other })).toMatchObject({ ok: false, failure: { code: 'NOT_READY' } });
});
