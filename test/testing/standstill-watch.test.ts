import { expect, it } from 'vitest';
import { StandstillWatch } from '../../src/testing/standstill-watch.ts';
import { VirtualClock } from '../api/virtual-clock.ts';
import { start } from './start.ts';

it('a test learns before its time limit that virtual time stands still while a call waits', () => {
  const clock = new VirtualClock();
  const warnings: string[] = [];
  let now = 0;
  let isWaiting = false;
  new StandstillWatch({ clock, progress: () => now, isWaiting: () => isWaiting, warn: (text) => warnings.push(text) });

  clock.pass(60_000);
  isWaiting = true;
  for (let step = 0; step < 10; step += 1) {
    clock.pass(1_900);
    now += 1;
  }
  expect(warnings).toEqual([]);

  clock.pass(4_500);
  expect(warnings).toEqual([expect.stringContaining('cluster.settle(promise)')]);
  clock.pass(60_000);
  expect(warnings).toHaveLength(1);
});

it('a provider reports whether it has waiting calls', async () => {
  const cluster = await start({ nodes: 1 });
  const node = cluster.node('a');
  const handle = await node.acquireLock('x');
  const before = node.isWaiting;

  const next = node.acquireLock('x');
  const meanwhile = node.isWaiting;
  await handle.release();
  await next;

  expect([before, meanwhile, node.isWaiting]).toEqual([false, true, false]);
});
