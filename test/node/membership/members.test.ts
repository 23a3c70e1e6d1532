import { describe, expect, it } from 'vitest';
import { grantedTo, openOn, three } from '../client.ts';
import { add, ask, clusterWith, membersOf, remove } from '../member-cluster.ts';

describe('a cluster whose members change', () => {
  it('keeps a lock and raises its tokens while all first members are replaced', () => {
    const cluster = clusterWith(three, ['d', 'e', 'f']);
    expect(ask(cluster, add('d', 'e', 'f'))).toEqual({ ok: true });
    const holder = openOn(cluster, 'd', 1, { isHome: false, ttlMs: 600_000 });
    const token = grantedTo(cluster, holder, 'kept');

    for (const id of three) {
      cluster.kill(id);
      cluster.time.advance(4_000);
      expect(ask(cluster, remove(id))).toEqual({ ok: true });
    }

    expect(membersOf(cluster)).toBe('d e f');
    expect(grantedTo(cluster, holder, 'later')).toBeGreaterThan(token);
    const release = holder.release('kept', token);
    cluster.time.until(() => holder.answers.has(release), 5_000, 'the release is answered');
    expect(holder.answers.get(release)?.kind).toBe('released');
  });

  it('counts new voters in its majority', () => {
    const cluster = clusterWith(three, ['d', 'e']);
    expect(ask(cluster, add('d', 'e'))).toEqual({ ok: true });

    cluster.kill('a');
    cluster.kill('b');
    cluster.time.until(() => cluster.leader() !== undefined, 10_000, 'three of five elect a leader');
    expect(grantedTo(cluster, openOn(cluster, 'c', 1), 'x')).toBeGreaterThan(0);

    cluster.kill('d');
    cluster.time.advance(10_000);
    expect(cluster.leader()).toBeUndefined();
  });
});
