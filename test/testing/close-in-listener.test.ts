import { expect, it } from 'vitest';
import { start } from './start.ts';

it.each(['node', 'client'])('closes a %s once if a listener for the loss closes it again', async (kind) => {
  const cluster = await start();
  const provider =
    kind === 'node' ? cluster.node(cluster.nodeIds.find((id) => id !== cluster.leader) ?? '') : cluster.client();
  const handle = await provider.acquireLock('x');
  let again: Promise<void> | undefined;
  handle.on('lost', () => {
    again = provider.close();
  });

  const closing = provider.close();
  await cluster.settle(closing, 100);

  expect(again).toBe(closing);
});

it('has one grace period if the end of a term asks for another', async () => {
  const cluster = await start();
  const app = cluster.client();
  let again: Promise<void> | undefined;
  const lead = (_: unknown, stop: AbortSignal): Promise<void> =>
    new Promise((resolve) =>
      stop.addEventListener('abort', () => {
        again = app.close({ gracePeriod: 20_000 });
        resolve();
      }),
    );
  const running = app.createElection('x').run({ lead });
  await cluster.advance(100);

  const closing = app.close({ gracePeriod: 20_000 });
  await cluster.settle(Promise.all([running, closing]), 100);

  expect(again).toBe(closing);
});
