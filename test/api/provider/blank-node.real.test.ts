import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { HoldfastClient } from '../../../src/index.ts';
import { InProcessCluster } from '../../support/in-process-cluster.ts';
import { pollMsMax } from '../../support/waiting.ts';

let cluster: InProcessCluster;

beforeEach(async () => {
  cluster = await InProcessCluster.prepare();
});

afterEach(() => cluster.stop());

const asking = (requireLeader: boolean, readyTimeout = pollMsMax): Promise<HoldfastClient> =>
  cluster.connect({ endpoints: [cluster.addressOf('a')], requireLeader, readyTimeout });

describe('a blank node', () => {
  it('reports its status to a client that requires no leader, and refuses other clients', async () => {
    const opening = cluster.open('a');
    const statusClient = await asking(false);

    const status = await statusClient.status();
    const refused = asking(true, 500);

    expect(status).toMatchObject({ nodeId: 'a', role: 'blank', leader: undefined, members: [] });
    await expect(refused).rejects.toMatchObject({ code: 'NOT_READY', message: expect.stringContaining('no cluster') });
    await Promise.all([opening, cluster.open('b'), cluster.open('c')]);
  });

  it('still reports its status to that client after it joins a cluster, and then grants locks', async () => {
    const opening = cluster.open('a');
    const statusClient = await asking(false);
    const before = await statusClient.status();

    await Promise.all([opening, cluster.open('b'), cluster.open('c')]);
    const handle = await statusClient.acquireLock('x', { timeout: pollMsMax });
    const after = await statusClient.status();

    expect([before.clusterId, after.clusterId]).toEqual([undefined, expect.any(String)]);
    expect(handle.isHeld).toBe(true);
    await handle.release();
  });
});
