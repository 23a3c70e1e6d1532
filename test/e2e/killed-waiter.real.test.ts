import { expect, it } from 'vitest';
import { Cli } from '../support/cli.ts';
import { ProcessCluster } from '../support/process-cluster.ts';
import { until } from '../support/waiting.ts';

it('a lock goes past a waiter that was killed, while its session still exists', async () => {
  await using cluster = await ProcessCluster.start(['a', 'b']);
  await using client = await cluster.connect();
  await client.raiseLevel();
  const held = await client.acquireLock('job');
  const first = async () => (await client.inspect('job')).queue[0];
  const flags = ['--endpoints', cluster.endpoints.join(), '--ttl', '60s'];
  await using waiter = new Cli(['lock', 'job', ...flags, '--', process.execPath, '--version']);
  const { session } = await until('the process waits', first);

  await waiter.kill();
  await until('its end is noticed', async () => (await first())?.disconnected);
  await held.release();
  await using next = await client.acquireLock('job');

  expect(next.fencingToken).toBe(held.fencingToken + 1);
  expect(await first()).toMatchObject({ session, disconnected: 'passed-over' });
});
