import { describe, expect, it } from 'vitest';
import type { ReleaseOutcome } from '../../src/session/requests/reply-handler.ts';
import { type PendingAcquire, simulatedProcesses, ttlMs } from './process.ts';

describe('loss', () => {
  it('marks all holds of the session as lost before the first listener is called', () => {
    const { clock, cluster, process } = simulatedProcesses();
    const a = process();
    const asked = [a.acquire('x'), a.acquire('y')];
    clock.pass(10);
    const heldDuring: boolean[] = [];
    const [first, second] = asked.map((each) => each.hold);
    first?.listen({
      jeopardy: () => undefined,
      recovered: () => undefined,
      lost: () => heldDuring.push(second?.isHeld ?? true),
    });

    const session = cluster.table.views.sessions()[0]?.session ?? 0;
    cluster.closeSession(session);
    clock.pass(10);

    expect(heldDuring).toEqual([false]);
  });

  it('fails waiting requests with SESSION_EXPIRED, and the next acquire has a new session', () => {
    const { clock, process } = simulatedProcesses();
    const other = process();
    const taken = other.acquire('taken');
    const a = process();
    clock.pass(10);
    a.acquire('x');
    const waiting = a.acquire('taken');
    clock.pass(10);
    a.gateway.cut();
    clock.pass(11_000);
    a.gateway.heal();

    const again = a.acquire('x');
    clock.pass(20);

    expect(taken.hold.isHeld).toBe(true);
    expect(waiting.summary).toBe('failed:SESSION_EXPIRED');
    expect(again.summary).toBe('granted');
  });

  it('lets a listener acquire again at once, in a new session', () => {
    const { clock, cluster, process } = simulatedProcesses();
    const a = process();
    const asked = a.acquire('x');
    clock.pass(10);
    let again: PendingAcquire | undefined;
    asked.hold.listen({
      jeopardy: () => undefined,
      recovered: () => undefined,
      lost: () => {
        again = a.acquire('x');
      },
    });

    cluster.closeSession(cluster.table.views.sessions()[0]?.session ?? 0);
    clock.pass(20);

    expect(again?.summary).toBe('granted');
  });

  it('by the deadline ends the session in the cluster as soon as the cluster is reachable', () => {
    const { clock, process, holders } = simulatedProcesses();
    const a = process();
    a.acquire('x');
    clock.pass(10);
    a.gateway.cut();
    clock.pass(9_100);
    expect(a.events).toEqual(['jeopardy', 'lost:deadline']);

    a.gateway.heal();
    clock.pass(10);

    expect(holders('x')).toEqual([]);
  });
});

describe('giving up', () => {
  it('before there is a session changes nothing', () => {
    const { clock, process } = simulatedProcesses();
    const a = process();
    a.gateway.cut();

    const asked = a.acquire('x', { limitMs: 100 });
    clock.pass(100);

    expect(asked.summary).toBe('given-up:timeout:not-applied');
  });

  it('takes the request out of the queue', () => {
    const { clock, cluster, process } = simulatedProcesses();
    process().acquire('x');
    clock.pass(10);
    const a = process();
    a.acquire('warm');
    clock.pass(10);

    const asked = a.acquire('x', { limitMs: 100 });
    clock.pass(110);

    expect(asked.summary).toBe('given-up:timeout:not-applied');
    expect(cluster.table.views.inspect('x')?.waiting).toBe(0);
  });

  it('releases a grant that was faster than the cancel', () => {
    const { clock, process, holders } = simulatedProcesses();
    const other = process().acquire('x');
    const a = process();
    a.acquire('warm');
    clock.pass(10);
    const asked = a.acquire('x');
    clock.pass(48);

    other.hold.release(() => undefined);
    clock.pass(1.5);
    asked.acquisition.giveUp({ kind: 'timeout' });
    clock.pass(1);
    const grantedTo = holders('x').length;
    clock.pass(50);

    expect(grantedTo).toBe(1);
    expect(asked.summary).toBe('given-up:timeout:applied');
    expect(holders('x')).toEqual([]);
  });

  it('without a quorum settles 10 ms after the deadline, and cleans up once there is a quorum', () => {
    const { clock, process, holders } = simulatedProcesses();
    const a = process();
    a.acquire('warm');
    clock.pass(10);
    a.gateway.cut();
    const asked = a.acquire('x', { limitMs: 100 });

    clock.pass(110);
    const summary = asked.summary;
    a.gateway.heal();
    clock.pass(100);

    expect(summary).toBe('given-up:timeout:unknown');
    expect(holders('x')).toEqual([]);
    expect(holders('warm')).toHaveLength(1);
  });

  it('by the caller keeps the given reason', () => {
    const { clock, process } = simulatedProcesses();
    process().acquire('x');
    const a = process();
    const asked = a.acquire('x');
    clock.pass(10);

    asked.acquisition.giveUp({ kind: 'abort', reason: 'enough' });
    asked.acquisition.giveUp({ kind: 'timeout' });
    clock.pass(10);

    expect(asked.outcome).toEqual({
      kind: 'given-up',
      why: { kind: 'abort', reason: 'enough' },
      outcome: 'not-applied',
    });
  });
});

describe('a release', () => {
  it('is done when the cluster has applied it, and isHeld is false from the call on', () => {
    const { clock, process, holders } = simulatedProcesses();
    const asked = process().acquire('x');
    clock.pass(10);
    const outcomes: ReleaseOutcome[] = [];

    asked.hold.release((outcome) => outcomes.push(outcome));
    const heldAfterCall = asked.hold.isHeld;
    const doneAtOnce = outcomes.length;
    clock.pass(10);

    expect([heldAfterCall, doneAtOnce]).toEqual([false, 0]);
    expect(outcomes).toEqual([{ kind: 'released' }]);
    expect(holders('x')).toEqual([]);
  });

  it('has an unknown outcome after a TTL without a quorum, and continues in the background', () => {
    const { clock, process, holders } = simulatedProcesses();
    const a = process();
    const asked = a.acquire('x');
    clock.pass(10);
    a.gateway.cut();
    const outcomes: ReleaseOutcome[] = [];

    asked.hold.release((outcome) => outcomes.push(outcome));
    clock.pass(ttlMs);
    expect(outcomes).toEqual([{ kind: 'unknown', isSessionOver: false }]);
    a.gateway.heal();
    clock.pass(10);

    expect(holders('x')).toEqual([]);
  });

  it('of a hold that ended with its session reports the loss', () => {
    const { clock, cluster, process } = simulatedProcesses();
    const asked = process().acquire('x');
    clock.pass(10);
    cluster.closeSession(cluster.table.views.sessions()[0]?.session ?? 0);
    const outcomes: ReleaseOutcome[] = [];

    asked.hold.release((outcome) => outcomes.push(outcome));
    clock.pass(10);

    expect(outcomes.map((outcome) => outcome.kind)).toEqual(['lost']);
  });
});

describe('closing', () => {
  it('ends holds and waits synchronously and frees the locks at once', () => {
    const { clock, process } = simulatedProcesses();
    const a = process();
    const held = a.acquire('x');
    clock.pass(10);
    const waiting = a.acquire('x');
    const next = process().acquire('x');
    clock.pass(10);
    let isGone = false;

    a.pool.close(() => {
      isGone = true;
    });
    const atOnce = [held.hold.isHeld, a.events, waiting.summary];
    clock.pass(10);

    expect(atOnce).toEqual([false, ['lost:closed'], 'failed:SHUTTING_DOWN']);
    expect(isGone).toBe(true);
    expect(next.summary).toBe('granted');
    expect(a.acquire('y').summary).toBe('failed:SHUTTING_DOWN');
  });

  it('while the session is being opened leaves none behind', () => {
    const { clock, cluster, process } = simulatedProcesses();
    const a = process();
    const asked = a.acquire('x');
    let isGone = false;

    a.pool.close(() => {
      isGone = true;
    });
    clock.pass(20);

    expect(asked.summary).toBe('failed:SHUTTING_DOWN');
    expect(isGone).toBe(true);
    expect(cluster.table.views.sessions()).toEqual([]);
  });

  it('because the underlying node failed ends everything with that failure', () => {
    const { clock, process } = simulatedProcesses();
    const a = process();
    const held = a.acquire('x');
    clock.pass(10);

    a.pool.fail({ code: 'CORRUPT_STORAGE', text: 'a bad disk' });

    expect([held.hold.isHeld, a.events]).toEqual([false, ['lost:failed']]);
    expect(a.acquire('y').summary).toBe('failed:CORRUPT_STORAGE');
  });
});
