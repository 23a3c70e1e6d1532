import { expect, it } from 'vitest';
import { Cli } from '../support/cli.ts';
import { ProcessCluster } from '../support/process-cluster.ts';
import { until } from '../support/waiting.ts';
import { isPosix } from '../systems.ts';
import { type Answer, send, withSecretOf } from './site.ts';
import { linkOf } from './ui-command.ts';

it.runIf(isPosix)('holdfast ui says that a blank node has no locks to show, and leaves it for a survivor', async () => {
  await using cluster = await ProcessCluster.start(['a', 'b', 'c']);
  {
    await using client = await cluster.connect();
    await client.acquireLock('ledger', { sticky: true });
    const { appliedIndex } = await client.inspect('ledger');
    await until('the lock at c', async () => ((await cluster.status('c'))?.appliedIndex ?? 0) >= appliedIndex);
  }
  await Promise.all([cluster.node('a').kill(), cluster.node('b').kill()]);
  await until('c without a leader', async () => {
    const status = await cluster.status('c');
    return status !== undefined && status.leader === undefined;
  });
  // So a blank node is sure to answer first.
  cluster.node('c').signal('SIGSTOP');
  for (const id of ['a', 'b']) {
    cluster.wipe(id);
    cluster.start(id, { flags: ['--join'] });
    await until(`blank ${id}`, () => cluster.status(id));
  }
  await using ui = new Cli(['ui', '--listen', '127.0.0.1:0', '--endpoints', cluster.endpoints.join(',')]);
  const url = await linkOf(ui);
  const get = (question: string): Promise<Answer> =>
    send(new URL(`api/${question}`, url).href, { headers: withSecretOf(url) });
  const textOf = (question: string) => async (): Promise<string> => (await get(question)).text;

  await expect.poll(textOf('overview')).toMatch(/Node [ab] belongs to no cluster yet/);
  expect(await textOf('overview')()).toContain('"hasTable":false');
  for (const question of ['locks', 'lock?name=ledger', 'sessions']) {
    await expect.poll(textOf(question)).toMatch(/node [ab] knows no cluster/);
  }

  cluster.node('c').signal('SIGCONT');

  await expect.poll(textOf('overview')).toContain('"node":"c"');
  await expect.poll(textOf('locks')).toContain('"name":"ledger"');
  expect(await ui.kill('SIGTERM')).toBe(0);
});
