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
import { Process, simulatedProcesses } from './process.ts';

const longWait = { kind: 'acquire', name: 'long', mode: 'X', waits: true } as const;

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

describe('below feature level 7, a session with a request that stays open', () => {
  it('keeps its mark below an acquire that waits, whatever is settled after it', () => {
    const { clock, cluster, process } = simulatedProcesses();
    const holder = process().acquire('long');
    const a = process();
    clock.pass(10);
    a.acquire('before');
    clock.pass(10);
    const waiting = a.acquire('long');
    clock.pass(10);
    const session = cluster.table.views.sessions()[1]?.session ?? 0;
    for (let round = 0; round < 10; round += 1) {
      const asked = a.acquire('busy');
      clock.pass(10);
      asked.hold.release(() => undefined);
      clock.pass(10);
    }
    const whileItWaits = cluster.table.views.session(session)?.mark;

    holder.hold.release(() => undefined);
    clock.pass(10);
    waiting.hold.release(() => undefined);
    clock.pass(10);

    expect(whileItWaits).toBe(1);
    expect(cluster.table.views.session(session)?.mark).toBeGreaterThan(20);
  });

  it('is rotated out when a long wait keeps the cluster from forgetting answers', () => {
    const { clock, cluster, process } = simulatedProcesses();
    const holder = process().acquire('long');
    const a = process();
    clock.pass(10);
    const waiting = a.acquire('long');
    work(clock, a, 4_200);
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
    const a = process();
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
    work(clock, a, 4_200);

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
    const a = process();
    clock.pass(10);
    const early = a.acquire('first');
    a.acquire('second');
    work(clock, a, 200);
    a.acquire('third');
    const own = cluster.table.views.sessions().length - 3;

    for (const each of [first, second]) each?.hold.release(() => undefined);
    clock.pass(10);
    work(clock, a, 4_200);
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
function besideHolder(sessionsMax = 1_000) {
  const clock = new VirtualClock();
  const limits = { table: { ...defaultTableLimits, sessionsMax } };
  const cluster = new InstantCluster(['a'], { time: clock.time, limits });
  const holder = new Process(cluster, clock).acquire('long');
  clock.pass(10);
  const answers = (): number => [...cluster.table.canonicalRows()].filter(({ key }) => key.startsWith('x')).length;
  /** How many sessions the process has had, if its newest still exists. */
  const opened = (): number => Math.max(...cluster.table.views.sessionIds()) - 1;
  return { clock, cluster, holder, answers, opened, a: new Process(cluster, clock) };
}

describe('below feature level 7, a long wait', () => {
  it('keeps few answers of later calls in the table', () => {
    const { clock, a, answers, opened } = besideHolder();
    a.acquire('long');

    work(clock, a, 1_000);

    // This includes the 100 calls of the round in which the next session is opened.
    expect(answers()).toBeLessThan(400);
    expect(opened()).toBe(2);
  });

  it('counts the values of later calls by their size', () => {
    const sequences = new SequenceTracker();
    const publish = { kind: 'publish', name: 'x', token: 1, value: 'v'.repeat(25_600), keepMs: 0 } as const;
    sequences.settle(sequences.next(publish));
    sequences.queue(sequences.next(longWait));
    const before = sequences.pinned;

    sequences.settle(sequences.next(publish));

    expect(sequences.pinned - before).toBe(101);
  });

  it('shares a few sessions with a thousand others', () => {
    const { clock, a, opened } = besideHolder();

    for (let round = 0; round < 50; round += 1) {
      for (let wait = 0; wait < 20; wait += 1) a.acquire('long');
      work(clock, a, 100);
      clock.pass(5_000);
    }

    expect(opened()).toBeLessThanOrEqual(14);
  });

  it('keeps few answers beside eight others that began at different times', () => {
    const { clock, a, answers } = besideHolder();
    for (let wait = 0; wait < 9; wait += 1) {
      a.acquire('long');
      work(clock, a, 200);
      clock.pass(10_000);
    }

    work(clock, a, 4_200);

    expect(answers()).toBeLessThan(9 * 400);
  });

  it('delays no call while the next session is being opened', () => {
    const { clock, a } = besideHolder();
    a.acquire('long');
    const open = vi.spyOn(a.gateway, 'open').mockImplementation(() => undefined);
    work(clock, a, 200);

    a.acquire('next');

    expect([open.mock.calls.length, a.pool.unsentRequests]).toEqual([1, 0]);
  });

  it('does not delay a close while the next session is being opened', () => {
    const { clock, a } = besideHolder();
    a.acquire('long');
    vi.spyOn(a.gateway, 'open').mockImplementation(() => undefined);
    work(clock, a, 200);
    const closed = vi.fn();

    a.pool.close(closed);
    clock.pass(10);

    expect(closed).toHaveBeenCalledOnce();
  });

  it('fails no call if the cluster has no room for another session', () => {
    const { clock, a, opened } = besideHolder(2);
    a.acquire('long');

    expect(() => work(clock, a, 500)).not.toThrow();
    expect(opened()).toBe(1);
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
    work(clock, a, 200);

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

it('a busy process with many short waits opens few sessions', () => {
  const { clock, a, opened } = besideHolder();

  for (let round = 0; round < 20; round += 1) {
    a.acquire('long', { limitMs: 40 });
    work(clock, a, 200);
  }

  expect(opened()).toBeLessThanOrEqual(3);
});

it('a session has no room before its refused releases could pass for missed revocations', () => {
  const load = { sequences: new SequenceTracker(), room: { spare: Number.POSITIVE_INFINITY } };
  const { sequences } = load;
  const turnover = new SessionTurnover({
    clock: new VirtualClock(),
    gateway: { level: 6 },
    limits: defaultSessionLimits,
  });
  sequences.queue(sequences.next(longWait));
  let refusals = 0;

  for (; turnover.hasRoom(load); refusals += 1) {
    sequences.settle(sequences.next({ kind: 'release', name: 'x', token: 1 }), true);
  }

  expect(refusals).toBeLessThan(defaultTableLimits.lossesPerSessionMax);
});
