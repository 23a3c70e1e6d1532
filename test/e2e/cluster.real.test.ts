import { describe, expect, it } from 'vitest';
import { Cli, run } from '../support/cli.ts';
import { ProcessCluster } from '../support/process-cluster.ts';
import { monotonicNow, pollMsMax, until } from '../support/waiting.ts';
import { needsPosix } from '../systems.ts';

const three = ['a', 'b', 'c'] as const;

describe('three nodes', () => {
  it('keep every acknowledged grant and release when all are killed, and free the locks of a dead client', async () => {
    needsPosix('holdfast lock');
    await using serving = await ProcessCluster.start(three);
    await using client = await serving.connect();
    const kept = await Promise.all(['one', 'two', 'three'].map((name) => client.acquireLock(name)));
    const released = await client.acquireLock('four');
    await released.release();
    const args = ['lock', 'orphan', '--ttl', '2s', '--endpoints', serving.endpoints.join(','), '--', 'sleep', '600'];
    await using holder = new Cli(args);
    const orphan = await until('the holder', async () => (await client.inspect('orphan')).holders[0]?.token);
    const tokenHighest = Math.max(released.fencingToken, orphan, ...kept.map(({ fencingToken }) => fencingToken));

    await Promise.all([holder, ...three.map((id) => serving.node(id))].map((process) => process.kill()));
    for (const id of three) serving.start(id);

    const freed = await client.acquireLock('orphan', { timeout: 30_000 });
    const next = await client.acquireLock('four', { timeout: 10_000 });
    expect(Math.min(freed.fencingToken, next.fencingToken)).toBeGreaterThan(tokenHighest);
    await using other = await serving.connect();
    const { locks } = await other.list();
    expect(locks.map(({ name, holders }) => [name, holders[0]?.token])).toEqual(
      [...kept, freed, next].map(({ name, fencingToken }) => [name, fencingToken]).toSorted(),
    );
    expect(kept.every(({ isHeld }) => isHeld)).toBe(true);

    // They grant on within seconds of the loss of their leader.
    const leader = await serving.leader();
    const killedAt = monotonicNow();
    serving.node(leader).signal('SIGKILL');
    const handle = await client.acquireLock('next', { timeout: pollMsMax });
    expect(handle.isHeld).toBe(true);
    expect(monotonicNow() - killedAt).toBeLessThan(5_000);

    // Without a majority the last one still shows what is held, and the status says what to do.
    const [last = '', another = ''] = three.filter((id) => id !== leader);
    await serving.node(another).kill();
    await until('the last node has no leader', async () => {
      const status = await serving.status(last);
      return status !== undefined && status.leader === undefined;
    });
    const environment = { HOLDFAST_ENDPOINTS: serving.endpoints.join(',') };
    const [status, left] = await Promise.all([run(['status'], environment), run(['locks', '--local'], environment)]);
    expect(status).toMatchObject({
      code: 69,
      stderr: expect.stringContaining('1 of 3 voters run, and 2 are needed'),
    });
    expect(status.out).toMatch(new RegExp(`^${another} .*unreachable`, 'm'));
    // A follower may not have heard that the last grant is committed.
    expect(left).toMatchObject({ code: 0, out: expect.stringContaining('orphan') });
  });

  it('transfer leadership when the leader is asked to stop, without waiting for an election', async () => {
    needsPosix('SIGTERM');
    const electionTimeout = 4_000;
    await using serving = await ProcessCluster.start(three, { flags: ['--election-timeout', `${electionTimeout}ms`] });
    await using client = await serving.connect();
    const held = await client.acquireLock('kept');
    const leader = await serving.leader();

    const stoppedAt = monotonicNow();
    const end = serving.node(leader).kill('SIGTERM');
    const handle = await client.acquireLock('next', { timeout: pollMsMax });

    expect(monotonicNow() - stoppedAt).toBeLessThan(electionTimeout);
    expect(await end).toBe(0);
    expect([held.isHeld, handle.isHeld]).toEqual([true, true]);
  });
});
