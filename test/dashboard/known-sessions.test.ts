import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { Dashboard } from '../../src/dashboard/dashboard.ts';
import { type Clock, systemClock } from '../../src/platform/index.ts';
import { createTestCluster, type TestCluster } from '../../src/testing/public.ts';
import { pollMsMax } from '../support/waiting.ts';
import { closeAll, closeAtEnd, startCluster } from './site.ts';

afterAll(closeAll);

const polling = { timeout: pollMsMax, interval: 20 };

let cluster: TestCluster;

beforeAll(async () => {
  cluster = await startCluster(1);
});

/** A dashboard whose node lists 6,000 more sessions than it has. `skip` makes all that the dashboard has read outdated. */
function crowdedDashboard() {
  const node = cluster.node('a');
  const list = Object.getPrototypeOf(node).sessions.bind(node);
  const sessions = vi.spyOn(node, 'sessions').mockClear();
  sessions.mockImplementation(async (options) => {
    const real = await list(options);
    const more = Array.from({ length: 6_000 }, (_, at) => ({
      ...real.sessions[0],
      session: 1_000_000 + at,
      label: `worker-${at}`,
      holds: at === 5_999 ? 2 : 0,
      waiters: at === 4_321 ? 1 : 0,
    }));
    return { ...real, sessions: [...real.sessions, ...more] };
  });
  let skippedMs = 0;
  const clock: Clock = { ...systemClock, now: () => systemClock.now() + skippedMs };
  const skip = () => {
    skippedMs += 11_000;
  };
  return { dashboard: new Dashboard(node, clock, { canOperate: false }), sessions, skip };
}

it('the TTL of a holder is known whose session is younger than the list of thousands', async () => {
  const { dashboard } = crowdedDashboard();
  await cluster.client('old').acquireLock('old');
  await dashboard.sessions('');

  await cluster.client('young').acquireLock('young');

  // With a longer limit, the regular refresh of the list would satisfy the test.
  await vi.waitFor(async () => expect((await dashboard.lock('young')).holders).toMatchObject([{ ttlMs: 10_000 }]), {
    ...polling,
    timeout: 2_000,
  });
});

it('locks are shown without a list of all sessions, once the TTLs of their holders are known', async () => {
  const { dashboard, sessions, skip } = crowdedDashboard();
  await cluster.client('steady').acquireLock('steady');
  await dashboard.locks('steady', undefined);
  sessions.mockClear();

  skip();

  expect((await dashboard.locks('steady', undefined)).locks).toMatchObject([{ holder: { ttlMs: 10_000 } }]);
  expect(sessions).not.toHaveBeenCalled();
});

it('of thousands of sessions, those that wait and hold most are shown first', async () => {
  const { dashboard } = crowdedDashboard();
  await cluster.client('first').acquireLock('first');

  const { sessions, matching } = await dashboard.sessions('WORKER');

  expect(matching).toBe(6_000);
  expect(sessions).toHaveLength(100);
  expect(sessions.slice(0, 3).map(({ label }) => label)).toEqual(['worker-4321', 'worker-5999', 'worker-0']);
});

it('after a change of the cluster, a session is not taken for the former one with its number', async () => {
  const [former, next] = await Promise.all(
    [60_000, 20_000].map(async (sessionTtl) => {
      const each = await createTestCluster({ nodes: 1, time: 'real', seed: sessionTtl, sessionTtl });
      closeAtEnd(() => each.close());
      await each.client(`billing-${sessionTtl}`).acquireLock('ledger');
      return each.node('a');
    }),
  );
  if (former === undefined || next === undefined) throw new Error('a cluster is missing');
  let serving = former;
  const provider = new Proxy(former, { get: (_, name) => Reflect.get(serving, name).bind(serving) });
  const dashboard = new Dashboard(provider, systemClock, { canOperate: false });
  const holder = async () => (await dashboard.locks('ledger', undefined)).locks[0]?.holder;
  const before = await holder();

  serving = next;

  expect(before).toMatchObject({ ttlMs: 60_000, label: 'billing-60000' });
  expect(await holder()).toMatchObject({ session: before?.session, ttlMs: 20_000, label: 'billing-20000' });
});
