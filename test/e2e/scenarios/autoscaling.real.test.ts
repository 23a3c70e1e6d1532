import { expect, it } from 'vitest';
import { holdfast, Manifest, type Pod, rollOut, startPod, untilReady } from '../../deploy/pods.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { until } from '../../support/waiting.ts';

/** Asks a pod for a report until it makes one in one of these roles, and returns the token of its lock. */
const tokenOf = (pod: Pod, roles: readonly string[]): Promise<number> =>
  until(`a report of ${pod.name} as ${roles.join(' or ')}`, async () => {
    const answer = await (await pod.get('http', '/')).text();
    const [, role = '', token] = /, a (\w+), made the report with token (\d+)/.exec(answer) ?? [];
    return roles.includes(role) && Number(token);
  });

it('autoscaled pods become standbys and leave again, and the fleet survives the loss of a machine', async () => {
  const manifest = new Manifest('deploy/kubernetes/autoscaled/app.yaml');
  const [founders, shop] = [manifest.workload('StatefulSet', 'holdfast'), manifest.workload('Deployment', 'shop')];
  await using cluster = await ProcessCluster.prepare();
  const [one, two] = [startPod(cluster, shop, 'shop-7d9c5b-k2x8q'), startPod(cluster, shop, 'shop-7d9c5b-w4n6z')];
  await until('the application without a cluster', async () => (await one.probe('readinessProbe')) === 200);
  expect(await one.isReady()).toBe(false);
  const [founder] = await rollOut(cluster, founders);
  await untilReady([one, two]);
  await tokenOf(two, ['standby']);
  const firstToken = await tokenOf(one, ['standby']);
  await expect(holdfast(cluster, 'members', 'resize', '5')).rejects.toThrow('only the founders');

  expect(await two.kill('SIGTERM')).toBe(0);
  const three = startPod(cluster, shop, 'shop-7d9c5b-p7r3m');
  await untilReady([three]);
  await tokenOf(three, ['standby']);

  await Promise.all([founder?.kill('SIGKILL'), one.kill('SIGKILL')]);
  cluster.wipe('holdfast-0');
  expect(await tokenOf(three, ['standby'])).toBeGreaterThan(firstToken);
  await untilReady([startPod(cluster, founders, 'holdfast-0', { HOLDFAST_FOUNDED: 'true' })]);

  const members = (await holdfast(cluster, 'members')).match(/^(holdfast|shop)-\S+/gm) ?? [];
  const running = new Set(members.filter((name) => name !== one.name));
  expect(running).toEqual(new Set(['holdfast-0', 'holdfast-1', 'holdfast-2', three.name]));
});
