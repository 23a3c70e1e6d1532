import { fileURLToPath } from 'node:url';
import { Holdfast } from 'holdfast';
import { describe, expect, it, vi } from 'vitest';
import { until } from '../e2e/waiting.ts';
import { Manifest, type Pod, StatefulSet } from './pods.ts';
import { at, textAt } from './yaml.ts';

const cli = fileURLToPath(new URL('../../dist/src/cli/main.js', import.meta.url));

// Each test starts a cluster of processes.
vi.setConfig({ testTimeout: 90_000 });

describe('deploy/kubernetes/holdfast.yaml', () => {
  const manifest = new Manifest('deploy/kubernetes/holdfast.yaml');
  const object = manifest.object('StatefulSet', 'holdfast');

  it('starts all pods at once, because blank nodes become ready only together', async () => {
    await using set = await StatefulSet.of(object, [process.execPath, cli]);
    const { container } = set;
    const isReady = async (pod: Pod): Promise<boolean> => (await pod.probe(at(container, 'readinessProbe'))) === 200;
    const isAlive = async (pod: Pod): Promise<boolean> => (await pod.probe(at(container, 'livenessProbe'))) === 200;
    const first = set.start('holdfast-0');
    await until('the first node', () => isAlive(first));
    expect(await isReady(first)).toBe(false);

    const pods = await until('three ready pods', async () => {
      const running = await set.reconcile();
      const ready = await Promise.all(running.map(isReady));
      return ready.length === 3 && !ready.includes(false) && running;
    });

    await using client = await Holdfast.connect({ endpoints: pods.map((pod) => pod.address('grpc')) });
    await client.createLock('report').use(() => undefined);
    expect((await client.status()).members.map(({ id }) => id)).toEqual(set.podNames);
    expect(await first.end('SIGTERM')).toBe(0);
  });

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

describe('deploy/kubernetes/embedded', () => {
  const manifest = new Manifest('deploy/kubernetes/embedded/app.yaml');
  const object = manifest.object('StatefulSet', 'shop');
  const app = fileURLToPath(new URL('../../deploy/kubernetes/embedded/app.mjs', import.meta.url));

  it('handles requests under a lock, and keeps working when a pod is stopped', async () => {
    expect(at(object, 'spec.template.spec.containers.0.command')).toEqual(['node', 'app.mjs']);
    await using set = await StatefulSet.of(object, [process.execPath, app]);
    const readiness = at(set.container, 'readinessProbe');
    const pods = await until('three ready pods', async () => {
      const running = await set.reconcile();
      const answers = await Promise.all(running.map((pod) => pod.probe(readiness)));
      return answers.length === 3 && answers.every((status) => status === 200) && running;
    });
    const ask = async (pod: Pod | undefined): Promise<string> =>
      await (await fetch(`http://${pod?.address('http')}/`)).text();
    expect(await ask(pods[0])).toMatch(/^shop-0 made the report with token \d+\n$/);

    const end = pods[0]?.end('SIGTERM');
    await until('an answer that sends requests elsewhere', async () => (await pods[0]?.probe(readiness)) === 503);
    expect(await ask(pods[0])).toMatch(/^shop-0 made the report/);
    expect(await end).toBe(0);

    expect(await ask(pods[1])).toMatch(/^shop-1 made the report/);
  });
});
