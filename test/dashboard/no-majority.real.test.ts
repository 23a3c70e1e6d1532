import { afterAll, expect, it, vi } from 'vitest';
import type { LockDetails, LockPage, Overview, SessionPage } from '../../src/dashboard/answers.ts';
import { uiHandler } from '../../src/dashboard/index.ts';
import { pollMsMax } from '../support/waiting.ts';
import { ask, closeAll, serve, startCluster } from './site.ts';

afterAll(closeAll);

const polling = { timeout: pollMsMax, interval: 50 };

it.each([
  ['follower', 'a'],
  ['leader', 'b'],
])('a %s without a quorum shows its last known state, with the time if known, until it recovers', async (_, leader) => {
  const cluster = await startCluster();
  await cluster.node('b').transferLeader(leader);
  const base = await serve(uiHandler(cluster.node('b'), { hosts: [] }));
  await cluster.node('b').acquireLock('ledger');
  await ask<Overview>(base, 'overview');
  const before = Date.now();

  cluster.kill('a');
  cluster.kill('c');

  const { asOf } = await vi.waitFor(async () => {
    const overview = await ask<Overview>(base, 'overview');
    expect(overview.health).toMatchObject({
      level: 'bad',
      sentence: 'a and c do not answer: cannot tell whether locks are granted.',
    });
    // A leader reports its silent followers before it steps down.
    expect(overview.asOf.staleSince).not.toBeNull();
    return overview;
  }, polling);
  expect(asOf.staleSince).toBeGreaterThan(before - 6_000);
  expect(asOf.staleSince).toBeLessThan(asOf.now);
  const startedLate = await serve(uiHandler(cluster.node('b'), { hosts: [] }));
  expect((await ask<Overview>(startedLate, 'overview')).asOf.staleSince).toBe('unknown');
  const startedAt = performance.now();
  expect((await ask<LockPage>(base, 'locks')).locks).toMatchObject([{ name: 'ledger' }]);
  const lock = await ask<LockDetails>(base, 'lock', { name: 'ledger' });
  expect(lock).toMatchObject({ holding: 1, asOf: { staleSince: asOf.staleSince } });
  expect((await ask<SessionPage>(base, 'sessions')).matching).toBeGreaterThan(0);
  // A question to the quorum would take five seconds.
  expect(performance.now() - startedAt).toBeLessThan(4_000);

  await Promise.all([cluster.restart('a'), cluster.restart('c')]);

  await vi.waitFor(async () => {
    const { health, incidents } = await ask<Overview>(base, 'overview');
    expect(health.level).toBe('good');
    expect(incidents.flatMap(({ text }) => text)).toContainEqual(expect.stringMatching(/^ leads (again|in place of)/));
  }, polling);
});
