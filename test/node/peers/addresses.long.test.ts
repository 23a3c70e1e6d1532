import { describe, expect, it } from 'vitest';
import type { Configuration } from '../../../raft/index.ts';
import type { NodeStatus } from '../../../src/gateway/index.ts';
import { decodeStatus } from '../../../src/gateway/index.ts';
import { SimulatedCluster } from '../../../src/testing/index.ts';
import { grantedTo, openOn, readyCluster, three } from '../client.ts';

/** Restarts the node at another address. It gets the old `members`, and the other nodes are not told. */
function move(cluster: SimulatedCluster, nodeId: string, address: string): void {
  cluster.kill(nodeId);
  cluster.addresses.set(nodeId, address);
  cluster.start(nodeId);
}

const addressesIn = ({ members }: NodeStatus): Readonly<Record<string, string>> =>
  Object.fromEntries(members.map(({ id, address }) => [id, address]));

const shownBy = (cluster: SimulatedCluster, nodeId: string): Readonly<Record<string, string>> =>
  addressesIn(cluster.runtime(nodeId).status());

function untilAllShow(cluster: SimulatedCluster, among: readonly string[] = three): void {
  const right = JSON.stringify(Object.fromEntries(cluster.addresses));
  const isRight = (id: string): boolean => JSON.stringify(shownBy(cluster, id)) === right;
  cluster.time.until(() => among.every(isRight), 60_000, 'everybody shows the right addresses');
}

/** The number of configurations in the log on a node's disk. */
const configurationsOf = (cluster: SimulatedCluster, nodeId: string): number =>
  cluster.disks.get(nodeId)?.image.log?.entries.filter(({ kind }) => kind === 'configuration').length ?? 0;

describe('a node that comes back at another address', () => {
  it('is shown there by every node', () => {
    const { cluster, followers } = readyCluster();

    move(cluster, followers[0], 'elsewhere:1');

    untilAllShow(cluster);
    cluster.time.advance(1_000);
    expect(configurationsOf(cluster, followers[1])).toBe(1);
  });

  it('is shown there when the others notice late that its former process has ended', () => {
    const { cluster, followers } = readyCluster();
    cluster.linkMs = () => 200;

    // The second address is recorded after the first one is committed, long after all connections are restored.
    for (const [at, id] of followers.entries()) move(cluster, id, `elsewhere:${at}`);

    untilAllShow(cluster);
  });

  it('is shown there in a single-node cluster', () => {
    const cluster = new SimulatedCluster(['solo']);
    cluster.startAll();
    cluster.untilReady();

    move(cluster, 'solo', 'elsewhere:1');
    cluster.untilReady();

    untilAllShow(cluster, ['solo']);
    cluster.time.advance(5_000);
    expect(configurationsOf(cluster, 'solo')).toBe(1);
  });

  it('is known there to a node that was down meanwhile', () => {
    const { cluster, leader, followers } = readyCluster();
    const [moved, absent] = followers;
    cluster.kill(absent);
    move(cluster, moved, 'elsewhere:1');
    cluster.untilReady([leader, moved]);
    cluster.time.advance(5_000);

    cluster.start(absent);
    cluster.untilReady();
    cluster.kill(leader);

    cluster.untilReady(followers);
  });

  it('forms a quorum with another node that moved, when the third is down', () => {
    const { cluster, leader, followers } = readyCluster();
    const [first, second] = followers;
    for (const [at, id] of [first, second].entries()) {
      move(cluster, id, `elsewhere:${at}`);
      cluster.untilReady();
    }

    cluster.kill(leader);
    cluster.untilReady(followers);

    const client = openOn(cluster, first, 1);
    expect(grantedTo(cluster, client, 'x')).toBeGreaterThan(0);
  });

  it('may move twice, and back', () => {
    const { cluster, followers } = readyCluster();
    const [node] = followers;
    const home = cluster.addresses.get(node) ?? '';

    for (const address of ['elsewhere:1', 'elsewhere:2', home]) {
      move(cluster, node, address);
      untilAllShow(cluster);
    }

    expect(shownBy(cluster, node)[node]).toBe(home);
  });

  it('may swap addresses with another node', () => {
    const { cluster, followers } = readyCluster();
    const [one, other] = followers;
    const [first = '', second = ''] = followers.map((id) => cluster.addresses.get(id));
    cluster.kill(one);
    cluster.kill(other);

    cluster.addresses.set(one, second).set(other, first);
    for (const id of followers) cluster.start(id);

    cluster.untilReady();
    untilAllShow(cluster);
  });

  it('does not fill the log when it alternates between addresses', () => {
    const { cluster, followers } = readyCluster();
    const [node, witness] = followers;

    for (let round = 0; round < 16; round += 1) {
      move(cluster, node, `elsewhere:${round % 2}`);
      cluster.time.advance(1_500);
    }

    expect(configurationsOf(cluster, witness)).toBeLessThan(8);
    untilAllShow(cluster);
  });
});

describe('two nodes that cannot find each other', () => {
  it('are brought together by a follower that has met both', () => {
    const { cluster, followers } = readyCluster();
    const [witness] = followers;
    const movers = three.filter((id) => id !== witness);
    for (const id of three) cluster.kill(id);
    for (const id of movers) cluster.addresses.set(id, `${id}:1`);
    // Its clock is slow, so one of the other nodes becomes leader.
    cluster.clockRates.set(witness, 0.4);

    for (const id of three) cluster.start(id);
    const leader = cluster.untilReady();
    cluster.kill(witness);

    expect(movers).toContain(leader);
    cluster.untilReady(movers);
  });
});

describe('an initial member that forms the cluster later than the others', () => {
  it('finds the first configuration although another one has moved meanwhile', () => {
    const cluster = new SimulatedCluster(three);
    cluster.diskMs.set('c', 2_000);
    cluster.startAll();
    cluster.time.until(
      () => ['a', 'b'].every((id) => cluster.runtime(id).status().role !== 'blank'),
      10_000,
      'a and b form',
    );
    cluster.kill('c');
    cluster.diskMs.set('c', 1);
    cluster.untilReady(['a', 'b']);
    const leader = cluster.leader() ?? '';
    move(cluster, leader === 'a' ? 'b' : 'a', 'elsewhere:1');
    cluster.untilReady(['a', 'b']);
    cluster.time.advance(10_000);
    const before = configurationsOf(cluster, leader);

    cluster.start('c');
    cluster.untilReady();

    expect(before).toBe(0);
    expect(first(cluster, 'c')?.voters).toHaveLength(3);
    untilAllShow(cluster);
  });

  const first = (cluster: SimulatedCluster, nodeId: string): Configuration | undefined =>
    cluster.disks.get(nodeId)?.image.table?.head.configuration.configuration;
});

describe('the address of a node that was replaced', () => {
  it('stays that of the new incarnation when the former one comes back', () => {
    const { cluster, leader, followers } = readyCluster();
    const [node] = followers;
    const former = cluster.disks.get(node)?.image;
    const home = cluster.addresses.get(node) ?? '';
    cluster.kill(node);
    cluster.disks.get(node)?.wipe();
    cluster.addresses.set(node, 'elsewhere:1');
    cluster.start(node);
    cluster.time.advance(1_000);
    let isDone = false;
    cluster.runtime(leader).administer({ kind: 'replace', nodeId: node }, ({ ok }) => {
      isDone = ok;
    });
    cluster.time.until(() => isDone, 20_000, 'it is replaced');
    const latter = cluster.disks.get(node)?.image;
    expect([former, latter]).not.toContain(undefined);

    cluster.kill(node);
    if (former !== undefined) cluster.disks.get(node)?.restore(former);
    cluster.addresses.set(node, home);
    cluster.start(node);
    cluster.time.advance(5_000);

    expect(shownBy(cluster, leader)[node]).toBe('elsewhere:1');
    expect(cluster.runtime(leader).isReady).toBe(true);
  });
});

describe('a node with an empty disk that is given the initial addresses', () => {
  it('is admitted to a cluster whose other nodes have all moved', () => {
    const { cluster, leader, followers } = readyCluster();
    const [lost, other] = followers;
    cluster.kill(lost);
    for (const id of [other, leader]) {
      move(cluster, id, `${id}:1`);
      cluster.untilReady([other, leader]);
    }

    cluster.disks.get(lost)?.wipe();
    cluster.start(lost);
    cluster.time.advance(5_000);
    cluster.runtime(leader).administer({ kind: 'replace', nodeId: lost }, () => {});

    cluster.untilReady();
    untilAllShow(cluster);
  });
});

describe('a remote client', () => {
  it('finds a cluster all of whose nodes have moved, one after the other, and twice', () => {
    const { cluster } = readyCluster();
    const { gateway } = cluster.connect('client');
    const asks = (): Readonly<Record<string, string>> => {
      let shown: Readonly<Record<string, string>> | undefined;
      gateway.query({ kind: 'status' }, (outcome) => {
        if (outcome.ok) shown = addressesIn(decodeStatus(outcome.value));
      });
      cluster.time.until(() => shown !== undefined, 10_000, 'the client is answered');
      return shown ?? {};
    };

    for (const round of [1, 2]) {
      for (const id of three) {
        move(cluster, id, `${id}:${round}`);
        cluster.untilReady();
        untilAllShow(cluster);

        expect(asks()).toEqual(Object.fromEntries(cluster.addresses));
      }
    }
  });
});
