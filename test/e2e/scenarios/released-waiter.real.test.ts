import { expect, it } from 'vitest';
import { lastRelease } from '../../formats/last-release.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { TcpProxy } from '../../support/proxy.ts';
import { until } from '../../support/waiting.ts';
import { builtRelease, commitOf, entryOf } from '../released-build.ts';

it('a client of the last release is passed over, and returns to its place', async (context) => {
  const released = await builtRelease(commitOf[lastRelease]);
  if ('missing' in released) return context.skip(released.missing);
  const { Holdfast } = await entryOf(released.root);
  await using cluster = await ProcessCluster.prepare(['a']);
  await using proxy = await TcpProxy.to(Number(cluster.addressOf('a').split(':')[1]));
  // Otherwise the client would learn a way around the proxy.
  cluster.start('a', { flags: ['--advertise', proxy.address] });
  await using client = await cluster.connect();
  await using former = await Holdfast.connect({ endpoints: [proxy.address], sessionTtl: 60_000 });
  const first = async () => (await client.inspect('job')).queue[0];
  const kept = await former.acquireLock('kept');
  const held = await client.acquireLock('job');
  const waiting = former.acquireLock('job');
  const { session } = await until('it waits', first);

  proxy.refuse();
  await until('it is marked', async () => (await first())?.disconnected);
  await held.release();
  const passing = await client.acquireLock('job');
  expect(await first()).toMatchObject({ session, disconnected: 'passed-over' });
  proxy.heal();
  await passing.release();

  expect((await waiting).fencingToken).toBe(passing.fencingToken + 1);
  expect(kept.isHeld).toBe(true);
});
