import { expect, it } from 'vitest';
import { codeOf, start } from '../start.ts';

it('close() in a test cluster needs no settle, even if the function of use awaits it', async () => {
  const cluster = await start({ nodes: 1 });
  const holder = cluster.client();

  const outcome = await codeOf(holder.createLock('x').use(() => holder.close()));

  expect(outcome).toBe('LOCK_LOST');
  await cluster.settle(cluster.node('a').acquireLock('x'));
});
