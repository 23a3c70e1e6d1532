import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { ScalingFigure, ScalingSettings } from './messages.ts';
import { type Shape, shapes } from './shapes.ts';

// One node of the test cluster has no disk and no network, whose costs would hide those that grow with the size.

const { root }: ScalingSettings = JSON.parse(process.argv[2] ?? '{}');
process.once('disconnect', () => process.exit(1));

const { createTestCluster }: typeof import('../../src/testing/public.ts') = await import(
  pathToFileURL(join(root, 'dist/src/testing/public.js')).href
);

const [few, many] = [500, 5_000];

/** The best one counts, because the others also contain the work of V8's compiler. */
const attempts = 4;

/** Microseconds of processor time for each hold or waiter. Every size has the same number of them in all. */
async function costOf(shape: Shape, size: number): Promise<number> {
  await using cluster = await createTestCluster({ nodes: 1 });
  const before = process.cpuUsage();
  for (let done = 0; done < many; done += size) await cluster.settle(shape.cycle(cluster.node('a'), size));
  const { user, system } = process.cpuUsage(before);
  return (user + system) / many;
}

async function figuresOf(shape: Shape): Promise<readonly ScalingFigure[]> {
  let [withFew, withMany] = [Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY];
  for (let attempt = 0; attempt < attempts; attempt += 1) {
    withFew = Math.min(withFew, await costOf(shape, few));
    withMany = Math.min(withMany, await costOf(shape, many));
  }
  const point = shape.name;
  return [
    { point, figure: `CPU each, ${few}`, unit: 'us', value: withFew },
    { point, figure: `CPU each, ${many}`, unit: 'us', value: withMany },
    { point, figure: 'growth', unit: '', value: withMany / withFew },
  ];
}

const figures: ScalingFigure[] = [];
for (const shape of shapes) figures.push(...(await figuresOf(shape)));
process.send?.(figures);
process.removeAllListeners('disconnect');
process.disconnect?.();
