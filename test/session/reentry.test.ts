import { describe, expect, it } from 'vitest';
import { codeOf, start } from '../testing/start.ts';
import { ScriptedProcess } from './sending/scripted-process.ts';

const again = { parts: [{ name: 'held', mode: 'X', permits: 1, limit: 0 }], owner: 'ann', reenters: true } as const;

const losses = {
  session: (p: ScriptedProcess) => p.gateway.listener.ended('expired'),
  force: (p: ScriptedProcess) => p.gateway.revoke(p.hold),
};

describe('a reentry that is called while its hold is held', () => {
  it.each([
    { loss: 'session', isGuarded: false, code: 'SESSION_EXPIRED' },
    { loss: 'force', isGuarded: false, code: 'LOCK_LOST' },
    { loss: 'session', isGuarded: true, code: 'FENCED' },
    { loss: 'force', isGuarded: true, code: 'FENCED' },
  ] as const)('is never sent after a loss by $loss, and fails with $code', ({ loss, isGuarded, code }) => {
    const p = new ScriptedProcess();
    p.gateway.reroute('down');
    const call = p.acquire('held', { ...again, guard: isGuarded ? p.hold : undefined });

    losses[loss](p);
    p.gateway.reroute('open');
    p.clock.pass(0);

    expect(call.outcome).toMatchObject({ error: { code, outcome: 'not-applied' } });
    expect(p.sent).not.toContain('acquire held');
  });

  it('is cancelled by the signal of that hold when the session ends', async () => {
    const cluster = await start({ nodes: 1 });
    const [client, options] = [cluster.client('app'), { owner: 'ann', reentrant: true }];
    const { signal } = await cluster.settle(client.acquireLock('x', options));
    cluster.isolate('app');
    await cluster.advance(5_000);

    expect(await cluster.settle(codeOf(client.acquireLock('x', { ...options, signal })))).toBe('CANCELLED');
  });

  it('releases a new hold that arrives before the news of the loss', () => {
    const p = new ScriptedProcess();
    const call = p.acquire('held', again);

    p.grantAll();

    expect(call.outcome).toMatchObject({ error: { code: 'LOCK_LOST', outcome: 'unknown' } });
    expect(p.take()).toMatchObject([{ kind: 'release', token: p.hold.token + 1 }]);
  });

  it('leaves the queue of the lock, and releases a grant that crosses its cancel', () => {
    const p = new ScriptedProcess();
    const call = p.acquire('held', again);
    const request = p.take();

    p.answer(request, { kind: 'queued' });
    expect(call.outcome).toMatchObject({ error: { code: 'LOCK_LOST' } });
    p.grantAll(request);

    expect(p.sent).toEqual(['cancel', 'release held']);
  });

  it.each([
    ['enters it although its last handle is released meanwhile', 0, { kind: 'granted' }],
    ['fails if the cluster has executed that release first', 1, { error: { code: 'NOT_HELD' } }],
  ])('%s', (_, later, expected) => {
    const p = new ScriptedProcess();
    const call = p.acquire('held', again);
    const request = p.take();
    p.hold.release(() => undefined);
    p.answer(p.take(), { kind: 'released' });

    p.answer(request, { kind: 'granted', token: p.hold.token + later, grantedAt: 0 });

    expect(call.outcome).toMatchObject(expected);
  });

  it.each([
    { end: 'a release', isReleased: true, isForced: false, code: 'NOT_HELD' },
    { end: 'an unknown cause', isReleased: false, isForced: false, code: 'LOCK_LOST' },
    { end: 'a release and force', isReleased: true, isForced: true, code: 'LOCK_LOST' },
  ])('fails with $code if an extension is refused after $end', ({ isReleased, isForced, code }) => {
    const p = new ScriptedProcess();
    const bounded = { ...again, parts: [{ ...again.parts[0], name: 'x' }], options: { holdMsMax: 5_000 } };
    const first = p.acquire('x', bounded);
    p.grantAll();
    if (first.outcome?.kind !== 'granted') throw new Error('the lock was not granted');
    const { hold } = first.outcome;
    p.answer(p.take(), { kind: 'begun' });
    hold.extend(8_000, () => undefined);
    const extension = p.take();
    const call = p.acquire('x', bounded);
    const request = p.take();

    if (isReleased) hold.release(() => undefined);
    p.answer(p.take(), { kind: 'released' });
    p.answer(extension, { kind: 'not-held' });
    if (isForced) p.gateway.revoke(hold);
    p.grantAll(request);

    expect(extension).toMatchObject([{ kind: 'extend' }]);
    expect(call.outcome).toMatchObject({ error: { code } });
  });

  describe.each([
    { lock: 'another holder', answer: { kind: 'queued' } },
    { lock: 'no holder', answer: { kind: 'granted', token: 1_000, grantedAt: 0 } },
  ] as const)('and finds $lock after the maxHold of that hold', ({ answer }) => {
    it.each([
      { release: 'is still on its way', isConfirmed: false, error: { code: 'LOCK_LOST', reason: 'overdue' } },
      { release: 'was executed first', isConfirmed: true, error: { code: 'NOT_HELD' } },
    ])('fails with $error.code if the release $release', ({ isConfirmed, error }) => {
      const p = new ScriptedProcess();
      const bounded = { ...again, parts: [{ ...again.parts[0], name: 'x' }], options: { holdMsMax: 5_000 } };
      const first = p.acquire('x', bounded);
      p.grantAll();
      if (first.outcome?.kind !== 'granted') throw new Error('the lock was not granted');
      p.answer(p.take(), { kind: 'begun' });
      const call = p.acquire('x', bounded);
      const request = p.take();
      first.outcome.hold.release(() => undefined);
      if (isConfirmed) p.answer(p.take(), { kind: 'released' });
      p.clock.pass(5_000);

      p.answer(request, answer);

      expect(call.outcome).toMatchObject({ error });
    });
  });

  it('fails at the maxHold of that hold and leaves the lock free, while a later call gets a new hold', async () => {
    const cluster = await start({ nodes: 1 });
    const [client, options] = [cluster.client('app'), { owner: 'ann', reentrant: true }];
    const outer = await cluster.settle(client.acquireLock('x', { ...options, maxHold: 2_000 }));
    await cluster.advance(10);
    cluster.isolate('app');

    expect(await cluster.settle(codeOf(client.acquireLock('x', options)), 2_000)).toBe('LOCK_LOST');
    await cluster.advance(1_000);
    cluster.heal();
    await cluster.advance(3_000);

    expect((await cluster.settle(client.inspect('x'))).holders).toEqual([]);
    expect((await cluster.settle(client.acquireLock('x', options))).fencingToken).toBeGreaterThan(outer.fencingToken);
  });
});
