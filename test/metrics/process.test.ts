import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { getHeapStatistics } from 'node:v8';
import { afterAll, expect, it } from 'vitest';
import { Holdfast } from '../../src/index.ts';
import { measureMemory } from '../../src/platform/index.ts';
import { Authority } from '../support/authority.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { quick } from '../support/quick.ts';
import { parseText, totalOf } from './parse-text.ts';

const authority = new Authority();
afterAll(() => authority.remove());

it('a node with TLS reports when its certificate expires', async () => {
  using directory = temporaryDirectory();
  const { directory: tls, cert } = authority.issue('a', { names: ['URI:holdfast:node:a', 'IP:127.0.0.1'], days: 7 });
  await using node = await Holdfast.open({ ...quick, nodeId: 'a', tls, dataDir: join(directory.path, 'data') });

  const expiry = totalOf(parseText(node.metrics()), 'holdfast_node_certificate_expiry_timestamp_seconds');

  expect(expiry).toBe(Date.parse(new X509Certificate(readFileSync(cert)).validTo) / 1_000);
});

it('a node reports the heap usage of its process', async () => {
  using directory = temporaryDirectory();
  await using node = await Holdfast.open({ ...quick, dataDir: join(directory.path, 'data') });

  const families = parseText(node.metrics());
  const limit = totalOf(families, 'holdfast_node_heap_limit_bytes');

  expect(limit).toBe(measureMemory().heap.limitBytes);
  expect(limit).toBeLessThan(getHeapStatistics().heap_size_limit);
  expect(totalOf(families, 'holdfast_node_heap_used_bytes')).toBeGreaterThan(1_000_000);
  expect(totalOf(families, 'holdfast_node_heap_used_bytes')).toBeLessThan(limit ?? 0);
});
