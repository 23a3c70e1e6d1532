import { describe, expect, it } from 'vitest';
import type { HoldOptions } from '../../../src/commands/index.ts';
import type { ReleaseOutcome } from '../../../src/session/requests/reply-handler.ts';
import type { AcquireSpec } from '../../acquire-params.ts';
import type { InstantCluster } from '../../session/instant-cluster.ts';
import { PendingAcquire, type Process, simulatedProcesses, ttlMs } from '../../session/process.ts';
import { boundsOf } from '../../table/table-harness.ts';

const secret = 'f'.repeat(32);

const acquireWith = (process: Process, name: string, options: HoldOptions): PendingAcquire =>
  new PendingAcquire(process, {
    name,
    waits: true,
    limitMs: undefined,
    options,
    parts: [{ name, mode: 'X', permits: 1, limit: 0 }],
  });

const takeOver = (process: Process, name: string, limitMs?: number): PendingAcquire => {
  const request: AcquireSpec = { name, waits: true, limitMs, takesOver: { secret, token: undefined } };
  return new PendingAcquire(process, request);
};

/** The session that holds a lock. */
const sessionOf = ({ table }: InstantCluster, name: string): number | undefined =>
  table.views.inspect(name)?.holders[0]?.session;

describe('a hold that is taken over', () => {
  it('is reported as lost to the former holder, whose session continues', () => {
    const { clock, process, holders } = simulatedProcesses();
    const [a, b] = [process(), process()];
    const [had, kept] = [acquireWith(a, 'x', { secret }), a.acquire('y')];
    clock.pass(10);

    const taken = takeOver(b, 'x');
    clock.pass(10);

    expect(holders('x')).toEqual([taken.hold.token]);
    expect([had.hold.isHeld, kept.hold.isHeld, taken.hold.isHeld]).toEqual([false, true, true]);
    expect(a.events).toEqual(['lost:handed-over']);
    expect(had.hold.loss?.message).toMatch(/"x".*taken it over/);
    expect(had.hold.loss).toMatchObject({ by: undefined, attachedBy: expect.any(String) });
    expect(taken.hold.options).toEqual({ secret });
  });

  it('turns a pending release into a loss', () => {
    const { clock, process } = simulatedProcesses();
    const [a, b] = [process(), process()];
    const had = acquireWith(a, 'x', { secret });
    b.acquire('warm');
    clock.pass(10);
    takeOver(b, 'x');
    clock.pass(0.5);
    const outcomes: ReleaseOutcome[] = [];

    had.hold.release((outcome) => outcomes.push(outcome));
    clock.pass(10);

    expect(outcomes).toMatchObject([{ kind: 'lost', error: { reason: 'handed-over' } }]);
  });

  it('stays with the new session if the takeover is granted too late, and its ticket remains valid', () => {
    const { clock, cluster, process, holders } = simulatedProcesses();
    const [a, b] = [process(), process()];
    acquireWith(a, 'x', { secret });
    b.acquire('warm');
    clock.pass(10);
    b.gateway.latencyMs = 20;

    const late = takeOver(b, 'x', 25);
    clock.pass(200);

    expect(late.summary).toMatch(/^given-up:timeout:(unknown|applied)$/);
    expect(sessionOf(cluster, 'x')).toBe(2);
    const again = takeOver(b, 'x');
    clock.pass(200);
    expect(again.summary).toBe('granted');
    expect(holders('x')).toEqual([again.hold.token]);
  });

  it('is not affected when an earlier, timed-out takeover of the same process arrives late', () => {
    const { clock, process, holders } = simulatedProcesses();
    const [a, b] = [process(), process()];
    acquireWith(a, 'x', { secret });
    b.acquire('warm');
    clock.pass(10);
    b.gateway.latencyMs = 200;
    const first = takeOver(b, 'x', 10);
    clock.pass(30);
    b.gateway.latencyMs = 1;

    const second = takeOver(b, 'x');
    clock.pass(1_000);

    expect([first.summary, second.summary]).toEqual(['given-up:timeout:unknown', 'granted']);
    expect([second.hold.isHeld, b.events]).toEqual([true, []]);
    expect(holders('x')).toEqual([second.hold.token]);
  });

  it('too late still has its maximum hold time tracked in the lock table', () => {
    const { clock, cluster, process } = simulatedProcesses();
    const [a, b] = [process(), process()];
    acquireWith(a, 'x', { secret, holdMsMax: 4_000 });
    b.acquire('warm');
    clock.pass(10);
    b.gateway.latencyMs = 20;

    takeOver(b, 'x', 25);
    clock.pass(200);

    expect(sessionOf(cluster, 'x')).toBe(2);
    expect(boundsOf(cluster.table)).toMatchObject([{ name: 'x', holdMsMax: 4_000 }]);
  });

  it('too late, repeatedly by one process, leaves no revocation records in the cluster', () => {
    const { clock, cluster, process } = simulatedProcesses();
    const [a, b] = [process(), process()];
    acquireWith(a, 'x', { secret });
    b.acquire('warm');
    clock.pass(10);
    b.gateway.latencyMs = 20;

    for (let time = 1; time <= 3; time += 1) {
      takeOver(b, 'x', 25);
      clock.pass(200);
    }

    expect(sessionOf(cluster, 'x')).toBe(2);
    expect(cluster.table.views.takenFrom(2)).toEqual([]);
  });

  it('is not transferred if the request was abandoned before it arrived', () => {
    const { clock, process, holders } = simulatedProcesses();
    const [a, b] = [process(), process()];
    const had = acquireWith(a, 'x', { secret });
    clock.pass(10);

    const asked = takeOver(b, 'x');
    asked.acquisition.giveUp({ kind: 'abort', reason: 'no' });
    clock.pass(100);

    expect(asked.summary).toBe('given-up:abort:not-applied');
    expect(holders('x')).toEqual([had.hold.token]);
    expect(had.hold.isHeld).toBe(true);
  });

  it('starts its maximum hold time again at the new holder', () => {
    const { clock, process } = simulatedProcesses();
    const [a, b] = [process(), process()];
    const had = acquireWith(a, 'x', { secret, holdMsMax: 4_000 });
    clock.pass(2_000);

    const taken = takeOver(b, 'x');
    clock.pass(2_500);

    expect([had.hold.isHeld, taken.hold.isHeld]).toEqual([false, true]);
    clock.pass(1_500);
    expect([taken.hold.isHeld, b.events]).toEqual([false, ['lost:overdue']]);
  });
});

describe('a sticky hold', () => {
  it('is lost without heartbeats, and stays held in the cluster as its error says', () => {
    const { clock, process, holders } = simulatedProcesses();
    const [a, b] = [process(), process()];
    const had = acquireWith(a, 'x', { secret, sticky: true });
    clock.pass(10);
    const { token } = had.hold;
    a.gateway.cut();

    clock.pass(3 * ttlMs);

    expect([had.hold.isHeld, had.hold.loss?.message]).toEqual([false, expect.stringMatching(/sticky.*attachLock/)]);
    expect(holders('x')).toEqual([token]);
    const taken = takeOver(b, 'x');
    clock.pass(10);
    expect(taken.hold.isHeld).toBe(true);
  });

  it('stays held if its session ends before its release arrives, whose outcome is unknown', () => {
    const { clock, process, holders } = simulatedProcesses();
    const a = process();
    const had = acquireWith(a, 'x', { secret, sticky: true });
    clock.pass(10);
    a.gateway.cut();
    const outcomes: ReleaseOutcome[] = [];

    had.hold.release((outcome) => outcomes.push(outcome));
    a.pool.close(() => undefined);
    clock.pass(3 * ttlMs);

    expect(outcomes).toEqual([{ kind: 'unknown', isSessionOver: true }]);
    expect(holders('x')).toHaveLength(1);
  });

  it('whose grant was never received can be attached with the chosen secret', () => {
    const { clock, process, holders } = simulatedProcesses();
    const [a, b] = [process(), process()];
    const first = a.acquire('x');
    clock.pass(10);
    const lost = acquireWith(b, 'x', { secret, sticky: true });
    clock.pass(10);
    b.gateway.cut();
    first.hold.release(() => undefined);
    clock.pass(3 * ttlMs);
    b.gateway.heal();
    clock.pass(10);

    expect([lost.summary, holders('x').length]).toEqual(['failed:SESSION_EXPIRED', 1]);
    const found = takeOver(b, 'x');
    clock.pass(10);
    expect(found.hold.isHeld).toBe(true);
  });

  it('outlives the close of its process', () => {
    const { clock, process, holders } = simulatedProcesses();
    const a = process();
    const had = acquireWith(a, 'x', { secret, sticky: true });
    clock.pass(10);

    a.pool.close(() => undefined);
    clock.pass(10);

    expect(had.hold.loss).toMatchObject({ reason: 'closed' });
    expect(holders('x')).toEqual([had.hold.token]);
  });
});
