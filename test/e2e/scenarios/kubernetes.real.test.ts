import { it } from 'vitest';
import { Manifest, Namespace, untilReady } from '../../deploy/pods.ts';
import { until } from '../../support/waiting.ts';

it('the StatefulSet grows to five nodes, shrinks, and recovers a node with a lost volume, as documented', async () => {
  const manifest = new Manifest('deploy/kubernetes/holdfast.yaml');
  const set = manifest.object('StatefulSet', 'holdfast');
  await using namespace = await Namespace.of(manifest);
  const join = { HOLDFAST_JOIN: 'true' };
  const first = await namespace.rollOut(set);

  const more = ['holdfast-3', 'holdfast-4'].map((name) => namespace.start(set, name, join));
  await until('two blank nodes', async () =>
    (await Promise.all(more.map((pod) => pod.probe('readinessProbe')))).every(Boolean),
  );
  await namespace.holdfast('members', 'add', 'holdfast-3', 'holdfast-4');
  await untilReady([...first, ...more]);

  await namespace.holdfast('members', 'remove', 'holdfast-3', 'holdfast-4', '--force');
  await Promise.all(more.map((pod) => pod.end('SIGTERM')));
  await first[2]?.end('SIGTERM');
  namespace.loseVolume('holdfast-2');
  const blank = namespace.start(set, 'holdfast-2', join);
  await until('a blank node', async () => (await blank.probe('readinessProbe')) === 503);
  await namespace.holdfast('replace', 'holdfast-2');
  await untilReady([...first.slice(0, 2), blank]);
});
