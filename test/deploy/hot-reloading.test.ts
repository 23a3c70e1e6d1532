import { once } from 'node:events';
import { runInThisContext } from 'node:vm';
import { expect, it, onTestFinished } from 'vitest';
import { Holdfast, type HoldfastNode } from '../../src/index.ts';
import { blocksOf, document } from '../docs/markdown.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { until } from '../support/waiting.ts';

it('a reloaded module of the manual keeps its node and its locks, and its new version leads', async () => {
  const dataDir = temporaryDirectory({ removedBy: onTestFinished }).path;
  const source = blocksOf(document('docs/hot-reloading.md'))
    .map(({ code }) => code.replace(/^import .*|^export /gm, '').replace("'./.data/dev'", 'dataDir'))
    .join('\n');
  const run = runInThisContext(`async ({ Holdfast, globalThis, dataDir, lead }) => { ${source} return node; }`);
  const globals = {};
  const steps: string[] = [];
  const load = (version: string): Promise<HoldfastNode> => {
    const lead = async (_: unknown, stop: AbortSignal): Promise<void> => {
      steps.push(`${version} leads`);
      if (!stop.aborted) await once(stop, 'abort');
      steps.push(`${version} stops`);
    };
    return run({ Holdfast, globalThis: globals, dataDir, lead });
  };
  const node = await load('old');
  onTestFinished(() => node.close({ gracePeriod: 5_000 }));
  await using handle = await node.acquireLock('invoices');
  await until('the old version to lead', () => steps.includes('old leads'));

  expect(await load('new')).toBe(node);

  await until('the new version to lead', () => steps.includes('new leads'));
  expect(steps).toEqual(['old leads', 'old stops', 'new leads']);
  expect(handle.isHeld).toBe(true);
});
