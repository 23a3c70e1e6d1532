import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { ProcessCluster } from '../support/process-cluster.ts';
import { until } from '../support/waiting.ts';
import { holdfast, Manifest, type Pod, rollOut, startPod } from './pods.ts';
import { at, listAt, textAt, type Yaml } from './yaml.ts';

it('deploy/kubernetes/holdfast.yaml starts all pods at once, because blank nodes become ready only together', async () => {
  const manifest = new Manifest('deploy/kubernetes/holdfast.yaml');
  const set = manifest.workload('StatefulSet', 'holdfast');
  await using cluster = await ProcessCluster.prepare();
  const first = startPod(cluster, set, 'holdfast-0');
  await until('the first node', async () => (await first.probe('livenessProbe')) === 200);
  expect(await first.probe('readinessProbe')).toBe(503);

  await rollOut(cluster, set);

  expect(await holdfast(cluster, 'lock', 'report', '--', 'echo', 'made')).toBe('made');
  expect(await first.kill('SIGTERM')).toBe(0);
});

describe.each(['holdfast.yaml', 'autoscaled/app.yaml'])('deploy/kubernetes/%s', (path) => {
  const manifest = new Manifest(`deploy/kubernetes/${path}`);
  const object = manifest.object('StatefulSet', 'holdfast');

  it('lets peers find unready pods, and clients only ready ones', () => {
    const peers = manifest.object('Service', textAt(object, 'spec.serviceName'));
    const clients = manifest.object('Service', 'holdfast');

    expect(at(peers, 'spec')).toMatchObject({ clusterIP: 'None', publishNotReadyAddresses: 'true' });
    expect(at(clients, 'spec.publishNotReadyAddresses')).toBeUndefined();
    for (const service of [peers, clients]) {
      expect(at(service, 'spec.selector')).toEqual(at(object, 'spec.template.metadata.labels'));
    }
  });

  it('never lets an eviction break the quorum', () => {
    const budget = manifest.object('PodDisruptionBudget', 'holdfast');

    expect(at(budget, 'spec.maxUnavailable')).toBe('1');
    expect(at(budget, 'spec.selector')).toEqual(at(object, 'spec.selector'));
    expect(at(object, 'spec.selector.matchLabels')).toEqual(at(object, 'spec.template.metadata.labels'));
  });
});

it('opens the volume of the first node, as the same user, with deploy/kubernetes/volume.yaml', () => {
  const set = new Manifest('deploy/kubernetes/holdfast.yaml').object('StatefulSet', 'holdfast');
  const pod = new Manifest('deploy/kubernetes/volume.yaml').object('Pod', 'holdfast-volume');
  const claim = textAt(set, 'spec.volumeClaimTemplates.0.metadata.name');

  expect(at(pod, 'spec.volumes.0.persistentVolumeClaim.claimName')).toBe(`${claim}-holdfast-0`);
  expect(at(pod, 'spec.securityContext')).toEqual(at(set, 'spec.template.spec.securityContext'));
  for (const field of ['image', 'volumeMounts', 'securityContext']) {
    expect(at(pod, `spec.containers.0.${field}`)).toEqual(at(set, `spec.template.spec.containers.0.${field}`));
  }
});

it.each(['holdfast.yaml', 'embedded/app.yaml', 'autoscaled/app.yaml'])(
  'the volumes of %s have the size that the manual gives for full quotas',
  (name) => {
    const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');
    const [, size] = /^\| all .*quotas.* full.*\| (\d+) GiB \|$/m.exec(read('docs/deployment.md')) ?? [];

    expect(read(`deploy/kubernetes/${name}`).match(/storage: \w+/g)).toEqual([`storage: ${size}Gi`]);
  },
);

it('deploy/kubernetes/embedded handles requests under a lock, and keeps working when a pod is stopped', async () => {
  const manifest = new Manifest('deploy/kubernetes/embedded/app.yaml');
  await using cluster = await ProcessCluster.prepare();
  const set = manifest.workload('StatefulSet', 'shop');
  const alone = startPod(cluster, set, 'shop-0');
  await until('the application without a cluster', async () => (await alone.probe('readinessProbe')) === 200);
  expect(await alone.isReady()).toBe(false);

  const [first, second] = await rollOut(cluster, set);
  const ask = async (pod: Pod | undefined): Promise<string | undefined> => await (await pod?.get('http', '/'))?.text();
  expect(await ask(first)).toMatch(/^shop-0 made the report with token \d+\n$/);

  const end = first?.kill('SIGTERM');
  await until('an answer that sends requests elsewhere', async () => (await first?.probe('readinessProbe')) === 503);
  expect(await ask(first)).toMatch(/^shop-0 made the report/);
  expect(await end).toBe(0);

  expect(await ask(second)).toMatch(/^shop-1 made the report/);
});

it.each(['holdfast.yaml', 'embedded/app.yaml', 'autoscaled/app.yaml'])(
  'deploy/kubernetes/%s keeps voters apart on machines that take them, and runs no node as process 1',
  (path) => {
    const manifest = new Manifest(`deploy/kubernetes/${path}`);

    for (const workload of [...manifest.all('StatefulSet'), ...manifest.all('Deployment')]) {
      expect(at(workload, 'spec.template.spec')).toMatchObject({
        shareProcessNamespace: 'true',
        topologySpreadConstraints: [{ nodeTaintsPolicy: 'Honor' }],
      });
    }
    for (const voters of manifest.all('StatefulSet')) {
      expect(at(voters, 'spec.template.spec.topologySpreadConstraints')).toMatchObject([
        { whenUnsatisfiable: 'DoNotSchedule', minDomains: at(voters, 'spec.replicas') },
      ]);
    }
  },
);

it.each(['holdfast.yaml', 'embedded/app.yaml', 'autoscaled/app.yaml'])(
  'deploy/kubernetes/%s opens the unencrypted port of each pod only to its namespace',
  (path) => {
    const manifest = new Manifest(`deploy/kubernetes/${path}`);
    const isForNodes = (rule: Yaml): boolean => listAt(rule, 'ports').some((each) => at(each, 'port') === '7400');

    for (const workload of [...manifest.all('StatefulSet'), ...manifest.all('Deployment')]) {
      const policy = manifest.object('NetworkPolicy', textAt(workload, 'metadata.name'));
      expect(at(policy, 'spec.podSelector')).toEqual(at(workload, 'spec.selector'));
      expect(listAt(policy, 'spec.ingress').filter(isForNodes)).toMatchObject([{ from: [{ podSelector: {} }] }]);
    }
  },
);
