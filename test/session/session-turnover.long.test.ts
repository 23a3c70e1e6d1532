import { describe, expect, it } from 'vitest';
import { acquireParams } from '../acquire-params.ts';
import type { VirtualClock } from '../api/virtual-clock.ts';
import { type Process, simulatedProcesses } from './process.ts';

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
    work(clock, a, 4_000);
    a.acquire('second');
    work(clock, a, 200);
    a.acquire('third');
    const own = cluster.table.views.sessions().length - 3;

    first?.hold.release(() => undefined);
    clock.pass(10);
    work(clock, a, 4_200);
    const later = cluster.table.views.sessions().length - 3;

    expect([own, later]).toEqual([2, 2]);
    expect(early.summary).toBe('granted');
    expect([second, third].map((each) => each?.hold.isHeld)).toEqual([true, true]);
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
