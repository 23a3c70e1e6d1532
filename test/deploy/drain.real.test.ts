import { expect, it } from 'vitest';
import { ProcessCluster } from '../support/process-cluster.ts';
import { until } from '../support/waiting.ts';
import { needsPosix } from '../systems.ts';

/** Starts one node that serves on for this time after a stop signal. */
async function start(drain: string): Promise<ProcessCluster> {
  const serving = await ProcessCluster.start(['a'], { health: true, flags: ['--drain', drain] });
  // A node leads before its start is complete. Until then, a signal ends it without a drain.
  await until('the end of the start', () => serving.node('a').out.some((line) => line.includes('node a is ready')));
  return serving;
}

it('a stopping node is no longer ready, but serves until the drain ends', async () => {
  needsPosix('SIGTERM');
  await using serving = await start('3s');
  await using client = await serving.connect();
  expect(await serving.readiness('a')).toMatchObject({ status: 200 });

  const end = serving.node('a').kill('SIGTERM');
  await until('an answer that sends clients elsewhere', async () => (await serving.readiness('a'))?.status === 503);

  await using newcomer = await serving.connect();
  await newcomer.createLock('report').use(() => undefined);
  await client.createLock('report').use(() => undefined);
  expect(await end).toBe(0);
});

it('a second signal ends the drain at once', async () => {
  needsPosix('SIGTERM');
  await using serving = await start('1h');
  const node = serving.node('a');
  node.signal('SIGTERM');
  await until('an answer that sends clients elsewhere', async () => (await serving.readiness('a'))?.status === 503);

  expect(await node.kill('SIGTERM')).toBe(143);
});
