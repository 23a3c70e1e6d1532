import { describe, expect, it, onTestFinished } from 'vitest';
import { Holdfast } from '../../../../src/index.ts';
import { freeAddress } from '../../../support/ports.ts';
import { Subprocess } from '../../../support/subprocess.ts';
import {
  blockUntil,
  closedAfterTest,
  freshDirectory,
  metricIn,
  openNode,
  programOf,
  whileBlocked,
} from '../threads.ts';

const sessionTtl = 3_000;

describe('a holder that blocks its event loop', () => {
  it('keeps its lock beyond the TTL, and sees a forced release without a turn of the loop', async () => {
    const listen = await freeAddress();
    const options = { sessionTtl, thread: true, maxEventLoopBlock: 120_000 };
    const node = await openNode({ ...options, listen });
    const client = await closedAfterTest(Holdfast.connect({ ...options, endpoints: [listen] }));
    const handles = [await node.acquireLock('a'), await client.acquireLock('b'), await client.acquireLock('forced')];
    const endAt = performance.now() + 1.2 * sessionTtl;

    blockUntil(() => performance.now() > endAt);
    const areFree = whileBlocked(
      `const other = await Holdfast.connect(given);
      console.log([await other.tryAcquireLock('a'), await other.tryAcquireLock('b')].map(Boolean).join());
      await other.forceRelease('forced', { actor: 'operator', reason: 'a test' });
      await other.close();`,
      { endpoints: [listen] },
    );
    blockUntil(() => handles[2]?.isHeld === false);

    expect([areFree, ...handles.map(({ isHeld }) => isHeld)]).toEqual(['false,false', true, true, false]);
    expect(() => handles[2]?.assertHeld()).toThrow(
      expect.objectContaining({ by: { actor: 'operator', reason: 'a test' } }),
    );
    await Promise.all(handles.slice(0, 2).map((handle) => handle.release()));
  });

  it('loses its lock after the limit, lets another process get it, and then fails /livez', async () => {
    const [listen, healthListen] = [await freeAddress(), await freeAddress()];
    const maxEventLoopBlock = 4_000;
    const node = await openNode({ listen, healthListen, sessionTtl, maxEventLoopBlock });
    const handle = await node.acquireLock('job');
    const blockedAt = performance.now();
    const isAlive = (await fetch(`http://${healthListen}/livez`)).ok;

    blockUntil(() => !handle.isHeld);
    const heldMs = performance.now() - blockedAt;
    const seen = whileBlocked(
      `const other = await Holdfast.connect({ endpoints: [given.listen] });
      const { fencingToken } = await other.acquireLock('job');
      const get = (path) => fetch('http://' + given.healthListen + path);
      while ((await get('/livez')).ok) await new Promise((resolve) => setTimeout(resolve, 100));
      const [{ checks }, metrics] = [await (await get('/livez')).json(), await (await get('/metrics')).text()];
      console.log(JSON.stringify({ fencingToken, checks, metrics }));
      await other.close();`,
      { listen, healthListen },
    );

    const { fencingToken, checks, metrics } = JSON.parse(seen);
    expect(isAlive).toBe(true);
    expect(heldMs).toBeGreaterThan(maxEventLoopBlock);
    expect(fencingToken).toBeGreaterThan(handle.fencingToken);
    expect(checks.filter(({ ok }: { ok: boolean }) => !ok)).toMatchObject([{ name: 'application-loop' }]);
    expect(metricIn(metrics, 'holdfast_node_application_loop_blocked_seconds')).toBeGreaterThan(4);
    expect(metricIn(metrics, 'holdfast_node_is_leader')).toBe(1);
    expect(await node.createLock('later').use(() => 'served')).toBe('served');
  });

  it('keeps its lock when another process takes over the shared node', async () => {
    const options = { dataDir: await freshDirectory(), shared: true, sessionTtl: 15_000 } as const;
    const startHost = () => {
      const child = new Subprocess(programOf("await Holdfast.open(given); console.log('open');", options));
      onTestFinished(async () => void (await child.kill()));
      return child;
    };
    const first = startHost();
    await first.nextLine();
    const holder = await closedAfterTest(Holdfast.open({ ...options, thread: true, maxEventLoopBlock: 120_000 }));
    const handle = await holder.acquireLock('job');

    first.signal('SIGKILL');
    // No heartbeat that the first host has acknowledged reaches so far.
    const extendedTo = performance.now() + options.sessionTtl;
    startHost();
    blockUntil(() => !handle.isHeld || performance.now() + handle.remaining() > extendedTo);

    expect(handle.isHeld).toBe(true);
    await handle.release();
    expect(holder.role).toBe('client');
  });
});

it('events begin at the call, although the application blocks its event loop right after it', async () => {
  const listen = await freeAddress();
  const node = await openNode({ listen });

  const events = node.events({ prefix: 'job' });
  whileBlocked("await (await Holdfast.connect(given)).acquireLock('job/during'); process.exit(0);", {
    endpoints: [listen],
  });
  await node.acquireLock('job/after');

  expect((await events.next()).value).toMatchObject({ kind: 'granted', name: 'job/during' });
  await events.return?.();
});
