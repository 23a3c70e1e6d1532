import { context, type Meter, trace } from '@opentelemetry/api';
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks';
import {
  AggregationTemporality,
  type HistogramMetricData,
  InMemoryMetricExporter,
  MeterProvider,
  PeriodicExportingMetricReader,
} from '@opentelemetry/sdk-metrics';
import { InMemorySpanExporter, SimpleSpanProcessor, TracerProvider } from '@opentelemetry/sdk-trace';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { catalogue } from '../../src/metrics/catalogue.ts';
import { acquireChannel, useChannel } from '../../src/metrics/channels.ts';
import { instrumentName } from '../../src/metrics/exported-metrics.ts';
import { instrument } from '../../src/metrics/opentelemetry.ts';
import { closeAll, freshName, start } from './clusters.ts';

afterEach(closeAll);

/** A meter, and what it has exported so far. */
function recordingMeter(): { readonly meter: Meter; readonly read: () => Promise<ReturnType<typeof metricsIn>> } {
  const exporter = new InMemoryMetricExporter(AggregationTemporality.CUMULATIVE);
  const reader = new PeriodicExportingMetricReader({ exporter, exportIntervalMillis: 3_600_000 });
  const provider = new MeterProvider({ readers: [reader] });
  const read = async (): Promise<ReturnType<typeof metricsIn>> => {
    exporter.reset();
    await reader.forceFlush();
    return metricsIn(exporter);
  };
  return { meter: provider.getMeter('test'), read };
}

const metricsIn = (exporter: InMemoryMetricExporter) =>
  exporter.getMetrics().flatMap(({ scopeMetrics }) => scopeMetrics.flatMap(({ metrics }) => metrics));

type Exported = ReturnType<typeof metricsIn>;

const pointsOf = (metrics: Exported, name: string) =>
  metrics.find(({ descriptor }) => descriptor.name === name)?.dataPoints ?? [];

describe('metrics', () => {
  it('have names that Prometheus and the collector convert back to ours', () => {
    const suffixes: Readonly<Record<string, string>> = { s: '_seconds', By: '_bytes', '': '' };
    for (const metric of catalogue) {
      const { name, unit } = instrumentName(metric);
      const total = metric.type === 'counter' ? '_total' : '';
      expect(`${name.replaceAll('.', '_')}${suffixes[unit]}${total}`).toBe(metric.name);
    }
    expect(instrumentName({ name: 'holdfast_node_disk_write_duration_seconds' })).toEqual({
      name: 'holdfast.node.disk_write_duration',
      unit: 's',
    });
  });

  it('of two nodes and a client are exported by one meter, with our buckets', async () => {
    const [a, b, worker] = [freshName(), freshName(), freshName()];
    const cluster = await start({ nodes: [a, b] });
    const providers = [cluster.node(a), cluster.node(b), cluster.client(worker)];
    const { meter, read } = recordingMeter();
    const ends = providers.map((provider) => instrument(provider, { meter }));

    const [first, second] = [await providers[0]?.acquireLock('x'), providers[1]?.acquireLock('x')];
    await cluster.advance(40);
    await first?.release();
    await (await second)?.release();
    const metrics = await read();

    const waits = metrics.find(({ descriptor }) => descriptor.name === 'holdfast.acquire_duration');
    const points = (waits as HistogramMetricData | undefined)?.dataPoints ?? [];
    const bucketOf = ({ buckets: { counts, boundaries } }: { buckets: { counts: number[]; boundaries: number[] } }) =>
      boundaries[counts.indexOf(1)];
    expect(points.map(({ attributes, value }) => [attributes['node'], bucketOf(value)])).toEqual([
      [a, 0.001],
      [b, 0.05],
    ]);
    const contended = pointsOf(metrics, 'holdfast.acquires_contended');
    expect(contended.map(({ attributes, value }) => [attributes['node'] ?? attributes['client'], value])).toEqual([
      [a, 0],
      [b, 1],
      [worker, 0],
    ]);
    expect(pointsOf(metrics, 'holdfast.cluster.sessions').map(({ value }) => value)).toEqual([2, 2]);

    for (const end of ends) end();
    await (await cluster.node(a).acquireLock('y')).release();
    const later = await read();
    expect(pointsOf(later, 'holdfast.acquire_duration')).toHaveLength(2);
    expect(pointsOf(later, 'holdfast.cluster.last_fencing_token').map(({ value }) => value)).toEqual([0, 0]);
  });

  it('show one role for each node, and no closed node as the leader', async () => {
    const cluster = await start({ nodes: [freshName(), freshName(), freshName()] });
    const { meter, read } = recordingMeter();
    for (const id of cluster.nodeIds) instrument(cluster.node(id), { meter });
    const former = cluster.leader ?? '';
    await read();

    await cluster.settle(cluster.node(former).close());
    await cluster.advance(3_000);

    for (const metrics of [await read(), await read()]) {
      const nodesWith = (name: string): readonly unknown[] =>
        pointsOf(metrics, name).flatMap(({ attributes, value }) => (value === 1 ? [attributes['node']] : []));
      expect(nodesWith('holdfast.node.is_leader')).toEqual([cluster.leader]);
      expect(nodesWith('holdfast.node.info').toSorted()).toEqual(cluster.nodeIds.filter((id) => id !== former).sort());
      expect(nodesWith('holdfast.cluster.spare_voters')).toEqual([]);
    }
  });
});

describe('spans', () => {
  const exporter = new InMemorySpanExporter();
  const tracer = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }).getTracer('test');

  beforeAll(() => void context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable()));
  afterAll(() => context.disable());

  it('and metrics show the taking of a lease as an acquire', async () => {
    exporter.reset();
    const node = (await start({ nodes: 1 })).node('a');
    instrument(node, { tracer });

    for (const id of ['ann', 'bob']) await node.createLease('x', id).tryAcquire({ ttl: 60_000 });

    expect(exporter.getFinishedSpans().map(({ attributes }) => attributes)).toMatchObject(
      [true, false].map((isGranted) => ({ 'holdfast.lock.kind': 'lease', 'holdfast.granted': isGranted })),
    );
    for (const outcome of ['granted', 'busy'])
      expect(node.metrics()).toMatch(
        new RegExp(`acquire_duration_seconds_count.*kind="lease",outcome="${outcome}"} 1`),
      );
  });

  it('of the work in `use` are children of the hold span, a child of the caller span, across awaits', async () => {
    exporter.reset();
    const cluster = await start({ nodes: 1 });
    const node = cluster.node('a');
    const end = instrument(node, { tracer });

    await tracer.startActiveSpan('caller', async (caller) => {
      await Promise.resolve();
      await node.createLock('x').use(async () => {
        await Promise.resolve();
        tracer.startSpan('work').end();
      });
      tracer.startSpan('after').end();
      caller.end();
    });
    end();
    await (await node.acquireLock('not traced')).release();

    const spans = exporter.getFinishedSpans();
    const parentOf = (name: string): string | undefined => {
      const parent = spans.find((span) => span.name === name)?.parentSpanContext?.spanId;
      return spans.find((span) => span.spanContext().spanId === parent)?.name;
    };
    expect(spans.map(({ name }) => name)).toEqual(['holdfast.acquire', 'work', 'holdfast.hold', 'after', 'caller']);
    expect(['holdfast.acquire', 'work', 'holdfast.hold', 'after'].map(parentOf)).toEqual([
      'caller',
      'holdfast.hold',
      'caller',
      'caller',
    ]);
    expect(spans[0]?.attributes).toEqual({
      'holdfast.lock.names': ['x'],
      'holdfast.lock.kind': 'exclusive',
      'holdfast.granted': true,
    });
    expect(spans[2]?.attributes).toEqual({ 'holdfast.lock.names': ['x'], 'holdfast.lock.fencing_tokens': [1] });
  });

  it('record that an acquire was queued and why it failed, for the instrumented provider only', async () => {
    exporter.reset();
    const cluster = await start();
    const [a, b] = [cluster.node('a'), cluster.node('b')];
    const end = instrument(b, { tracer });
    await a.acquireLock('x');

    const waiting = b.acquireLock('x', { timeout: 50 });
    waiting.catch(() => undefined);
    await cluster.advance(60);
    await expect(waiting).rejects.toMatchObject({ code: 'TIMEOUT' });
    end();

    const spans = exporter.getFinishedSpans();
    expect(spans).toHaveLength(1);
    expect(spans[0]).toMatchObject({
      name: 'holdfast.acquire',
      attributes: { 'error.type': 'TIMEOUT', 'holdfast.granted': false },
      status: { code: 2, message: expect.stringContaining('not acquired in time') },
    });
    expect(spans[0]?.events.map(({ name }) => name)).toEqual(['queued', 'exception']);
  });

  it('need no registered tracer, and change neither result nor error of the function', async () => {
    const cluster = await start({ nodes: 1 });
    const node = cluster.node('a');
    const end = instrument(node, { tracer: trace.getTracer('of nobody') });

    expect(await node.createLock('x').use(() => 42)).toBe(42);
    await expect(
      node.createLock('x').use(() => {
        throw 'a text';
      }),
    ).rejects.toBe('a text');
    end();
  });
});

describe('instrument', () => {
  it('unsubscribes from the channels when the provider closes', async () => {
    const cluster = await start({ nodes: 1 });
    const node = cluster.node('a');
    instrument(node, { tracer: trace.getTracer('of nobody') });
    const hasSubscribers = () => [acquireChannel, useChannel].map((channel) => channel.hasSubscribers);
    expect(hasSubscribers()).toEqual([true, true]);

    await cluster.settle(node.close());

    expect(hasSubscribers()).toEqual([false, false]);
  });

  it('refuses anything but an open provider, and a call without options', async () => {
    const cluster = await start({ nodes: 1 });
    const { meter } = recordingMeter();
    const node = cluster.node('a');

    expect(() => instrument({ metrics: () => '' }, { meter })).toThrow('provider must be an open node or client');
    expect(() => instrument(node, {})).toThrow('options must have a meter, a tracer or both');
    // @ts-expect-error: JavaScript can pass anything.
    expect(() => instrument(node)).toThrow('options must have a meter, a tracer or both');
    await cluster.settle(node.close());
    expect(() => instrument(node, { meter })).toThrow('provider must be an open node or client');
  });
});
