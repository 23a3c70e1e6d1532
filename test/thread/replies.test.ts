import { describe, expect, it } from 'vitest';
import { CompositeHandle } from '../../src/api/locks/composite.ts';
import type { SessionListener } from '../../src/gateway/index.ts';
import { silentLogger } from '../../src/platform/index.ts';
import type { AcquireOutcome } from '../../src/session/index.ts';
import { acquireParams } from '../acquire-params.ts';
import { Boundary, ttlMs } from './boundary.ts';

const ignore = (): void => undefined;

/** Opens a session without a pool. */
function openWith({ thread, time }: Boundary, listener: Partial<SessionListener>): void {
  const silent = { answered: ignore, beatAcknowledged: ignore, holdRevoked: ignore, revokeRequested: ignore };
  const request = { nonce: '', ttlMs, label: 'p', isHome: false };
  thread.gateway.open(request, { ...silent, contended: ignore, ended: ignore, ...listener }, ignore);
  time.advance(0);
}

describe('the replies of a thread', () => {
  it('keep their order, also if a listener asks for a delivery in the middle of one', () => {
    const boundary = new Boundary();
    const { thread, inner, time } = boundary;
    const seen: string[] = [];
    openWith(boundary, {
      holdRevoked: ({ name }) => {
        seen.push(`${name} is revoked`);
        thread.gateway.inbox.deliver();
      },
      beatAcknowledged: () => seen.push('acknowledged'),
    });
    boundary.block();
    inner.revoke({ name: 'x', token: 1 });
    inner.revoke({ name: 'y', token: 2 });
    time.advance(1);
    thread.gateway.beat(1, 1);
    time.advance(1);

    thread.gateway.inbox.deliver();

    expect(seen).toEqual(['x is revoked', 'y is revoked', 'acknowledged']);
  });

  it('show a forced release to isHeld, without a turn of the event loop', () => {
    const boundary = new Boundary();
    const hold = boundary.hold();
    boundary.block(3_000);
    boundary.inner.revoke(hold);
    boundary.time.advance(0);

    expect(hold.isHeld).toBe(false);
    expect(hold.loss?.reason).toBe('forced');
  });

  it('are read by a release, which is then no loss although the block was longer than the TTL', () => {
    const boundary = new Boundary();
    const hold = boundary.hold();
    boundary.block(2 * ttlMs);

    hold.release(ignore);

    expect(hold.loss).toBeUndefined();
  });

  it('are one change, so the listener of a loss sees a later one', () => {
    const boundary = new Boundary();
    const [x, y] = [boundary.hold('x'), boundary.hold('y')];
    const seen: boolean[] = [];
    x.listen({ jeopardy: ignore, recovered: ignore, lost: () => seen.push(y.isHeld) });
    boundary.block();
    for (const hold of [x, y]) {
      boundary.inner.revoke(hold);
      boundary.time.advance(1);
    }

    boundary.unblock();

    expect(seen).toEqual([false]);
  });

  it('hand over no grant whose session has ended in a later reply', () => {
    const boundary = new Boundary();
    const outcomes = boundary.acquire();
    boundary.block();
    boundary.inner.grant(1);
    boundary.time.advance(1);
    boundary.inner.listener.ended('expired');
    boundary.time.advance(1);

    boundary.unblock();

    expect(outcomes).toMatchObject([{ kind: 'failed', error: { code: 'SESSION_EXPIRED' } }]);
  });

  it('hand over no grant that isHeld has read in a block that then outlasts the session', () => {
    const boundary = new Boundary({ blockMsMax: 0 });
    const hold = boundary.hold('x');
    const outcomes = boundary.acquire({ name: 'y' });
    boundary.block();
    boundary.inner.grant(2);
    boundary.time.advance(1);
    expect(hold.isHeld).toBe(true);

    boundary.block(ttlMs);
    boundary.unblock();

    expect(outcomes).toMatchObject([{ kind: 'failed', error: { code: 'SESSION_EXPIRED' } }]);
  });

  it('hand over no grant after the caller of an earlier one has blocked beyond the deadline', () => {
    const boundary = new Boundary({ blockMsMax: 0 });
    const { inner, time } = boundary;
    boundary.acquire({ name: 'x' }, () => boundary.block(ttlMs));
    const outcomes = boundary.acquire({ name: 'y' });
    for (const { sequence } of inner.submitted)
      inner.listener.answered(sequence, { kind: 'granted', token: sequence, grantedAt: 0 });
    time.advance(0);

    boundary.unblock();

    expect(outcomes).toMatchObject([{ kind: 'failed', error: { code: 'SESSION_EXPIRED' } }]);
  });

  it('hand over a grant only after the callers of answers that its own check has read', () => {
    const boundary = new Boundary();
    const { inner, thread, time } = boundary;
    const order: string[] = [];
    // Stands for the continuation of a promise, which runs when the callback has returned.
    boundary.hold('x').release(() => thread.application.soon(() => order.push('released')));
    boundary.acquire({ name: 'y' }, () => order.push('granted'));
    boundary.block();
    inner.grant(2);
    time.advance(0);
    thread.gateway.inbox.deliver();
    inner.listener.answered(2, { kind: 'released' });
    time.advance(0);

    boundary.unblock();

    expect(order).toEqual(['released', 'granted']);
  });

  it('pass a local turn on only after the callers of answers that its check has read', () => {
    const boundary = new Boundary();
    const { pool, inner, thread, time } = boundary;
    const order: string[] = [];
    const params = acquireParams({ name: 'y', waits: true, limitMs: undefined });
    const first: AcquireOutcome[] = [];
    boundary.hold('x').release(() => thread.application.soon(() => order.push('released')));
    pool.acquireShared(params, (outcome) => first.push(outcome));
    pool.acquireShared(params, () => order.push('granted'));
    time.advance(0);
    inner.grant(2);
    time.advance(0);
    boundary.block();
    for (const outcome of first) if (outcome.kind === 'granted') outcome.hold.release(ignore);
    inner.listener.answered(2, { kind: 'released' });
    time.advance(0);

    boundary.unblock();

    expect(order).toEqual(['released', 'granted']);
  });

  it('keep a request to release for a caller that gets its grant after a block', () => {
    const boundary = new Boundary();
    const outcomes = boundary.acquire();
    const heard: string[] = [];
    boundary.block();
    boundary.inner.grant(1);
    boundary.inner.listener.revokeRequested({ name: 'x', token: 1, by: { actor: 'ann', reason: '', session: 2 } });
    boundary.time.advance(0);
    boundary.unblock();

    const listener = { jeopardy: ignore, recovered: ignore, lost: ignore };
    for (const outcome of outcomes) {
      if (outcome.kind === 'granted')
        outcome.hold.listen({ ...listener, revokeRequested: (by) => heard.push(by.actor) });
    }
    boundary.time.advance(0);

    expect(heard).toEqual(['ann']);
  });

  it('show a handle of several locks the loss of one that arrives while it checks the others', () => {
    const boundary = new Boundary();
    const [x, y] = [boundary.hold('x'), boundary.hold('y')];
    const first = {
      holds: [x],
      get isHeld() {
        const { isHeld } = x;
        if (isHeld) boundary.inner.revoke(x);
        boundary.time.advance(0);
        return isHeld;
      },
    };
    boundary.block();

    expect(new CompositeHandle([first, y] as never, silentLogger).isHeld).toBe(false);
  });

  it('give the reason deadline if the end of the session has arrived after the deadline', () => {
    const boundary = new Boundary({ blockMsMax: 0 });
    const hold = boundary.hold();
    boundary.block(ttlMs);
    boundary.inner.listener.ended('expired');
    boundary.time.advance(0);

    expect(hold.isHeld).toBe(false);
    expect(hold.loss?.reason).toBe('deadline');
  });

  it('have had their listeners called before isHeld reads the clock', () => {
    const boundary = new Boundary({ blockMsMax: 0 });
    const [x, y] = [boundary.hold('x'), boundary.hold('y')];
    x.listen({ jeopardy: ignore, recovered: ignore, lost: () => boundary.block(ttlMs) });
    boundary.block();
    boundary.inner.revoke(x);
    boundary.time.advance(0);

    expect(y.isHeld).toBe(false);
  });

  it('reach their listeners before isHeld reads the clock, even if they arrive while another listener runs', () => {
    const boundary = new Boundary({ blockMsMax: 0 });
    const [x, y, z] = [boundary.hold('x'), boundary.hold('y'), boundary.hold('z')];
    const revoke = (hold: typeof x) => {
      boundary.inner.revoke(hold);
      boundary.time.advance(0);
    };
    x.listen({ jeopardy: ignore, recovered: ignore, lost: () => revoke(z) });
    z.listen({ jeopardy: ignore, recovered: ignore, lost: () => boundary.block(ttlMs) });
    boundary.block();
    revoke(x);

    expect(y.isHeld).toBe(false);
  });

  it('leave no lock without a holder if they cancel the caller whose turn it is', () => {
    const boundary = new Boundary();
    const { pool, inner, time } = boundary;
    const outcomes: AcquireOutcome[] = [];
    const share = () =>
      pool.acquireShared(acquireParams({ name: 'y', waits: true, limitMs: undefined }), (each) => outcomes.push(each));
    const x = boundary.hold('x');
    share();
    const second = share();
    x.listen({ jeopardy: ignore, recovered: ignore, lost: (reason) => second.giveUp({ kind: 'abort', reason }) });
    time.advance(0);
    inner.grant(2);
    time.advance(0);
    for (const first of [...outcomes]) if (first.kind === 'granted') first.hold.release(ignore);
    boundary.block();
    inner.revoke(x);
    time.advance(0);

    boundary.unblock();
    // The caller waits this long for the answer to the release.
    boundary.time.advance(10);

    expect(outcomes.map(({ kind }) => kind)).toEqual(['granted', 'given-up']);
    expect(inner.submitted.at(-1)).toMatchObject({ kind: 'release', name: 'y' });
  });

  it('come before a timeout that is due after a block', () => {
    const boundary = new Boundary();
    const outcomes: unknown[] = [];
    boundary.hold().release((outcome) => outcomes.push(outcome));
    boundary.block();
    boundary.inner.listener.answered(2, { kind: 'released' });
    boundary.time.advance(2 * ttlMs);

    boundary.unblock();

    expect(outcomes).toEqual([{ kind: 'released' }]);
  });

  it('can cancel the timer that has delivered them', () => {
    const boundary = new Boundary();
    const seen: string[] = [];
    const timer = boundary.thread.gateway.clock.after(100, () => seen.push('timer'));
    openWith(boundary, { ended: () => seen.push('ended') && timer.cancel() });
    boundary.block();
    boundary.inner.listener.ended('expired');
    boundary.time.advance(200);

    boundary.unblock();

    expect(seen).toEqual(['ended']);
  });
});

describe.each([5_000, -5_000])('with the clock of the application %i ms ahead of the thread', (leadMs) => {
  it('a chain of heartbeats carries a hold through a block, also if nothing looks at it meanwhile', () => {
    const boundary = new Boundary({ leadMs });
    const hold = boundary.hold();
    boundary.block(50_000);

    boundary.unblock();

    expect(hold.isHeld).toBe(true);
  });

  it('a gap in the chain ends the hold, although later heartbeats were acknowledged', () => {
    const boundary = new Boundary({ leadMs });
    const hold = boundary.hold();
    const acknowledge = boundary.inner.withhold();
    boundary.block(9_001);
    acknowledge();
    boundary.time.advance(1);

    expect(hold.isHeld).toBe(false);
    expect(hold.loss?.reason).toBe('deadline');
  });

  it('the deadline counts from when the thread has sent its heartbeat, also after calls that it read late', () => {
    const boundary = new Boundary({ leadMs });
    const { thread, inner, time } = boundary;
    const hold = boundary.hold();
    thread.clock.pause();
    time.advance(600);
    boundary.block(300);
    thread.clock.unpause();
    const acknowledge = inner.withhold();
    time.advance(2_000);
    acknowledge();
    time.advance(0);

    expect(inner.beats).toEqual([2_500]);
    expect(hold.remainingMs).toBeCloseTo(2_500 + 9_000 - time.now, 2);
    expect(hold.remainingMs).toBeLessThanOrEqual(2_500 + 9_000 - time.now);
  });
});

describe('a session without holds in a fleet', () => {
  it('does not lapse in a block with a chain of heartbeats', () => {
    const boundary = new Boundary({ fleetTtlMs: ttlMs });
    boundary.acquire();
    boundary.block(50_000);

    boundary.unblock();

    expect(boundary.inner.ended).toEqual([]);
  });

  it('lapses at a gap in the chain, so its caller does not get a grant from after the gap', () => {
    const boundary = new Boundary({ fleetTtlMs: ttlMs });
    const outcomes = boundary.acquire();
    const acknowledge = boundary.inner.withhold();
    boundary.block(9_001);
    acknowledge();
    boundary.inner.grant(1);
    boundary.time.advance(1);

    boundary.unblock();

    expect(boundary.inner.ended).toEqual([1]);
    expect(outcomes).toEqual([]);
  });

  it('passes its wait on to a new session if it has expired in a block, as without a thread', () => {
    const boundary = new Boundary({ fleetTtlMs: ttlMs, blockMsMax: 0 });
    const outcomes = boundary.acquire();
    boundary.block(ttlMs);
    boundary.inner.listener.ended('expired');
    boundary.time.advance(0);

    boundary.unblock();

    expect(outcomes).toEqual([]);
    expect(boundary.inner.submitted.map(({ kind }) => kind)).toEqual(['acquire', 'acquire']);
  });

  it('does not pass its wait on to a cluster that has replaced its own during the block', () => {
    const boundary = new Boundary({ fleetTtlMs: ttlMs });
    const { thread, inner, time } = boundary;
    const outcomes = boundary.acquire();
    boundary.block(3_000);
    thread.clock.suspend();
    time.advance(60_000);
    thread.clock.resume();
    inner.clusterId = 'second';
    inner.listener.ended('unknown');
    time.advance(1);

    boundary.unblock();

    expect(outcomes).toMatchObject([{ kind: 'failed', error: { code: 'SESSION_EXPIRED', outcome: 'unknown' } }]);
  });
});

describe('a suspend during a block', () => {
  it('puts a hold in doubt until a heartbeat from after it is acknowledged', () => {
    const boundary = new Boundary();
    const { thread, inner, time } = boundary;
    const hold = boundary.hold();
    boundary.block(5_000);
    thread.clock.suspend();
    time.advance(3_000);
    thread.clock.resume();
    const acknowledge = inner.withhold();

    expect(hold.isHeld).toBe(false);
    time.advance(1);
    acknowledge();
    time.advance(1);
    expect(hold.isHeld).toBe(true);
  });
});

it('a release that finds the hold lost reports only the loss, and no event that waited during the block', () => {
  const boundary = new Boundary();
  const hold = boundary.hold();
  const seen: string[] = [];
  const note = (event: string) => () => void seen.push(event);
  hold.listen({ jeopardy: note('jeopardy'), recovered: ignore, contended: note('contended'), lost: note('lost') });
  hold.watch();
  boundary.time.advance(0);
  boundary.inner.withhold();
  boundary.block();
  boundary.inner.listener.contended({ name: hold.name, token: hold.token });
  boundary.time.advance(ttlMs);

  hold.release(({ kind }) => seen.push(`release: ${kind}`));

  expect(seen).toEqual(['lost', 'release: lost']);
});
