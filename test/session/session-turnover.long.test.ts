import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { defaultTableLimits } from '../../src/commands/index.ts';
import { SequenceTracker } from '../../src/session/requests/sequence-tracker.ts';
import { defaultSessionLimits } from '../../src/session/requests/session-limits.ts';
import { SessionTurnover } from '../../src/session/session-turnover.ts';
import { acquireParams } from '../acquire-params.ts';
import { VirtualClock } from '../api/virtual-clock.ts';
import { runs } from '../linearizability/runs.ts';
import { InstantCluster } from './instant-cluster.ts';
import { Process, simulatedProcesses, ttlMs } from './process.ts';

const longWait = { kind: 'acquire', name: 'long', mode: 'X', waits: true } as const;

/** Without confirms, a wait pins all later answers, and so fills its session soon. */
const filling = { ...defaultSessionLimits, storedMax: 256, pinnedMax: Number.POSITIVE_INFINITY };

const busyNames = Array.from({ length: 50 }, (_, at) => `busy/${at}`);

/** Acquires and releases `count` locks. Many at a time share a log entry, which keeps the tests fast. */
function work(clock: VirtualClock, process: Process, count: number): void {
  for (let done = 0; done < count; done += busyNames.length) {
    const asked = busyNames.map((name) => process.acquire(name));
    clock.pass(5);
    for (const { hold } of asked) hold.release(() => undefined);
    clock.pass(5);
  }
}

describe('a session with a request that stays open', () => {
  it('is rotated out when a long wait keeps the cluster from forgetting answers', () => {
    const { clock, cluster, process } = simulatedProcesses();
    const holder = process().acquire('long');
    const a = new Process(cluster, clock, ttlMs, undefined, filling);
    clock.pass(10);
    const waiting = a.acquire('long');
    work(clock, a, 400);
    const sessionsBefore = cluster.table.views.sessions().length;

    holder.hold.release(() => undefined);
    clock.pass(10);
    const isHeld = waiting.hold.isHeld;
    waiting.hold.release(() => undefined);
    clock.pass(10);

    expect([sessionsBefore, isHeld]).toEqual([3, true]);
    expect(cluster.table.views.sessions()).toHaveLength(2);
    expect(a.events).toEqual([]);
  });

  it('that was rotated out still handles re-entries of its holds', () => {
    const { clock, cluster, process } = simulatedProcesses();
    const holder = process().acquire('long');
    const a = new Process(cluster, clock, ttlMs, undefined, filling);
    clock.pass(10);
    a.acquire('long');
    const events: string[] = [];
    const enter = () =>
      a.pool.acquire(
        acquireParams({
          name: 'mine',
          parts: [{ name: 'mine', mode: 'X', permits: 1, limit: 0 }],
          owner: 'ann',
          reenters: true,
          waits: true,
          limitMs: undefined,
        }),
        (outcome) => events.push(outcome.kind),
      );
    enter();
    work(clock, a, 400);

    enter();
    clock.pass(10);

    expect(events).toEqual(['granted', 'granted']);
    expect(cluster.table.views.inspect('mine')?.holders).toMatchObject([{ entries: 2 }]);
    expect(cluster.table.views.sessions()).toHaveLength(3);
    expect(holder.summary).toBe('granted');
  });

  it('that was rotated out is reused once its waiting request is granted, instead of opening another', () => {
    const { clock, cluster, process } = simulatedProcesses();
    const [first, second, third] = ['first', 'second', 'third'].map((name) => process().acquire(name));
    const a = new Process(cluster, clock, ttlMs, undefined, filling);
    clock.pass(10);
    const early = a.acquire('first');
    a.acquire('second');
    work(clock, a, 200);
    a.acquire('third');
    const own = cluster.table.views.sessions().length - 3;

    for (const each of [first, second]) each?.hold.release(() => undefined);
    clock.pass(10);
    work(clock, a, 400);
    const later = cluster.table.views.sessions().length - 3;

    expect([own, later]).toEqual([2, 2]);
    expect(early.summary).toBe('granted');
    expect(third?.hold.isHeld).toBe(true);
  });

  it('that was rotated out counts toward the limit of open requests per process', () => {
    const { clock, process } = simulatedProcesses();
    process().acquire('long');
    const a = process();
    clock.pass(10);
    for (let n = 0; n < 32_768; n += 1) {
      a.acquire('long');
      if (n % 1_000 === 0) clock.pass(10);
    }
    clock.pass(10);

    const next = a.acquire('other');
    clock.pass(0);

    expect(next.summary).toBe('failed:OVERLOADED');
  });
});

/** A process beside another one that holds the lock `long`. */
function besideHolder() {
  const clock = new VirtualClock();
  const cluster = new InstantCluster(['a'], { time: clock.time });
  const holder = new Process(cluster, clock).acquire('long');
  clock.pass(10);
  /** How many sessions the process has had, if its newest still exists. */
  const opened = (): number => Math.max(...cluster.table.views.sessionIds()) - 1;
  return { clock, cluster, holder, opened, a: new Process(cluster, clock, ttlMs, undefined, filling) };
}

describe('a long wait in a session that fills up', () => {
  it('counts the values of later calls by their size', () => {
    const sequences = new SequenceTracker();
    const publish = { kind: 'publish', name: 'x', token: 1, value: 'v'.repeat(25_600), keepMs: 0 } as const;
    sequences.settle(sequences.next(publish));
    sequences.queue(sequences.next(longWait));
    const before = sequences.pinned;

    sequences.settle(sequences.next(publish));

    expect(sequences.pinned - before).toBe(101);
  });

  it('does not separate the overlapping reentrant acquires of an owner', () => {
    const { clock, a, holder } = besideHolder();
    const parts = [{ name: 'long', mode: 'X', permits: 1, limit: 0 }] as const;
    const params = acquireParams({
      name: 'long',
      parts,
      owner: 'ann',
      reenters: true,
      waits: true,
      limitMs: undefined,
    });
    const outcomes: string[] = [];
    a.pool.acquire(params, ({ kind }) => outcomes.push(kind));
    clock.pass(10);
    const hasRoom = vi.spyOn(SessionTurnover.prototype, 'hasRoom').mockReturnValue(false);
    a.acquire('opens-a-further-session');
    hasRoom.mockRestore();
    clock.pass(10);

    holder.hold.release(() => undefined);
    a.pool.acquire(params, ({ kind }) => outcomes.push(kind));
    clock.pass(10);

    expect(outcomes).toEqual(['granted', 'granted']);
  });

  it('is granted in its turn or never, and leaves nothing behind, through changes of session and lost connections', async () => {
    const step = fc.constantFrom('wait', 'wait', 'brief wait', 'work', 'work', 'cut', 'heal', 'heal');
    let [changes, overlaps] = [0, 0];
    await fc.assert(
      fc.property(fc.array(step, { minLength: 20 }), (steps) => {
        const { clock, cluster, a, holder, opened } = besideHolder();
        const granted: number[] = [];
        const use = (name: string, limitMs?: number, work?: () => void): unknown =>
          a.pool.acquire(acquireParams({ name, waits: true, limitMs }), (outcome) => {
            if (outcome.kind !== 'granted') return;
            work?.();
            outcome.hold.release(() => undefined);
          });
        for (const [at, each] of steps.entries()) {
          if (each === 'work') for (const name of busyNames) use(name);
          else if (each === 'cut' || each === 'heal') a.gateway[each]();
          else use('long', each === 'wait' ? undefined : 100, () => granted.push(at));
          clock.pass(20);
        }
        a.gateway.heal();
        clock.pass(1_000);
        changes += opened() - 1;
        const queue = cluster.table.views.inspect('long')?.queue ?? [];
        expect(new Set(queue.map((each) => each.firstSession ?? each.session)).size).toBeLessThanOrEqual(1);
        if (new Set(queue.map(({ session }) => session)).size > 1) overlaps += 1;
        holder.hold.release(() => undefined);
        clock.pass(1_000);

        expect(granted).toEqual(steps.flatMap((each, at) => (each === 'wait' ? [at] : [])));
        expect(cluster.table.views.counts()).toMatchObject({ holds: 0, waiters: 0 });
        expect(cluster.table.views.counts().sessions).toBeLessThanOrEqual(2);
      }),
      { numRuns: runs(25) },
    );

    expect(changes).toBeGreaterThan(12);
    expect(overlaps).toBeGreaterThan(5);
  });
});

it('a session has no room before its refused releases could pass for missed revocations', () => {
  const load = { sequences: new SequenceTracker(), room: { spare: Number.POSITIVE_INFINITY } };
  const { sequences } = load;
  const turnover = new SessionTurnover(defaultSessionLimits);
  sequences.queue(sequences.next(longWait));
  let refusals = 0;

  for (; turnover.hasRoom(load); refusals += 1) {
    sequences.settle(sequences.next({ kind: 'release', name: 'x', token: 1 }), true);
  }

  expect(refusals).toBeLessThan(defaultTableLimits.lossesPerSessionMax);
});
