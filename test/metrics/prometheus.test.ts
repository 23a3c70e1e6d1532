import { AggregatorRegistry, Counter, Registry, type RegistryContentType } from 'prom-client';
import { afterEach, describe, expect, it } from 'vitest';
import { registerMetrics } from '../../src/metrics/prometheus.ts';
import { closeAll, freshName, start } from './clusters.ts';
import { bucketsOf, parseText, totalOf } from './parse-text.ts';

afterEach(closeAll);

const acquire = 'holdfast_acquire_duration_seconds';

function registerOf(contentType: RegistryContentType): Registry<RegistryContentType> {
  const register = new Registry<RegistryContentType>();
  register.setContentType(contentType);
  return register;
}

describe('registerMetrics', () => {
  it.each([Registry.PROMETHEUS_CONTENT_TYPE, Registry.OPENMETRICS_CONTENT_TYPE])(
    'exports two nodes and a client of one process side by side, as %s',
    async (contentType) => {
      const register = registerOf(contentType);
      registerMetrics(register);
      const [a, b, worker] = [freshName(), freshName(), freshName()];
      const cluster = await start({ nodes: [a, b] });
      const providers = [cluster.node(a), cluster.node(b), cluster.client(worker)];
      for (const [at, provider] of providers.entries()) {
        for (let count = 0; count <= at; count += 1) {
          await (await cluster.settle(provider.acquireLock(`lock/${at}`))).release();
        }
      }

      const families = parseText(await register.metrics());

      const countOf = (labels: Readonly<Record<string, string>>) => totalOf(families, `${acquire}_count`, labels);
      expect(countOf({ node: a })).toBe(1);
      expect(countOf({ node: b })).toBe(2);
      expect(countOf({ client: worker })).toBe(3);
      expect(bucketsOf(families, acquire, { node: b })).toEqual({ '0.001': 2 });
      const ending = contentType === Registry.OPENMETRICS_CONTENT_TYPE ? '' : '_total';
      expect(families.find(({ name }) => name === `holdfast_holds_lost${ending}`)?.type).toBe('counter');
      expect(totalOf(families, 'holdfast_holds_lost_total', { node: a })).toBe(0);
    },
  );

  it('changes nothing when it is called again, also between scrapes as OpenMetrics', async () => {
    const a = freshName();
    await start({ nodes: [a] });
    const register = registerOf(Registry.OPENMETRICS_CONTENT_TYPE);

    registerMetrics(register);
    const before = parseText(await register.metrics()).map(({ name }) => name);
    registerMetrics(register);
    const after = parseText(await register.metrics()).map(({ name }) => name);
    register.setContentType(Registry.PROMETHEUS_CONTENT_TYPE);
    const plain = parseText(await register.metrics());

    expect(after).toEqual(before);
    expect(totalOf(plain, 'holdfast_acquires_contended_total', { node: a })).toBe(0);
  });

  it('gives clients with the same label different names, and forgets them when they are closed', async () => {
    const [one, other] = [await start({ nodes: 1 }), await start({ nodes: 1 })];
    const label = freshName();
    const clients = [one.client(label), other.client(label)];
    const register = new Registry();
    registerMetrics(register);
    const namesIn = async (): Promise<readonly (string | undefined)[]> =>
      parseText(await register.metrics())
        .filter(({ name }) => name === 'holdfast_open_requests')
        .flatMap(({ samples }) => samples.map(({ labels }) => labels['client']))
        .filter((name) => name?.startsWith(label));

    expect(await namesIn()).toEqual([label, `${label}-2`]);
    await one.settle(clients[0]?.close() ?? Promise.resolve());

    expect(await namesIn()).toEqual([`${label}-2`]);
  });

  it('lets node:cluster add up the locks of its workers, but not those of the lock cluster', async () => {
    const a = freshName();
    const cluster = await start({ nodes: [a] });
    const register = new Registry();
    registerMetrics(register);
    await cluster.node(a).acquireLock('x');
    const worker = await register.getMetricsAsJSON();

    const merged = parseText(await AggregatorRegistry.aggregate([worker, worker]).metrics());

    expect(totalOf(merged, `${acquire}_count`, { node: a })).toBe(2);
    expect(totalOf(merged, 'holdfast_cluster_holds', { node: a })).toBe(1);
  });

  it('refuses an invalid registry, and one with another metric of the same name', () => {
    const register = new Registry();
    new Counter({ name: 'holdfast_refusals_total', help: 'Of somebody else.', registers: [register] });

    // @ts-expect-error: JavaScript can pass anything.
    expect(() => registerMetrics({})).toThrow('register must be a registry of prom-client');
    expect(() => registerMetrics(register)).toThrow(/another metric holdfast_refusals_total.*use another registry/);
    expect(register.getMetricsAsArray()).toHaveLength(1);
  });
});
