import { describe, expect, it } from 'vitest';
import { readyCluster, three } from '../node/client.ts';
import { clientAt } from './many-clients.ts';

const route = { pingIntervalMs: 100 };

describe('a client that no node serves', () => {
  it('reports that a node knows no leader while its answer to a ping is late, until the link is given up', () => {
    const { cluster, leader, followers } = readyCluster();
    const [last, other] = followers;
    for (const id of [leader, other]) cluster.kill(id);
    cluster.time.until(() => cluster.runtime(last).status().leader === undefined, 5_000, 'the node knows no leader');
    const { gateway } = clientAt(cluster, 'client', route);
    const reason = () => gateway.outage?.endpoints?.find(({ endpoint }) => endpoint === `${last}:7400`)?.text;
    cluster.time.until(() => reason() === 'it knows no leader', 500, 'the node says so');

    cluster.pause(last);
    cluster.time.until(() => reason() !== 'it knows no leader', 5_000, 'the reason changes');

    expect([reason(), gateway.outage?.kind]).toEqual(['silent for at least 300 ms', 'unreachable']);
  });

  it('reports that its spare node knew no leader, while it dials that node again', () => {
    const { cluster } = readyCluster();
    const { gateway, dials, node, spare } = clientAt(cluster, 'client', route);
    cluster.time.advance(4_000);
    const [home, second] = [node(), spare()];
    const isSpareOpen = (at: number) => dials.filter(({ endpoint }) => endpoint === `${second}:7400`)[at]?.isOpen;
    for (const id of three) cluster.cut(second, id);
    cluster.time.until(() => !cluster.runtime(second).isReady, 5_000, 'the spare node knows no leader');
    cluster.time.advance(10);

    for (const id of three) if (id !== second) cluster.pause(id);
    cluster.time.until(() => !isSpareOpen(0), 20_000, 'the spare link is closed');
    cluster.pause(second);
    cluster.time.until(() => isSpareOpen(1) === true && gateway.server === undefined, 5_000, 'it is dialled again');

    expect(gateway.outage).toMatchObject({ kind: 'leaderless', code: 'NOT_READY' });
    expect(gateway.outage?.text).toContain(`${home}:7400: `);
    expect(gateway.outage?.text).toContain(`${second}:7400: it knows no leader`);
  });
});
