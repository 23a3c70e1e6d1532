import { request } from 'node:http';
import { join } from 'node:path';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { Holdfast } from '../../src/index.ts';
import { formatFor } from '../../src/metrics/accept.ts';
import { catalogue } from '../../src/metrics/catalogue.ts';
import { LockMetrics } from '../../src/metrics/lock-metrics.ts';
import type { MetricsSource } from '../../src/metrics/source.ts';
import { metricsText } from '../../src/metrics/text.ts';
import { VirtualClock } from '../api/virtual-clock.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { freePorts } from '../support/ports.ts';
import { quick } from '../support/quick.ts';
import { pollMsMax } from '../support/waiting.ts';
import { closeAll, start } from './clusters.ts';
import { parseText, totalOf } from './parse-text.ts';

afterEach(closeAll);

const hostile = 'a "quoted"\nline\\ \u2028 <b>bold</b> {x="1"} # EOF';

/** A client with this label that has acquired one lock. */
function clientNamed(name: string): MetricsSource {
  const metrics = new LockMetrics(new VirtualClock());
  metrics.acquires.observe('exclusive', 'granted', 3);
  const sessions = { metrics, openRequests: 0, unsentRequests: 0, heartbeatAgeMs: 12 };
  return { type: 'client', name, clusterId: () => undefined, sessions, node: undefined };
}

describe('the metrics text', () => {
  it('has every metric of a node in both formats, with the same values', async () => {
    const cluster = await start();
    const leader = cluster.node(cluster.leader ?? '');
    await (await leader.acquireLock('x', { owner: 'o' })).release();
    await leader.acquireLock('y', { owner: 'o' });
    await expect(leader.acquireLock('y', { owner: 'o' })).rejects.toMatchObject({ code: 'DEADLOCK' });

    const [plain, open] = [parseText(leader.metrics()), parseText(leader.metrics('openmetrics'))];

    // A disk in memory does not know its free space, and a simulated process has no TLS, and no heap and event loop of
    // its own.
    const absent = [
      'event_loop_delay_seconds',
      'application_loop_delay_seconds',
      'application_loop_blocked_seconds',
      'disk_free_bytes',
      'heap_used_bytes',
      'heap_limit_bytes',
      'application_heap_used_bytes',
      'application_heap_limit_bytes',
      'container_used_bytes',
      'container_limit_bytes',
      'certificate_expiry_timestamp_seconds',
    ].map((name) => `holdfast_node_${name}`);
    const names = catalogue.map(({ name }) => name).filter((name) => !absent.includes(name));
    expect(plain.map(({ name }) => name)).toEqual(names);
    expect(open.map(({ name }) => name)).toEqual(names.map((name) => name.replace(/_total$/, '')));
    // Each reading of a virtual clock takes less than a nanosecond.
    const valuesOf = (families: typeof plain) =>
      families.flatMap(({ samples }) => samples.map(({ value }) => value.toFixed(6)));
    expect(valuesOf(open)).toEqual(valuesOf(plain));
  });

  it.each(['prometheus', 'openmetrics'] as const)('stays well-formed with any client label, as %s', (format) => {
    const families = parseText(metricsText(clientNamed(hostile), format));

    const names = families.flatMap(({ samples }) => samples.map(({ labels }) => labels['client']));
    expect(new Set(names)).toEqual(new Set([hostile]));
    expect(totalOf(families, 'holdfast_acquire_duration_seconds_count')).toBe(1);
  });

  it('never contains a lock name, however unusual', async () => {
    const cluster = await start({ nodes: 1 });
    const node = cluster.node('a');
    for (const name of ['"} 1', '<script>', 'back\\slash', 'NaN', '# TYPE x counter', 'secret/customer']) {
      await node.acquireLock(name);
      await node.acquireSemaphore(`s${name}`, 2);
    }

    const text = node.metrics();

    expect(totalOf(parseText(text), 'holdfast_cluster_holds')).toBe(12);
    expect(text).not.toMatch(/script|slash|secret/);
  });

  it('in an unknown format is refused', async () => {
    const cluster = await start({ nodes: 1 });
    // @ts-expect-error: JavaScript can pass anything.
    expect(() => cluster.node('a').metrics('json')).toThrow(
      'metrics(format): format must be "prometheus" or "openmetrics", not "json"',
    );
  });
});

describe('the name of a metric', () => {
  it.each(catalogue)('$name follows the conventions', ({ name, type, help }) => {
    expect(name).toMatch(/^holdfast_[a-z][a-z_]*[a-z]$/);
    expect(name.endsWith('_total')).toBe(type === 'counter');
    expect(name).not.toMatch(/_(ms|milliseconds|minutes|kilobytes|count|sum|bucket)$/);
    expect(type !== 'histogram' || name.endsWith('_seconds')).toBe(true);
    expect(help).toMatch(/^[A-Z0-9][^"\\\n]+\.$/);
  });

  it('is unique', () => {
    expect(new Set(catalogue.map(({ name }) => name)).size).toBe(catalogue.length);
  });
});

describe('the format', () => {
  it.each([
    [undefined, 'prometheus'],
    ['', 'prometheus'],
    ['text/html,application/xhtml+xml,*/*;q=0.8', 'prometheus'],
    ['application/openmetrics-text; version=1.0.0', 'openmetrics'],
    ['application/openmetrics-text;version=2.0.0', 'prometheus'],
    ['application/openmetrics-text;version=1.0.0;q=0', 'prometheus'],
    ['text/plain;version=0.0.4;q=0.5,application/openmetrics-text;q=0.4', 'prometheus'],
    // As Prometheus 2 and 3 ask.
    [
      'application/openmetrics-text;version=1.0.0,application/openmetrics-text;version=0.0.1;q=0.75,text/plain;version=0.0.4;q=0.5,*/*;q=0.1',
      'openmetrics',
    ],
    [
      'application/openmetrics-text;version=1.0.0;escaping=allow-utf-8;q=0.6,text/plain;version=1.0.0;escaping=allow-utf-8;q=0.4,*/*;q=0.2',
      'openmetrics',
    ],
    ['a;q=1;;,,;=,application/openmetrics-text;q=x', 'prometheus'],
  ])('for the header Accept: %s is %s', (accept, format) => {
    expect(formatFor(accept)).toBe(format);
  });
});

const scrape = (port: number, accept: string): Promise<{ readonly type: string | undefined; readonly text: string }> =>
  new Promise((resolve, reject) => {
    const call = request(
      { host: '127.0.0.1', port, path: '/metrics?x=1', headers: { accept }, agent: false },
      (response) => {
        let text = '';
        response.setEncoding('utf8').on('data', (part: string) => {
          text += part;
        });
        response.on('end', () => resolve({ type: response.headers['content-type'], text }));
      },
    );
    call.on('error', reject);
    call.end();
  });

it('the health port has the same text, in the format that the scraper prefers', async () => {
  using directory = temporaryDirectory();
  const [port = 0] = await freePorts(1);
  await using node = await Holdfast.open({
    ...quick,
    dataDir: join(directory.path, 'data'),
    healthListen: `127.0.0.1:${port}`,
  });
  await (await node.acquireLock('x')).release();

  const plain = await scrape(port, 'text/plain');
  const open = await scrape(port, 'application/openmetrics-text');

  expect(plain.type).toBe('text/plain; version=0.0.4; charset=utf-8');
  expect(open.type).toBe('application/openmetrics-text; version=1.0.0; charset=utf-8');
  for (const text of [plain.text, open.text, node.metrics()]) {
    const families = parseText(text);
    expect(totalOf(families, 'holdfast_acquire_duration_seconds_count')).toBe(1);
    expect(totalOf(families, 'holdfast_node_disk_write_duration_seconds_count')).toBeGreaterThan(0);
    expect(totalOf(families, 'holdfast_node_disk_free_bytes')).toBeGreaterThan(0);
  }
});

it('the health port shows the metrics of a node that is still looking for its cluster', async () => {
  using directory = temporaryDirectory();
  const [port = 0, own = 0, other = 0] = await freePorts(3);
  const address = `127.0.0.1:${own}`;
  const opening = Holdfast.open({
    ...quick,
    nodeId: 'a',
    listen: address,
    members: { a: address, b: `127.0.0.1:${other}` },
    dataDir: join(directory.path, 'data'),
    healthListen: `127.0.0.1:${port}`,
    readyTimeout: 3_000,
  });
  const refused = expect(opening).rejects.toMatchObject({ code: 'NOT_READY' });

  const page = await vi.waitFor(() => scrape(port, 'text/plain'), pollMsMax);
  await refused;

  const families = parseText(page.text);
  expect(totalOf(families, 'holdfast_node_has_leader', { node: 'a' })).toBe(0);
  expect(families.filter(({ name }) => !/^holdfast_(node|build)_/.test(name))).toEqual([]);
});
