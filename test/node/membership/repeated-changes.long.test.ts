import { describe, expect, it } from 'vitest';
import type { AdminOutcome, AdminRequest, MemberRequest } from '../../../src/gateway/index.ts';
import type { SimulatedCluster } from '../../../src/testing/index.ts';
import { nonceOf } from '../../table/table-harness.ts';
import { three } from '../client.ts';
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

const ok = { ok: true };
const stopped = { ok: false, failure: { code: 'NOT_READY', kind: 'partly-done' } };

/** Three voters, the standbys `d` and `e`, and the blank node `f`. */
function clusterWithStandbys(): SimulatedCluster {
  const cluster = clusterWith(three, ['d', 'e', 'f']);
  cluster.linkMs = () => 1;
  expect(ask(cluster, standby('d', 'e'))).toEqual(ok);
  // The standbys catch up.
  cluster.time.advance(1_000);
  return cluster;
}

let calls = 0;

/** The request with the identity of a new call. */
const identified = <R extends AdminRequest>(cluster: SimulatedCluster, request: R): R => ({
  ...request,
  call: { id: nonceOf(++calls), since: cluster.runtime(cluster.leader() ?? '').lastChangeIndex ?? 0 },
});

/** Asks as a provider does: again while the leader changes. */
function insist(cluster: SimulatedCluster, request: AdminRequest): AdminOutcome {
  for (let tries = 1; ; tries += 1) {
    const outcome = ask(cluster, request);
    if (outcome.ok || outcome.failure.code !== 'CONNECTION' || tries === 50) return outcome;
    cluster.time.advance(100);
  }
}

/** Kills the leader this long after it got the request, and starts it again under the next one. */
function interrupt(cluster: SimulatedCluster, request: AdminRequest, afterMs: number): void {
  const former = cluster.leader() ?? '';
  cluster.runtime(former).administer(request, () => undefined);
  cluster.time.advance(afterMs);
  cluster.kill(former);
  cluster.time.until(() => cluster.leader() !== undefined, 20_000, 'another leader');
  cluster.start(former);
}

/** A new node with an empty disk asks to join under this name. */
function rejoin(cluster: SimulatedCluster, nodeId: string): void {
  cluster.kill(nodeId);
  cluster.disks.delete(nodeId);
  cluster.join(nodeId);
  cluster.time.advance(1_000);
}

const deadAfterOf = (cluster: SimulatedCluster): number | undefined => {
  let found: number | undefined;
  const query = { kind: 'backup', backup: nonceOf(++calls), from: 0, consistency: 'linearizable' } as const;
  cluster.runtime(cluster.leader() ?? '').query(query, (outcome) => {
    found = Number(/deadAfterMs\D+(\d+)/.exec(JSON.stringify(outcome))?.[1]);
  });
  cluster.time.until(() => found !== undefined, 5_000, 'a backup');
  return found;
};

interface Change {
  readonly request: MemberRequest;
  readonly isMade: (cluster: SimulatedCluster) => boolean;
  /** Takes it back, as another administrator would. */
  readonly undo: (cluster: SimulatedCluster) => AdminOutcome;
}

const changes: Readonly<Record<string, Change>> = {
  'a removal': {
    request: force('d'),
    isMade: (cluster) => !membersOf(cluster).includes('d'),
    undo: (cluster) => {
      rejoin(cluster, 'd');
      return insist(cluster, standby('d'));
    },
  },
  'an addition': {
    request: observe('f'),
    isMade: (cluster) => membersOf(cluster).includes('f'),
    undo: (cluster) => {
      const outcome = insist(cluster, force('f'));
      rejoin(cluster, 'f');
      return outcome;
    },
  },
  'a new number of voters': {
    request: resize(5),
    isMade: (cluster) => !membersOf(cluster).includes('('),
    undo: (cluster) => {
      const outcome = insist(cluster, force('e'));
      rejoin(cluster, 'e');
      return outcome.ok ? insist(cluster, standby('e')) : outcome;
    },
  },
  'a policy': {
    request: policy({ deadAfterMs: 100_000 }),
    isMade: (cluster) => deadAfterOf(cluster) === 100_000,
    undo: (cluster) => insist(cluster, policy({ deadAfterMs: 200_000 })),
  },
};

describe.each(Object.entries(changes))('%s', (_, { request, isMade, undo }) => {
  it('succeeds through the death of the leader at any moment, and no later copy acts again', () => {
    const seen = new Set<boolean>();
    for (let afterMs = 0; afterMs <= 24; afterMs += 2) {
      const cluster = clusterWithStandbys();
      const call = identified(cluster, request);
      interrupt(cluster, call, afterMs);
      cluster.time.advance(2_000);
      const wasMade = isMade(cluster);
      seen.add(wasMade);
      if (!wasMade) expect([insist(cluster, call), isMade(cluster)]).toEqual([ok, true]);
      expect(undo(cluster)).toEqual(ok);

      expect([afterMs, insist(cluster, call), isMade(cluster)]).toEqual([afterMs, ok, false]);
    }

    expect([...seen].sort()).toEqual([false, true]);
  });
});

it('a standby that has lost its disk is added again', () => {
  const cluster = clusterWithStandbys();
  rejoin(cluster, 'd');
  cluster.time.advance(4_000);

  expect(ask(cluster, identified(cluster, standby('d')))).toEqual(ok);

  cluster.time.until(() => cluster.runtime('d').status().role === 'learner', 5_000, 'the new node is a member');
});

describe('the addition of a standby that seemed to have lost its disk, and comes back', () => {
  /** The standby `d` is back before the start of the change is recorded. Each record takes 600 ms. */
  function comeBack() {
    const cluster = clusterWithStandbys();
    const [leader, disk] = [cluster.leader() ?? '', cluster.disks.get('d')];
    if (disk === undefined) throw new Error('no disk');
    rejoin(cluster, 'd');
    cluster.kill('d');
    cluster.disks.set('d', disk);
    cluster.start('d');
    cluster.pause('d');
    cluster.linkMs = (from, to) => (from === 'd' || to === 'd' ? 1 : 300);
    cluster.time.advance(4_000);
    const call = identified(cluster, standby('d'));
    const outcomes: AdminOutcome[] = [];
    cluster.runtime(leader).administer(call, (outcome) => outcomes.push(outcome));
    cluster.time.advance(10);
    cluster.resume('d');
    const isHeard = (): boolean =>
      cluster
        .runtime(leader)
        .status()
        .members.some(({ id, silentMs = 1_000 }) => id === 'd' && silentMs < 100);
    cluster.time.until(isHeard, 500, 'an answer of the standby');
    const untilAnswered = (): unknown => cluster.time.until(() => outcomes.length > 0, 10_000, 'an answer');
    return { cluster, leader, call, outcomes, untilAnswered };
  }

  it('is answered only once it is recorded, so a late copy adds no successor under the next leader', () => {
    const { cluster, leader, call, outcomes, untilAnswered } = comeBack();
    untilAnswered();
    cluster.isolate(leader);
    cluster.kill(leader);
    cluster.linkMs = () => 1;
    cluster.time.until(() => cluster.leader() !== undefined, 20_000, 'another leader');
    rejoin(cluster, 'd');
    cluster.time.advance(4_000);

    expect([outcomes, insist(cluster, call)]).toEqual([[ok], ok]);
    cluster.time.advance(3_000);

    expect(cluster.runtime('d').status().role).toBe('blank');
  });

  it('does not succeed at a leader that steps down before it is recorded', () => {
    const { cluster, leader, outcomes, untilAnswered } = comeBack();
    const { commitIndex } = cluster.runtime(leader).status();
    cluster.time.until(() => cluster.runtime(leader).status().commitIndex > commitIndex, 1_000, 'the first record');

    for (const other of three.filter((id) => id !== leader)) cluster.cut(leader, other);
    untilAnswered();

    expect(outcomes).toMatchObject([{ ok: false, failure: { code: 'CONNECTION' } }]);
  });

  it('does not remove it if it is silent again while the end is being recorded', () => {
    const { cluster, outcomes, untilAnswered } = comeBack();

    cluster.pause('d');
    untilAnswered();
    cluster.time.advance(3_000);

    expect([outcomes, membersOf(cluster)]).toEqual([[ok], '(d) (e) a b c']);
  });
});

describe('a change', () => {
  it('is not proposed again and again while the leader hands over', () => {
    const cluster = clusterWithStandbys();
    const leader = cluster.runtime(cluster.leader() ?? '');
    const to = three.find((id) => id !== cluster.leader()) ?? '';
    const call = identified(cluster, policy({ deadAfterMs: 100_000 }));
    // The target agrees, and then stops. So the leader refuses all entries until it gives the transfer up.
    leader.administer({ kind: 'transfer', term: leader.status().term, to }, () => undefined);
    cluster.time.advance(1.5);
    cluster.pause(to);
    cluster.time.advance(10);

    expect([insist(cluster, call), deadAfterOf(cluster)]).toEqual([ok, 100_000]);
  });

  it('that had nothing to do is not made by a late copy', () => {
    const cluster = clusterWithStandbys();
    const call = identified(cluster, resize(3));
    expect([ask(cluster, call), ask(cluster, resize(5))]).toEqual([ok, ok]);

    expect([ask(cluster, call), membersOf(cluster)]).toEqual([ok, 'a b c d e']);
  });

  it('whose last step outlives its leader is recorded before an automatic change takes it back', () => {
    let undone = 0;
    for (let afterMs = 0; afterMs <= 24; afterMs += 1) {
      const cluster = clusterWithStandbys();
      const call = identified(cluster, add('d', 'e'));
      const left: AdminOutcome[] = [];
      // The node asks each new leader as soon as there is one.
      const leave = (): void =>
        cluster
          .runtime(cluster.leader() ?? '')
          .administer({ kind: 'leave', nodeId: 'd' }, (outcome) => left.push(outcome));
      expect(ask(cluster, standby('f'))).toEqual(ok);
      const { arrivals } = cluster;
      cluster.arrivals = (from, to, packet) => {
        const isCampaign = packet?.kind === 'raft' && packet.message.kind === 'pre-vote';
        return isCampaign && from === 'd' ? [] : arrivals(from, to, packet);
      };
      interrupt(cluster, call, afterMs);
      if (membersOf(cluster).includes('(d)')) continue;
      leave();
      cluster.time.advance(6_000);
      if (left[0]?.ok !== true) continue;
      undone += 1;
      rejoin(cluster, 'd');

      expect([afterMs, insist(cluster, call), membersOf(cluster).includes('d')]).toEqual([afterMs, ok, false]);
    }

    expect(undone).toBeGreaterThan(5);
  });

  it('goes on after unrelated changes, and is stopped by one of the same member', () => {
    const outcomes = [resize(5), observe('f')].map((other) => {
      const cluster = clusterWithStandbys();
      const call = identified(cluster, add('f'));
      cluster.pause('f');
      interrupt(cluster, call, 500);
      cluster.resume('f');
      cluster.time.advance(3_000);
      expect([membersOf(cluster).includes('(f)'), insist(cluster, other)]).toEqual([true, ok]);
      return [insist(cluster, call), membersOf(cluster)];
    });

    expect(outcomes).toMatchObject([
      [ok, 'a b c d e f'],
      [stopped, '(d) (e) (f) a b c'],
    ]);
  });

  it('whose copy arrives late does not end the addition of a successor', () => {
    const cluster = clusterWithStandbys();
    const call = identified(cluster, force('d'));
    expect(ask(cluster, call)).toEqual(ok);
    rejoin(cluster, 'd');
    const added: AdminOutcome[] = [];
    cluster.runtime(cluster.leader() ?? '').administer(standby('d'), (outcome) => added.push(outcome));

    expect(ask(cluster, call)).toEqual(ok);
    cluster.time.advance(3_000);

    expect([added, membersOf(cluster)]).toEqual([[ok], '(d) (e) a b c']);
  });

  it('succeeds for two callers that ask for the same at once, and for neither again', () => {
    const cluster = clusterWithStandbys();
    const both = [identified(cluster, force('d')), identified(cluster, force('d'))];
    const outcomes: AdminOutcome[] = [];
    for (const call of both)
      cluster.runtime(cluster.leader() ?? '').administer(call, (outcome) => outcomes.push(outcome));
    cluster.time.advance(1_000);
    expect([outcomes, changes['a removal']?.undo(cluster)]).toEqual([[ok, ok], ok]);

    expect([both.map((call) => ask(cluster, call)), membersOf(cluster)]).toEqual([[ok, ok], '(d) (e) a b c']);
  });

  it('is refused when the cluster may have forgotten it, and a new one is not', () => {
    const cluster = clusterWithStandbys();
    const call = identified(cluster, policy({ deadAfterMs: 100_000 }));
    expect(ask(cluster, call)).toEqual(ok);

    const later = Array.from({ length: 300 }, (_, at) =>
      ask(cluster, identified(cluster, policy({ deadAfterMs: 200_000 + at }))),
    );

    expect(later.every((outcome) => outcome.ok)).toBe(true);
    expect([ask(cluster, call), deadAfterOf(cluster)]).toMatchObject([{ failure: { kind: 'outdated' } }, 200_299]);
  });

  it('says through a follower that it has made a step, if it fails after one', () => {
    const cluster = clusterWithStandbys();
    const outcomes: AdminOutcome[] = [];
    cluster.pause('f');
    cluster.runtime('d').administer(add('f'), (outcome) => outcomes.push(outcome));
    cluster.time.advance(5_000);

    expect(ask(cluster, remove('f'))).toEqual(ok);

    expect(outcomes).toMatchObject([stopped]);
  });
});

describe('a transfer of leadership', () => {
  const termOf = (cluster: SimulatedCluster): number => cluster.runtime(cluster.leader() ?? '').status().term;

  /** Sends the request of this call for the present term, and waits for the election. */
  function transfer(cluster: SimulatedCluster, call: AdminRequest & { kind: 'transfer' }): AdminOutcome {
    const outcome = insist(cluster, { ...call, term: termOf(cluster) });
    cluster.time.advance(3_000);
    return outcome;
  }

  it('does not take back a later one', () => {
    const cluster = clusterWithStandbys();
    const [first, second] = three.filter((id) => id !== cluster.leader());
    const [early, late] = [first, second].map((to) => identified(cluster, { kind: 'transfer', term: 1, to } as const));
    if (early === undefined || late === undefined) throw new Error('no calls');
    expect([transfer(cluster, early), cluster.leader(), transfer(cluster, late)]).toEqual([ok, first, ok]);

    expect([transfer(cluster, early), cluster.leader()]).toMatchObject([stopped, second]);
  });

  it('is not made again after leadership has moved on by itself', () => {
    const cluster = clusterWithStandbys();
    const to = three.find((id) => id !== cluster.leader()) ?? '';
    const call = identified(cluster, { kind: 'transfer', term: 1, to } as const);
    expect([transfer(cluster, call), cluster.leader()]).toEqual([ok, to]);
    interrupt(cluster, policy({}), 0);
    cluster.time.advance(3_000);
    const next = cluster.leader();

    expect([transfer(cluster, call), cluster.leader()]).toMatchObject([stopped, next]);
  });

  it('goes on after an election that nobody has asked for', () => {
    const cluster = clusterWithStandbys();
    expect(ask(cluster, resize(5))).toEqual(ok);
    const to = three.find((id) => id !== cluster.leader()) ?? '';
    const call = identified(cluster, { kind: 'transfer', term: termOf(cluster), to } as const);
    cluster.pause(to);
    interrupt(cluster, call, 20);
    cluster.resume(to);
    cluster.time.advance(3_000);

    expect([transfer(cluster, call), cluster.leader()]).toEqual([ok, to]);
  });
});
