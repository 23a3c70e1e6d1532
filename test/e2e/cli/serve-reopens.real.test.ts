import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { until } from '../../support/waiting.ts';

// Windows refuses to delete open files.
const test = it.skipIf(process.platform === 'win32').concurrent;

const untilLogged = (cluster: ProcessCluster, text: string, times: number): Promise<unknown> =>
  until(`"${text}" ${times} times`, () => {
    const { out, isRunning, stderr } = cluster.node('a');
    if (!isRunning) throw new Error(`serve has ended: ${stderr}`);
    return out.filter((line) => line.includes(text)).length >= times;
  });

test('serve keeps its data and the locks of clients through repeated clean-ups of empty files, and then stops in order', async () => {
  await using cluster = await ProcessCluster.start(['a']);
  await using client = await cluster.connect();
  const handle = await client.acquireLock('job');

  for (const round of [1, 2, 3]) {
    await untilLogged(cluster, 'node a is ready', round);
    execFileSync('find', [cluster.dataDir('a'), '-ignore_readdir_race', '-empty', '-delete']);
  }

  await untilLogged(cluster, 'node a is ready', 4);
  expect(await client.verify(handle)).toBe(true);
  await client.close();
  expect(await cluster.node('a').kill('SIGTERM')).toBe(0);
});

test.each([
  ['a member', true],
  ['a blank node', false],
])('%s that waits for its peers opens its directory again, too', async (_, hasFormed) => {
  await using cluster = await ProcessCluster.prepare(['a', 'b'], { health: true });
  if (hasFormed) {
    const nodes = cluster.ids.map((id) => cluster.start(id));
    await cluster.untilReady();
    await Promise.all(nodes.map((node) => node.kill()));
  }
  const lockFile = join(cluster.dataDir('a'), 'lock', 'LOCK');
  const identity = join(cluster.dataDir('a'), 'identity.json');
  cluster.start('a');
  const run = (): unknown => existsSync(identity) && JSON.parse(readFileSync(identity, 'utf8')).run;
  await until('it has recorded its start', () => run() === (hasFormed ? 2 : 1));

  rmSync(lockFile);

  await until('it has a new lock file', () => existsSync(lockFile));
  cluster.start('b');
  await untilLogged(cluster, 'node a is ready', 1);
  expect(cluster.node('a').out.join()).toContain('opens its data again');
});
