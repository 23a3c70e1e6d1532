import { describe, expect, it } from 'vitest';
import { start } from '../../testing/start.ts';

describe.each(['the leader', 'a follower', 'a client'])('transferLeader at %s', (where) => {
  async function prepare() {
    const cluster = await start({ nodes: 3, time: 'virtual' });
    const former = cluster.leader ?? '';
    const [follower = '', other = ''] = cluster.nodeIds.filter((id) => id !== former);
    const provider = where === 'a client' ? cluster.client() : cluster.node(where === 'the leader' ? former : follower);
    return { cluster, provider, former, other };
  }

  it('resolves with the new leader, and a lock stays held', async () => {
    const { cluster, provider, other } = await prepare();
    const handle = await cluster.settle(provider.acquireLock('x'));

    expect(await cluster.settle(provider.transferLeader(other))).toBe(other);
    expect(await cluster.settle(provider.transferLeader(other))).toBe(other);
    const next = await cluster.settle(provider.transferLeader());

    expect(next).not.toBe(other);
    expect(cluster.leader).toBe(next);
    expect(await cluster.settle(handle.verify())).toBe(true);
  });

  it('rejects a wrong name, a stranger and a voter that is down, and the leader stays', async () => {
    const { cluster, provider, former, other } = await prepare();
    cluster.kill(other);
    await cluster.advance(2_000);

    await expect(cluster.settle(provider.transferLeader('a b'))).rejects.toThrow(TypeError);
    await expect(cluster.settle(provider.transferLeader('z'))).rejects.toThrow(RangeError);
    await expect(cluster.settle(provider.transferLeader(other))).rejects.toMatchObject({
      code: 'NOT_READY',
      outcome: 'not-applied',
      message: expect.stringContaining(`${other} does not answer`),
    });
    expect(cluster.leader).toBe(former);
  });
});
