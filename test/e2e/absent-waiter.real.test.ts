import { join } from 'node:path';
import { uiHandler } from 'holdfast/dashboard';
import { afterAll, expect, it } from 'vitest';
import type { LockDetails } from '../../src/dashboard/answers.ts';
import { ask, closeAll, serve } from '../dashboard/site.ts';
import { Cli, run } from '../support/cli.ts';
import { ProcessCluster } from '../support/process-cluster.ts';
import { until } from '../support/waiting.ts';

afterAll(closeAll);

it('a free lock whose only waiter was killed is shown, backed up, and loaded after a restart', async () => {
  await using cluster = await ProcessCluster.start(['a']);
  await using client = await cluster.connect();
  const endpoints = ['--endpoints', cluster.addressOf('a')];
  const firstWaiter = async () => (await client.inspect('job')).queue[0];
  const handle = await client.acquireLock('job');
  const waiter = new Cli(['lock', 'job', '--ttl', '5m', ...endpoints, '--', process.execPath, '--version']);
  await until('the request waits', firstWaiter);
  await waiter.kill();
  await until('it is passed over', async () => (await firstWaiter())?.disconnected === 'passed-over');
  await handle.release();

  const { out } = await run(['locks', 'job', ...endpoints]);
  expect(out).toMatch(/^job +free +nobody +1$/m);
  expect(out).toMatch(/^1 +exclusive .* disconnected, passed over$/m);
  const page = await ask<LockDetails>(await serve(uiHandler(client, { hosts: [] })), 'lock', { name: 'job' });
  expect(page).toMatchObject({ holders: [], queue: [{ disconnected: 'passed-over' }] });
  expect(page.explained?.chain.steps).toMatchObject([{ blocker: { kind: 'disconnected' } }]);

  expect(await run(['backup', join(cluster.folder, 'live.jsonl'), ...endpoints])).toMatchObject({ code: 0 });
  await cluster.node('a').kill('SIGTERM');
  const fromDisk = await run(['backup', join(cluster.folder, 'disk.jsonl'), '--data-dir', cluster.dataDir('a')]);
  expect(fromDisk).toMatchObject({ code: 0 });
  cluster.start('a');
  await cluster.leader();

  expect(await client.createLock('job').tryAcquire()).not.toBeNull();
  expect(await firstWaiter()).toMatchObject({ disconnected: 'passed-over' });
});
