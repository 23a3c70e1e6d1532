import { expect, it, vi } from 'vitest';
import { freePorts } from '../support/ports.ts';
import { Serving } from '../support/serving.ts';
import { until } from '../support/waiting.ts';
import { needsPosix } from '../systems.ts';

vi.setConfig({ testTimeout: 60_000 });

/** Starts one node that serves on for this time after a stop signal. */
async function start(drain: string): Promise<{ serving: Serving; readiness: () => Promise<number | undefined> }> {
  const [port] = await freePorts(1);
  const serving = await Serving.of(['a'], ['--drain', drain, '--health-listen', `127.0.0.1:${port}`]);
  // A node leads before its start is complete. Until then, a signal ends it without a drain.
  await until('the end of the start', () => serving.node('a').out.some((line) => line.includes('node a is ready')));
  const readiness = async (): Promise<number | undefined> =>
    await fetch(`http://127.0.0.1:${port}/readyz`).then(
      ({ status }) => status,
      () => undefined,
    );
  return { serving, readiness };
}

it('a stopping node is no longer ready, but serves until the drain ends', async () => {
  needsPosix('SIGTERM');
  const { serving, readiness } = await start('3s');
  await using _ = serving;
  await using client = await serving.connect();
  expect(await readiness()).toBe(200);

  const end = serving.node('a').kill('SIGTERM');
  await until('an answer that sends clients elsewhere', async () => (await readiness()) === 503);

  await using newcomer = await serving.connect();
  await newcomer.createLock('report').use(() => undefined);
  await client.createLock('report').use(() => undefined);
  expect(await end).toBe(0);
});

it('a second signal ends the drain at once', async () => {
  needsPosix('SIGTERM');
  const { serving, readiness } = await start('1h');
  await using _ = serving;
  const node = serving.node('a');
  node.signal('SIGTERM');
  await until('an answer that sends clients elsewhere', async () => (await readiness()) === 503);

  expect(await node.kill('SIGTERM')).toBe(143);
});
