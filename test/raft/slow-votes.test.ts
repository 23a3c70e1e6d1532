import { describe, expect, test } from 'vitest';
import type { Persist } from '../../raft/index.ts';
import { CoreCluster } from './core-cluster.ts';
import { votersOf } from './entries.ts';
import { heartbeat, preVote, preVoteReply, vote, voteReply } from './messages.ts';
import { electionTimeout, heartbeatInterval, Node } from './node.ts';

const stepMs = 25;

/** A write takes one sync, and two if it changes the term or vote. One that takes an election timeout is a stall. */
class SlowDisk {
  readonly #node: Node;
  readonly #syncMs: number;
  #busyMs = 0;
  #batch: readonly Persist[] = [];

  constructor(node: Node, syncMs: number) {
    this.#node = node;
    this.#syncMs = syncMs;
    node.syncsAtOnce = false;
  }

  pass(): void {
    if (this.#batch.length === 0) {
      this.#batch = [...this.#node.writes];
      return;
    }
    this.#busyMs += stepMs;
    const syncs = this.#batch.some(({ write }) => write.hardState !== undefined) ? 2 : 1;
    if (this.#busyMs >= syncs * this.#syncMs) {
      this.#node.sync(this.#batch.length);
      this.#batch = [];
      this.#busyMs = 0;
    }
    this.#node.step({ kind: 'disk-stalled', stalled: this.#busyMs > electionTimeout });
  }
}

/** The time until a leader has committed an entry, in election timeouts; infinite if there is none after 60. */
function timeToElect(syncs: readonly number[], seed: number): number {
  const ids = syncs.map((_, at) => `n${at}`);
  const nodes = ids.map((id) => new Node(id, { configuration: votersOf(...ids), seed }));
  const cluster = new CoreCluster(nodes);
  const disks = nodes.map((node, at) => new SlowDisk(node, syncs[at] ?? 0));
  for (let now = 0; now < 60 * electionTimeout; now += stepMs) {
    for (const node of nodes) node.pass(stepMs);
    for (const disk of disks) disk.pass();
    cluster.settle();
    if (nodes.some(({ status }) => status.leads)) return now / electionTimeout;
  }
  return Number.POSITIVE_INFINITY;
}

describe('an election with slow disks', () => {
  test.each([
    { syncs: [500, 500, 500] },
    { syncs: [900, 900, 900] },
    { syncs: [500, 500, 500, 500, 500] },
    { syncs: [0, 500, 500] },
  ])('ends within 12 election timeouts, with syncs of $syncs ms', ({ syncs }) => {
    const times = Array.from({ length: 10 }, (_, seed) => timeToElect(syncs, seed));

    expect(Math.max(...times)).toBeLessThan(12);
  });

  test('a candidate stays while it writes its vote, and then gives the voters as long for theirs', () => {
    const node = new Node('a');
    node.syncsAtOnce = false;
    node.step({ kind: 'campaign' }).receive(preVoteReply({ term: 1 }));

    node.wait(2 * electionTimeout).sync();

    expect(node.wait(3 * electionTimeout - 50).status).toMatchObject({ role: 'candidate', term: 1 });
    expect(node.wait(electionTimeout + 50).status.role).toBe('pre-candidate');
  });

  test('a voter does not campaign before its vote has left, nor soon after', () => {
    const node = new Node('a');
    node.syncsAtOnce = false;
    node.receive(vote({ term: 1 }));

    node.wait(2 * electionTimeout).sync();

    expect(node.wait(3 * electionTimeout - 50).status.role).toBe('follower');
    expect(node.wait(electionTimeout + 50).status.role).toBe('pre-candidate');
  });

  test('a disk that hung for a minute delays the next campaign by two election timeouts at most', () => {
    const node = new Node('a');
    node.syncsAtOnce = false;
    node.receive(vote({ term: 1 }));

    node.wait(60 * electionTimeout).sync();

    expect(node.wait(4 * electionTimeout).status.role).toBe('pre-candidate');
  });

  test('a slow vote does not delay the replacement of the leader that it elected', () => {
    const node = new Node('a');
    node.syncsAtOnce = false;
    node.receive(vote({ term: 1 })).wait(electionTimeout);

    node.receive(heartbeat({ term: 1 })).sync();

    expect(node.wait(2 * electionTimeout).status.role).toBe('pre-candidate');
  });
});

describe('a vote that arrives after the timeout of its candidate', () => {
  /** `a` was a candidate of term 1, and has asked for pre-votes twice since. */
  function timedOut(): Node {
    const node = new Node('a').step({ kind: 'campaign' }).receive(preVoteReply({ term: 1 }));
    return node.wait(4 * electionTimeout);
  }

  test('elects it', () => {
    const node = timedOut();
    const before = node.status.role;

    node.receive(voteReply({ term: 1 }));

    expect(before).toBe('pre-candidate');
    expect(node.status).toMatchObject({ role: 'leader', term: 1 });
  });

  test('adds to the timely ones', () => {
    const node = new Node('a', { configuration: votersOf('a', 'b', 'c', 'd', 'e') }).step({ kind: 'campaign' });
    node.receive(preVoteReply({ term: 1 }), preVoteReply({ term: 1, from: 'c' }), voteReply({ term: 1 }));
    node.wait(2 * electionTimeout);

    const roles = ['b', 'c'].map((from) => node.receive(voteReply({ term: 1, from })).status.role);

    expect(roles).toEqual(['pre-candidate', 'leader']);
  });

  test('does not count if it is a refusal', () => {
    expect(timedOut().receive(voteReply({ term: 1, granted: false })).status.role).toBe('pre-candidate');
  });

  test.each<[string, (node: Node) => void]>([
    ['has won that term already', (node) => node.receive(voteReply({ term: 1, from: 'c' }))],
    ['has heard of a leader', (node) => node.receive(heartbeat({ term: 1, from: 'c' }))],
    ['has restarted', (node) => node.restart().pass(0)],
  ])('does not count once it %s', (_what, happen) => {
    const node = timedOut();
    happen(node);

    node.wait(6 * electionTimeout).receive(voteReply({ term: 1 }));

    expect(node.status).toMatchObject({ role: 'pre-candidate', term: 1 });
  });
});

describe('a voter with a slow disk', () => {
  function voting(): Node {
    const node = new Node('a');
    node.syncsAtOnce = false;
    return node.receive(vote({ term: 1 })).wait(3 * electionTimeout);
  }

  const grants = (node: Node, from: string): boolean | undefined =>
    node
      .receive(preVote({ term: 2, from }))
      .sync()
      .sent('pre-vote-reply')[0]?.granted;

  test('refuses pre-votes while it writes its vote', () => {
    expect(grants(voting(), 'c')).toBe(false);
  });

  test('refuses those of other members for an election timeout after that', () => {
    const node = voting().sync();

    node.wait(electionTimeout - 50);
    const early = [grants(node, 'c'), grants(node, 'b')];
    node.wait(50);

    expect([...early, grants(node, 'c')]).toEqual([false, true, true]);
  });

  test('campaigns right after a stall, if the process of its leader has ended meanwhile', () => {
    const node = new Node('a').receive(heartbeat({ term: 1 })).step({ kind: 'disk-stalled', stalled: true });
    node.step({ kind: 'unreachable', peer: 'b', refused: true }).wait(heartbeatInterval);

    node.step({ kind: 'disk-stalled', stalled: false }).wait(2 * heartbeatInterval);

    expect(node.status.role).toBe('pre-candidate');
  });

  test('answers the heartbeats of a new leader before its term is durable', () => {
    const node = voting().receive(heartbeat({ term: 1 }));

    expect(node.outbox).toMatchObject([{ kind: 'heartbeat-reply', term: 1 }]);
  });
});
