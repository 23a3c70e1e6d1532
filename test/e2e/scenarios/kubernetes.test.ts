import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { Manifest, type Pod, StatefulSet } from '../../deploy/pods.ts';
import { at, type Yaml } from '../../deploy/yaml.ts';
import { run } from '../serving.ts';
import { until } from '../waiting.ts';

const cli = fileURLToPath(new URL('../../../dist/src/cli/main.js', import.meta.url));

const fields = (value: Yaml | undefined): { readonly [key: string]: Yaml } =>
  Object.fromEntries(typeof value === 'object' ? Object.entries(value) : []);

it('the StatefulSet grows to five nodes, shrinks, and recovers a node with a lost volume, as documented', async () => {
  const object = new Manifest('deploy/kubernetes/holdfast.yaml').object('StatefulSet', 'holdfast');
  await using set = await StatefulSet.of(
    { ...fields(object), spec: { ...fields(at(object, 'spec')), replicas: '5' } },
    [process.execPath, cli],
  );
  const readiness = at(set.container, 'readinessProbe');
  const ready = (pods: readonly Pod[]): Promise<boolean> =>
    until(`${pods.length} ready pods`, async () => {
      const answers = await Promise.all(pods.map((pod) => pod.probe(readiness)));
      return answers.every((status) => status === 200);
    });
  const join = { HOLDFAST_JOIN: 'true' };
  const first = set.podNames.slice(0, 3).map((name) => set.start(name));
  await ready(first);
  const holdfast = async (...args: readonly string[]): Promise<void> => {
    const { code, stderr } = await run([...args, '--endpoints', first[0]?.address('grpc') ?? '']);
    expect(code, stderr).toBe(0);
  };

  const more = set.podNames.slice(3).map((name) => set.start(name, join));
  await until('two blank nodes', async () =>
    (await Promise.all(more.map((pod) => pod.probe(readiness)))).every(Boolean),
  );
  await holdfast('members', 'add', 'holdfast-3', 'holdfast-4');
  await ready([...first, ...more]);

  await holdfast('members', 'remove', 'holdfast-3', 'holdfast-4', '--force');
  await Promise.all(more.map((pod) => pod.end('SIGTERM')));
  await first[2]?.end('SIGTERM');
  set.loseVolume('holdfast-2');
  const blank = set.start('holdfast-2', join);
  await until('a blank node', async () => (await blank.probe(readiness)) === 503);
  await holdfast('replace', 'holdfast-2');
  await ready([...first.slice(0, 2), blank]);
});
