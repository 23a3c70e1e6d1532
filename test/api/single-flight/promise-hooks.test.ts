import { AsyncLocalStorage } from 'node:async_hooks';
import { expect, it, onTestFinished, vi } from 'vitest';
import { start } from '../../testing/start.ts';

// On Node.js 20, every promise of the process is slower while a storage is enabled.
it('a single flight disables its async storage when the last work has ended', async () => {
  const cluster = await start({ nodes: 1 });
  const node = cluster.node('a');
  const run = vi.spyOn(AsyncLocalStorage.prototype, 'run');
  const disable = vi.spyOn(AsyncLocalStorage.prototype, 'disable');
  onTestFinished(() => void vi.restoreAllMocks());

  const outer = node.singleFlight('outer', async () => {
    await node.singleFlight('inner', () => undefined);
    return disable.mock.calls.length;
  });

  expect(await cluster.settle(outer)).toEqual({ ran: true, value: 0 });
  expect(disable.mock.contexts).toEqual([...new Set(run.mock.contexts)]);
});
