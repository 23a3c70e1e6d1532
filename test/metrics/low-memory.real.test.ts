import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { freshDirectory, metricIn, programOf } from '../host/thread/threads.ts';
import { quick } from '../support/quick.ts';

/** Keeps 48 MiB, and collects until the log says so. */
const filling = `
  const quiet = () => {};
  let warning;
  const warn = (_fields, text) => text.startsWith('memory') && (warning = text);
  const node = await Holdfast.open({ ...given, logger: { debug: quiet, info: quiet, error: quiet, warn } });
  globalThis.kept = Array.from({ length: 48 }, () => new Array(2 ** 17).fill(0.5));
  while (warning === undefined) await new Promise((resolve) => setTimeout(resolve, 100)).then(gc);
  console.log(JSON.stringify({ warning, metrics: node.metrics() }));
  await node.close();
`;

it.each([false, true])('a node reports the old space, and warns before it is full (thread: %s)', async (thread) => {
  const given = { ...quick, thread, dataDir: await freshDirectory() };
  const env = { ...process.env, NODE_OPTIONS: '--max-old-space-size=72 --max-semi-space-size=2' };

  const { stdout } = await promisify(execFile)(process.execPath, ['--expose-gc', ...programOf(filling, given)], {
    env,
    timeout: 60_000,
  });

  const { warning, metrics } = JSON.parse(stdout);
  expect(warning).toMatch(/the heap of this process uses \d+ of 72 MiB/);
  expect(metricIn(metrics, 'holdfast_node_heap_limit_bytes')).toBe(72 * 2 ** 20);
  expect(metricIn(metrics, 'holdfast_node_application_heap_limit_bytes')).toBe(thread ? 72 * 2 ** 20 : undefined);
});
