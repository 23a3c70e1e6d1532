import { describe, expect, it } from 'vitest';
import type { AdminOutcome } from '../../../src/gateway/index.ts';
import type { SimulatedCluster } from '../../../src/testing/index.ts';
import { clusterWith, membersOf } from '../member-cluster.ts';

const noBlankNode = { ok: false, failure: { text: expect.stringContaining('no blank node called e') } };

function withBlankNode(): SimulatedCluster {
  const cluster = clusterWith(['a', 'b', 'c', 'd', 'e']);
  cluster.kill('e');
  cluster.disks.delete('e');
  cluster.start('e');
  cluster.time.advance(5_000);
  return cluster;
}

function replace(cluster: SimulatedCluster): AdminOutcome | undefined {
  const outcomes: AdminOutcome[] = [];
  cluster
    .runtime(cluster.leader() ?? '')
    .administer({ kind: 'replace', nodeId: 'e' }, (outcome) => outcomes.push(outcome));
  cluster.time.until(() => outcomes.length > 0, 20_000, 'an answer');
  return outcomes[0];
}

describe('a replacement that is requested again, because its answer was lost,', () => {
  it('succeeds at every stage of the first one', () => {
    for (const entries of [1, 2, 3]) {
      const cluster = withBlankNode();
      const leader = cluster.runtime(cluster.leader() ?? '');
      const index = leader.status().commitIndex + entries;
      leader.administer({ kind: 'replace', nodeId: 'e' }, () => {});
      cluster.time.until(() => leader.status().commitIndex >= index, 20_000, 'the stage');

      expect([entries, replace(cluster), membersOf(cluster)]).toEqual([entries, { ok: true }, 'a b c d e']);
    }
  });

  it('succeeds at the next leader', () => {
    const cluster = withBlankNode();
    replace(cluster);

    cluster.kill(cluster.leader() ?? '');
    cluster.time.advance(5_000);

    expect(replace(cluster)).toEqual({ ok: true });
  });

  it.each([0, 100])('is refused %i ms after the new node is gone, too', (ms) => {
    const cluster = withBlankNode();
    replace(cluster);

    cluster.kill('e');
    cluster.time.advance(ms);

    expect(replace(cluster)).toMatchObject(noBlankNode);
  });

  it('is refused if the new node died before it could vote, so that the caller can start another one', () => {
    const cluster = withBlankNode();
    const others = ['a', 'b', 'c', 'd'];
    cluster.kill('e');
    cluster.runtime(cluster.leader() ?? '').administer({ kind: 'replace', nodeId: 'e' }, () => {});
    cluster.time.advance(100);

    for (const id of others) cluster.kill(id);
    for (const id of others) cluster.start(id);
    cluster.untilReady(others);

    expect(replace(cluster)).toMatchObject(noBlankNode);
  });

  it('reports a change of leader that happens before the new node has answered', () => {
    const cluster = withBlankNode();
    replace(cluster);
    const leader = cluster.leader() ?? '';
    const outcomes: AdminOutcome[] = [];

    cluster.runtime(leader).administer({ kind: 'replace', nodeId: 'e' }, (outcome) => outcomes.push(outcome));
    cluster.isolate(leader);
    cluster.time.advance(5_000);

    expect(outcomes).toEqual([{ ok: false, failure: { code: 'CONNECTION', text: 'the leader changed: try again' } }]);
  });

  it('is refused a minute later, like that of any healthy member', () => {
    const cluster = withBlankNode();
    replace(cluster);

    cluster.time.advance(60_000);

    expect(replace(cluster)).toMatchObject(noBlankNode);
    expect(replace(clusterWith(['e']))).toMatchObject(noBlankNode);
  });
});
