import { expect, it } from 'vitest';
import { Holdfast } from '../../../src/index.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { quick } from '../../support/quick.ts';

it('one of several processes hosts the node, and another takes over when it closes, losing no lock', async () => {
  using directory = temporaryDirectory();
  const share = () => Holdfast.open({ ...quick, dataDir: directory.path, shared: true });
  await using first = await share();
  await using second = await share();
  await using third = await share();
  const others = [second, third];
  const roles = [first, ...others].map(({ role }) => role);
  const held = await Promise.all(others.map((provider, at) => provider.acquireLock(`lock ${at}`)));
  const ofHost = await first.acquireLock('of the host');
  const waiting = others[0]?.acquireLock('of the host');
  const taken = Promise.race(
    others.map((other) => new Promise<string>((resolve) => void other.on('role', (role) => resolve(role)))),
  );

  await first.close();
  const next = await waiting;

  expect(roles).toEqual(['host', 'client', 'client']);
  expect(await taken).toBe('host');
  expect(ofHost.isHeld).toBe(false);
  expect(next?.fencingToken).toBeGreaterThan(ofHost.fencingToken);
  expect(await Promise.all(held.map((handle) => handle.verify()))).toEqual([true, true]);
  expect(new Set(await Promise.all(others.map(async (each) => (await each.status()).role)))).toEqual(
    new Set(['leader']),
  );
  expect(others.map((each) => each.metrics().includes('holdfast_node_info')).sort()).toEqual([false, true]);
});
