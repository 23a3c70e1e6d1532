import { it } from 'vitest';
import { holdfast, Manifest, rollOut, startPod, untilReady } from '../../deploy/pods.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { until } from '../../support/waiting.ts';

it('the StatefulSet grows to five nodes, shrinks, and recovers a node with a lost volume, as documented', async () => {
  const manifest = new Manifest('deploy/kubernetes/holdfast.yaml');
  const set = manifest.workload('StatefulSet', 'holdfast');
  await using cluster = await ProcessCluster.prepare();
  const join = { HOLDFAST_JOIN: 'true' };
  const first = await rollOut(cluster, set);

  const more = ['holdfast-3', 'holdfast-4'].map((name) => startPod(cluster, set, name, join));
  await until('two blank nodes', async () =>
    (await Promise.all(more.map((pod) => pod.probe('readinessProbe')))).every(Boolean),
  );
  await holdfast(cluster, 'members', 'add', 'holdfast-3', 'holdfast-4');
  await untilReady([...first, ...more]);

  await holdfast(cluster, 'members', 'remove', 'holdfast-3', 'holdfast-4', '--force');
  await Promise.all(more.map((pod) => pod.kill('SIGTERM')));
  await first[2]?.kill('SIGTERM');
  cluster.wipe('holdfast-2');
  const blank = startPod(cluster, set, 'holdfast-2', join);
  await until('a blank node', async () => (await blank.probe('readinessProbe')) === 503);
  await holdfast(cluster, 'replace', 'holdfast-2');
  await untilReady([...first.slice(0, 2), blank]);
});
