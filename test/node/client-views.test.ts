import { describe, expect, it } from 'vitest';
import { knownLevels } from '../../src/commands/index.ts';
import { type ClusterView, messagesOf, parseServerMessage } from '../../src/protocol/index.ts';
import type { SimulatedCluster } from '../../src/testing/index.ts';
import type { Value } from '../../src/transport/index.ts';
import { readyCluster } from './client.ts';

/** A client of the node that only records the views that it gets. */
function watch(cluster: SimulatedCluster, nodeId: string) {
  const views: ClusterView[] = [];
  const send = (body: Value): boolean => {
    for (const message of (messagesOf(body) ?? []).map(parseServerMessage)) {
      if (message.kind === 'cluster') views.push(message.view);
    }
    return true;
  };
  const hello = { clusterId: undefined, label: 'client', requireLeader: true, levels: knownLevels };
  const accepted = cluster.processes.get(nodeId)?.service.accept(hello, { send, close: () => {} });
  if (accepted === undefined || !('handlers' in accepted)) throw new Error('the client was refused');
  cluster.time.until(() => views.length === 1, 1, 'the first view');
  return { views, leave: () => accepted.handlers.closed({ text: 'left', refused: undefined }) };
}

const fillDisk = (cluster: SimulatedCluster, nodeId: string): void => {
  const disk = cluster.disks.get(nodeId);
  if (disk !== undefined) disk.bytesFree = 1;
};

describe('the view of a remote client', () => {
  it('names a new leader as soon as its node knows it', () => {
    const { cluster, leader, followers } = readyCluster();
    const { views } = watch(cluster, followers[0]);
    const known = () => cluster.runtime(followers[0]).status().leader;

    cluster.kill(leader);
    cluster.time.until(() => known() !== undefined && known() !== leader, 10_000, 'a new leader');
    cluster.time.advance(1);

    expect(views.at(-1)).toMatchObject({ leader: known(), isReady: true });
  });

  it('shows that an idle node has a full disk', () => {
    const { cluster, followers } = readyCluster();
    const { views } = watch(cluster, followers[0]);

    fillDisk(cluster, followers[0]);
    cluster.time.advance(500);

    expect(views.map(({ isDiskLow }) => isDiskLow)).toEqual([false, true]);
  });

  it('shows that its node has stopped', () => {
    const { cluster, followers } = readyCluster();
    const { views } = watch(cluster, followers[0]);

    cluster.runtime(followers[0]).stop({ deadlineMs: 1_000 }, () => {});
    cluster.time.advance(1);

    expect(views.at(-1)).toMatchObject({ role: 'stopped', isReady: false });
  });

  it('is kept current for a client that comes after the last one has left', () => {
    const { cluster, followers } = readyCluster();
    const first = watch(cluster, followers[0]);
    first.leave();
    const second = watch(cluster, followers[0]);

    fillDisk(cluster, followers[0]);
    cluster.time.advance(500);

    expect(first.views).toHaveLength(1);
    expect(second.views.at(-1)).toMatchObject({ isDiskLow: true });
  });
});
