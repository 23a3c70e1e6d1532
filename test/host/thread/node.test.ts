import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  AggregationTemporality,
  InMemoryMetricExporter,
  MeterProvider,
  PeriodicExportingMetricReader,
} from '@opentelemetry/sdk-metrics';
import { InMemorySpanExporter, SimpleSpanProcessor, TracerProvider } from '@opentelemetry/sdk-trace';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { Holdfast, type HoldfastNode } from '../../../src/index.ts';
import { instrument } from '../../../src/metrics/opentelemetry.ts';
import { type TemporaryDirectory, temporaryDirectory } from '../../support/directory.ts';
import { quick } from '../../support/quick.ts';
import { until } from '../../support/waiting.ts';
import { blockUntil, freshDirectory, metricIn, openNode, recordingLogger } from './threads.ts';

describe('a node in a thread', () => {
  const { logger, lines } = recordingLogger();
  let directory: TemporaryDirectory;
  let node: HoldfastNode;
  beforeAll(async () => {
    directory = temporaryDirectory();
    const files = { dataDir: join(directory.path, 'data'), journal: join(directory.path, 'journal') };
    node = await Holdfast.open({ ...quick, ...files, logger, thread: true, maxEventLoopBlock: 60_000 });
  });
  afterAll(async () => {
    await node.close();
    directory.remove();
  });

  it('has a synchronous status and metrics that advance without a turn of the event loop', async () => {
    await node.createLock('first').use(() => undefined);
    const { appliedIndex } = await node.inspect('first');

    const acquiring = node.acquireLock('second');
    blockUntil(() => node.status().appliedIndex > appliedIndex);
    blockUntil(() => Number(metricIn(node.metrics(), 'holdfast_node_log_applied_index')) > appliedIndex);

    expect(node.status().role).toBe('leader');
    await (await acquiring).release();
  });

  it('writes to the logger of the application, with the context of each line', () => {
    const context = expect.objectContaining({ dataDir: join(directory.path, 'data') });

    expect(lines).toContainEqual({ logLevel: 'info', text: 'the node starts', context });
  });

  it('writes its journal', async () => {
    await until('a line', () => readFileSync(join(directory.path, 'journal'), 'utf8').startsWith('{"ev":"'));
  });

  it('gives spans and the durations of its histograms to OpenTelemetry', async () => {
    const [spans, metrics] = [
      new InMemorySpanExporter(),
      new InMemoryMetricExporter(AggregationTemporality.CUMULATIVE),
    ];
    const reader = new PeriodicExportingMetricReader({ exporter: metrics, exportIntervalMillis: 3_600_000 });
    const meter = new MeterProvider({ readers: [reader] }).getMeter('test');
    const tracer = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter: spans })] }).getTracer(
      'test',
    );
    onTestFinished(instrument(node, { meter, tracer }));
    const wanted = ['disk_write_duration', 'event_loop_delay', 'application_loop_delay'];

    await node.createLock('traced').use(() => undefined);

    expect(spans.getFinishedSpans()).toHaveLength(2);
    await until('a duration in each histogram', async () => {
      await reader.forceFlush();
      const all = metrics.getMetrics().flatMap(({ scopeMetrics }) => scopeMetrics.flatMap((scope) => scope.metrics));
      const names = all.filter(({ dataPoints }) => dataPoints.length > 0).map(({ descriptor }) => descriptor.name);
      return wanted.every((name) => names.includes(`holdfast.node.${name}`));
    });
  });
});

it('a node in a thread publishes its roles, and close ends the thread and frees the directory', async () => {
  const roles: unknown[] = [];
  const record = (message: unknown): void => void roles.push(message);
  subscribe('holdfast:role', record);
  onTestFinished(() => void unsubscribe('holdfast:role', record));
  const options = { dataDir: await freshDirectory(), nodeId: 'published', closeTimeout: 30_000 };
  const [[worker], node] = await Promise.all([once(process, 'worker'), openNode(options)]);
  const exited = once(worker, 'exit');

  await node.close();

  expect(await exited).toEqual([0]);
  expect(roles).toContainEqual({ node: 'published', role: 'leader', term: expect.any(Number), leader: 'published' });
  expect(roles.at(-1)).toMatchObject({ node: 'published', role: 'stopped' });
  expect(node.status().role).toBe('stopped');
  expect(metricIn(node.metrics(), 'holdfast_node_is_leader')).toBe(0);
  await openNode({ ...options, thread: false });
});

describe.each([
  ['open', (options: object) => Holdfast.open({ dataDir: '/nowhere', ...options })],
  ['connect', (options: object) => Holdfast.connect({ endpoints: ['127.0.0.1:1'], ...options })],
])('%s refuses', (_call, call) => {
  it.each([
    [{ thread: 'yes' }, TypeError, 'thread'],
    [{ maxEventLoopBlock: 1_000 }, TypeError, 'set thread: true'],
    [{ thread: false, maxEventLoopBlock: 1_000 }, TypeError, 'set thread: true'],
    [{ thread: true, maxEventLoopBlock: '1s' }, TypeError, 'maxEventLoopBlock'],
    [{ thread: true, maxEventLoopBlock: 0 }, RangeError, 'maxEventLoopBlock'],
    [{ thread: true, maxEventLoopBlock: 3_600_001 }, RangeError, 'maxEventLoopBlock'],
  ])('%j', async (options, kind, words) => {
    const error = await call(options).catch((thrown: unknown) => thrown);

    expect(error).toBeInstanceOf(kind);
    expect(error).toMatchObject({ code: 'INVALID_ARGUMENT', message: expect.stringContaining(words) });
  });
});
