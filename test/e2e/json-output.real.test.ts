import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { it, onTestFinished } from 'vitest';
import { fieldsByKind, fieldsOf } from '../api-surface/json-fields.ts';
import { expectKept } from '../api-surface/released.ts';
import type { TypeSurface } from '../api-surface/surface.ts';
import { Cli, run } from '../support/cli.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { ProcessCluster } from '../support/process-cluster.ts';
import { until } from '../support/waiting.ts';

// The rule is that of `test/api-surface`: fields may be added, none may disappear or change its type.

/** A status has these fields only while its node is slow, as on a busy machine. */
const fieldsOfSlowNodes = new Set(['sickness', 'fault']);

const linesOf = (text: string): readonly object[] =>
  text
    .split('\n')
    .filter((line) => line.startsWith('{'))
    .map((line) => JSON.parse(line, (name, value) => (fieldsOfSlowNodes.has(name) ? undefined : value)));

it('prints the same JSON fields and sets the same variables as the release', async () => {
  const folder = temporaryDirectory({ removedBy: onTestFinished }).path;
  const journal = join(folder, 'journal');
  await using serving = await ProcessCluster.start(['a'], { health: true, flags: ['--journal', journal] });
  const healthListen = serving.healthAddressOf('a');
  const printed = async (...args: readonly string[]): Promise<readonly object[]> => {
    const { out, stderr } = await run([...args], { HOLDFAST_ENDPOINTS: serving.endpoints.join(',') });
    return linesOf(`${out}\n${stderr}`);
  };
  await using client = await serving.connect();
  const holder = await client.acquireLock('held', { owner: 'order/1', metadata: 'host-3' });
  const waiting = client.acquireLock('held', { owner: 'order/2', metadata: 'host-4' }).catch(() => undefined);
  await until('a waiter', async () => (await client.inspect('held')).queue.length === 1);

  const found: Record<string, TypeSurface> = {
    'status --json': fieldsOf(await printed('status', '--json')),
    'locks --json': fieldsOf(await printed('locks', '--json')),
    'locks NAME --json': fieldsOf(await printed('locks', 'held', '--json')),
    'sessions --json': fieldsOf(await printed('sessions', '--json')),
    'release --json': fieldsOf(await printed('release', 'held', '--force', '--json')),
    'level --json': fieldsOf(await printed('level', '--raise', '--json')),
    'tokens raise --json': fieldsOf(await printed('tokens', 'raise', '--above', '1000', '--json')),
    'sessions --close --json': fieldsOf(await printed('sessions', '--close', '999', '--json')),
    '/readyz': fieldsOf([await (await fetch(`http://${healthListen}/readyz`)).json()]),
    ...fieldsByKind('lock --json', 'event', await printed('lock', 'x', '--json', '--', 'true')),
    ...fieldsByKind('elect --json', 'event', await printed('elect', 'y', '--once', '--json', '--', 'true')),
  };
  const variables = 'console.log(JSON.stringify(process.env))';
  for (const command of [['lock'], ['elect', '--once']]) {
    const [environment = {}] = await printed(...command, 'z', '--', process.execPath, '-e', variables);
    const ours = Object.entries(environment).filter(
      ([name]) => name.startsWith('HOLDFAST_') && name !== 'HOLDFAST_ENDPOINTS',
    );
    found[`variables of ${command[0]}`] = fieldsOf([Object.fromEntries(ours)]);
  }
  await holder.release().catch(() => undefined);
  await (await waiting)?.release();
  await using watching = new Cli(['watch', '--after', '0', '--json'], {
    HOLDFAST_ENDPOINTS: serving.endpoints.join(','),
  });
  await until('the last release', () =>
    watching.out.some((line) => /"released".*"name":"z"|"name":"z".*"released"/.test(line)),
  );
  Object.assign(found, fieldsByKind('watch --json', 'kind', linesOf(watching.out.join('\n'))));
  await serving.node('a').kill();
  Object.assign(found, fieldsByKind('journal', 'ev', linesOf(readFileSync(journal, 'utf8'))));
  found['wipe --json'] = fieldsOf(await printed('wipe', serving.dataDir('a'), '--yes', '--json'));

  const types = Object.fromEntries(Object.entries(found).sort(([a], [b]) => (a < b ? -1 : 1)));
  await expectKept({ entries: {}, types }, 'output');
});
