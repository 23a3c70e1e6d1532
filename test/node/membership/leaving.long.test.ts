import { describe, expect, it } from 'vitest';
import { type AdminOutcome, leaveCluster } from '../../../src/gateway/index.ts';
import { silentLogger } from '../../../src/platform/index.ts';
import type { SimulatedCluster } from '../../../src/testing/index.ts';
import { three } from '../client.ts';
import { admit, fleetOf, recorded } from '../founded-cluster.ts';
import { ask, clusterWith, membersOf, policy, standby } from '../member-cluster.ts';

const leave = (nodeId: string) => ({ kind: 'leave', nodeId }) as const;

function leaveTogether(cluster: SimulatedCluster, nodeIds: readonly string[]): readonly AdminOutcome[] {
  const outcomes: AdminOutcome[] = [];
  const leader = cluster.runtime(cluster.leader() ?? '');
  for (const nodeId of nodeIds) leader.administer(leave(nodeId), (outcome) => outcomes.push(outcome));
  cluster.time.until(() => outcomes.length === nodeIds.length, 2_000, 'all answers');
  return outcomes;
}

describe('in a cluster with founders', () => {
  it('voters leave one after the other until three remain', () => {
    const cluster = fleetOf('d', 'e');

    const seen = ['e', 'd'].map((nodeId) => [ask(cluster, leave(nodeId)), membersOf(cluster)]);

    expect(seen).toEqual([
      [{ ok: true }, 'a b c d'],
      [{ ok: true }, 'a b c'],
    ]);
  });

  it('voters and standbys leave at the same time, and no vote passes to a standby that leaves', () => {
    const cluster = fleetOf('d', 'e', 'f', 'g');
    const { commitIndex } = cluster.runtime(cluster.leader() ?? '').status();

    const outcomes = leaveTogether(cluster, ['d', 'e', 'f', 'g']);

    expect([outcomes, membersOf(cluster)]).toEqual([outcomes.map(() => ({ ok: true })), 'a b c']);
    // One entry for the time, two for each voter, and one for each standby.
    expect(cluster.runtime(cluster.leader() ?? '').status().commitIndex - commitIndex).toBe(7);
  });

  it('the third voter stays, and the leader says so', () => {
    const cluster = recorded(three);
    admit(cluster, 'd');
    cluster.kill('c');
    cluster.time.advance(70_000);
    const lines: string[] = [];
    cluster.logged = (_, text) => lines.push(text);

    const outcome = ask(cluster, leave('d'));

    expect(outcome).toMatchObject({
      failure: { code: 'NOT_READY', text: expect.stringContaining('d stays a member') },
    });
    expect([membersOf(cluster), lines]).toEqual(['(c) a b d', [expect.stringContaining('d stays a member')]]);
  });

  it.each(['f', 'g'])('the vote does not pass to standby %s if its disk hangs', (hung) => {
    const cluster = fleetOf('d', 'e', 'f', 'g');
    cluster.diskMs.set(hung, 3_600_000);
    ask(cluster, policy({ deadAfterMs: 70_000 }));
    cluster.time.advance(100);

    const outcomes = [...leaveTogether(cluster, ['d']), ...leaveTogether(cluster, ['e'])];

    expect(outcomes).toEqual([{ ok: true }, { ok: true }]);
    expect(membersOf(cluster)).toBe(`(${hung}) a b c ${hung === 'f' ? 'g' : 'f'}`);
  });
});

describe('a node that a peer has refused before it was admitted again', () => {
  /** The first admission of d is lost with its leader. One of the peers that say so never reaches d again. */
  function admittedAgain(): SimulatedCluster {
    const cluster = clusterWith(three, ['d']);
    const first = cluster.untilReady();
    const others = cluster.followers().filter((id) => id !== 'd');
    cluster.runtime(first).administer(standby('d'), () => {});
    cluster.time.until(() => cluster.runtime(first).status().members.length === 4, 500, 'the leader admits d');
    for (const id of others) cluster.cut(first, id);
    cluster.time.until(() => cluster.runtime('d').status().members.length === 4, 500, 'd has its admission');
    cluster.kill(first);
    const leader = cluster.untilReady(others);
    cluster.time.advance(100);
    for (const id of others) if (id !== leader) cluster.cut('d', id);
    expect(ask(cluster, standby('d'))).toEqual({ ok: true });
    cluster.time.until(() => cluster.runtime('d').isReady, 500, 'd is ready');
    return cluster;
  }

  it('is no member any more when it reports that it has left', () => {
    const cluster = admittedAgain();
    const seen: string[] = [];
    const node = { nodeId: 'd', gateway: cluster.runtime('d'), clock: cluster.clock('d') };

    leaveCluster({ ...node, outage: () => undefined, logger: silentLogger }, 5_000, () =>
      seen.push(membersOf(cluster)),
    );
    cluster.time.advance(500);

    expect(seen).toEqual(['a b c']);
  });

  it('does not take that refusal for its removal later, when it cannot reach the leader', () => {
    const cluster = admittedAgain();
    cluster.time.advance(5_000);
    cluster.isolate('d');

    expect([ask(cluster, leave('d'), 'd').ok, membersOf(cluster)]).toEqual([false, '(d) a b c']);
  });
});

describe('a follower answers an administrator when its own status shows the change', () => {
  /** The follower gets the messages of Raft later than the leader's answer. */
  function lagging() {
    const cluster = clusterWith(three, ['d']);
    const [follower = ''] = cluster.followers();
    cluster.linkMs = (_, to, packet) => (to === follower && packet?.kind === 'raft' ? 200 : 1);
    return { cluster, follower };
  }

  it('of the policy', () => {
    const { cluster, follower } = lagging();

    ask(cluster, policy({ replacesDead: true }), follower);

    expect(cluster.runtime(follower).status().memberPolicy?.replaceDead).toBe(true);
  });

  it('of the members', () => {
    const { cluster, follower } = lagging();

    ask(cluster, standby('d'), follower);

    expect(cluster.runtime(follower).status().members).toHaveLength(4);
  });
});
