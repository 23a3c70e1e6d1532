import { describe, expect, it } from 'vitest';
import { LockHandle } from '../../../src/api/locks/handle.ts';
import type { Hold } from '../../../src/session/holds/hold.ts';
import { acquireParams } from '../../acquire-params.ts';
import { type Process, simulatedProcesses } from '../../session/process.ts';

const silent = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} };

const handleOf = (hold: Hold): LockHandle =>
  new LockHandle(hold, {
    logger: silent,
    ttlMs: 10_000,
    verify: async () => true,
    pool: { outage: undefined },
  });

/** A process that holds `x`, and another one. */
const setUp = () => {
  const { clock, process, cluster } = simulatedProcesses();
  const [a, b] = [process(), process()];
  const asked = a.acquire('x');
  clock.pass(10);
  const notifications: string[] = [];
  const notify = (who: string) => () => {
    notifications.push(who);
  };
  const waitsOn = (who: Process): void => {
    who.acquire('x');
    clock.pass(10);
  };
  return { clock, cluster, a, b, hold: asked.hold, notifications, notify, waitsOn };
};

describe('a handle', () => {
  it('watches for contention only while it has a listener', () => {
    const { clock, a, b, hold, notifications, notify, waitsOn } = setUp();
    const handle = handleOf(hold);
    const [one, two] = [notify('one'), notify('two')];
    const isWatching = (): boolean => a.gateway.watched.length > a.gateway.unwatched.length;
    handle.on('lost', () => {});
    clock.pass(10);
    const unasked = isWatching();

    handle.on('contended', one).on('contended', two);
    clock.pass(10);
    const listening = isWatching();
    waitsOn(b);
    handle.off('contended', one);
    clock.pass(10);
    const halfway = isWatching();
    handle.off('contended', two);
    clock.pass(10);

    expect([unasked, listening, halfway, isWatching()]).toEqual([false, true, true, false]);
    expect(notifications).toEqual(['one', 'two']);
  });

  it('registers one watch for all listeners, so a second listener does not notify the first again', () => {
    const { clock, b, hold, notifications, notify, waitsOn } = setUp();
    const handle = handleOf(hold).on('contended', notify('one'));
    waitsOn(b);

    handle.on('contended', notify('two')).off('contended', notify('nobody'));
    clock.pass(10);

    expect(notifications).toEqual(['one']);
  });

  it('reports contention again to a new first listener', () => {
    const { clock, b, hold, notifications, notify, waitsOn } = setUp();
    const handle = handleOf(hold);
    const one = notify('one');
    handle.on('contended', one);
    waitsOn(b);
    handle.off('contended', one).on('contended', one);
    clock.pass(10);

    expect(notifications).toEqual(['one', 'one']);
  });

  it('ignores a notification that arrives after its release', () => {
    const { clock, a, b, hold, notifications, notify, waitsOn } = setUp();
    const handle = handleOf(hold);
    handle.on('contended', notify('one'));
    clock.pass(10);
    a.gateway.cut();
    waitsOn(b);

    hold.release(() => {});
    a.gateway.heal();
    clock.pass(10);
    handle.on('contended', notify('late'));
    clock.pass(10);

    expect(notifications).toEqual([]);
    expect(a.gateway.unwatched).toEqual([{ name: 'x', token: hold.token }]);
    expect(a.gateway.watched).toEqual(a.gateway.unwatched);
  });

  it('can be released inside its listener, and the next waiter gets the lock', () => {
    const { clock, cluster, b, hold, waitsOn } = setUp();
    handleOf(hold).on('contended', () => hold.release(() => {}));

    waitsOn(b);
    clock.pass(10);

    expect(cluster.table.views.inspect('x')?.holders.map(({ token }) => token)).toEqual([hold.token + 1]);
  });

  it('still reports contention after another re-entrant handle of the same owner is released', () => {
    const { clock, cluster, process } = simulatedProcesses();
    const [a, b] = [process(), process()];
    const holds: Hold[] = [];
    const parts = [{ name: 'y', mode: 'X', permits: 1, limit: 0 }] as const;
    const enter = (): void => {
      a.pool.acquire(
        acquireParams({ name: 'y', parts, waits: true, limitMs: undefined, owner: 'ann', reenters: true }),
        (outcome) => {
          if (outcome.kind === 'granted') holds.push(outcome.hold);
        },
      );
      clock.pass(10);
    };
    enter();
    enter();
    expect(holds.map(({ token }) => token)).toEqual([holds[0]?.token, holds[0]?.token]);
    const notifications: string[] = [];
    for (const [at, hold] of holds.entries()) handleOf(hold).on('contended', () => notifications.push(`${at}`));
    clock.pass(10);

    holds[1]?.release(() => {});
    clock.pass(10);
    b.acquire('y');
    clock.pass(10);

    expect(cluster.table.views.inspect('y')?.holders).toHaveLength(1);
    expect(notifications).toEqual(['0']);
  });

  it('still reports contention under the new token after an upgrade', () => {
    const { clock, cluster, process } = simulatedProcesses();
    const [a, b] = [process(), process()];
    const holds: Hold[] = [];
    const parts = [{ name: 'y', mode: 'U', permits: 1, limit: 0 }] as const;
    a.pool.acquire(acquireParams({ name: 'y', parts, waits: true, limitMs: undefined }), (outcome) => {
      if (outcome.kind === 'granted') holds.push(outcome.hold);
    });
    clock.pass(10);
    const [hold] = holds;
    if (hold === undefined) throw new Error('it is held');
    const notifications: number[] = [];
    handleOf(hold).on('contended', () => notifications.push(hold.token));
    const had = hold.token;
    hold.convert({ to: 'W', waits: true, limitMs: undefined }, () => {});
    clock.pass(10);

    b.pool.acquire(acquireParams({ name: 'y', parts, waits: true, limitMs: undefined }), () => {});
    clock.pass(10);

    expect(hold.token).toBeGreaterThan(had);
    expect(notifications).toEqual([hold.token]);
    hold.release(() => {});
    clock.pass(10);
    expect(cluster.table.views.inspect('y')?.holders).toHaveLength(1);
    expect(a.gateway.unwatched.map(({ token }) => token)).toEqual([had, hold.token]);
    expect(a.gateway.watched).toEqual(a.gateway.unwatched);
  });

  it('cancels its watch when the lock is lost', () => {
    const { clock, a, b, hold, notify } = setUp();
    handleOf(hold).on('contended', notify('one'));
    const body = { kind: 'force-release', name: 'x', token: undefined, actor: 'ann', reason: '' } as const;
    b.pool.run({ body, undone: 'it was not released' }, () => {});
    clock.pass(0.5);
    a.gateway.cut();
    clock.pass(10);
    a.gateway.heal();
    clock.pass(10);

    expect(hold.loss).toMatchObject({ reason: 'forced' });
    expect(a.gateway.unwatched).toEqual([{ name: 'x', token: hold.token }]);
    expect(a.gateway.watched).toEqual(a.gateway.unwatched);
  });
});
