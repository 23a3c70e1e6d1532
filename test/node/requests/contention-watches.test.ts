import { describe, expect, it } from 'vitest';
import {
  type AcquireAll,
  type Command,
  defaultTableLimits,
  type HoldName,
  type Mode,
} from '../../../src/commands/index.ts';
import { ContentionWatches } from '../../../src/node/requests/contention-watches.ts';
import { Table } from '../../../src/table/index.ts';
import { VirtualClock } from '../../api/virtual-clock.ts';
import { restoreTable } from '../../table/table-harness.ts';

const perSessionMax = 3;

/** The contention watches of a node with sessions 1 to 4. Notifications are recorded as `session:name:token`. */
class WatchedTable {
  readonly clock = new VirtualClock();
  readonly notifications: string[] = [];
  table = new Table(defaultTableLimits);
  readonly watches = new ContentionWatches({
    clock: this.clock,
    perSessionMax,
    views: () => this.table.views,
    listenerOf: (session) => ({
      contended: ({ name, token }) => this.notifications.push(`${session}:${name}:${token}`),
    }),
  });
  #index = 0;
  readonly #sequences = new Map<number, number>();

  constructor() {
    for (const n of [1, 2, 3, 4]) {
      this.apply({ kind: 'open', nonce: `${n}`.padStart(32, '0'), ttlMs: 9_000, home: undefined, label: '' });
    }
  }

  apply(command: Command): void {
    this.#index += 1;
    this.table.apply(this.#index, 0, command, (event) => {
      if (this.watches.areSome) this.watches.onEvent(event);
    });
  }

  turn(session: number): { readonly session: number; readonly sequence: number; readonly mark: 0 } {
    const sequence = (this.#sequences.get(session) ?? 0) + 1;
    this.#sequences.set(session, sequence);
    return { session, sequence, mark: 0 };
  }

  /** Returns the sequence of the request. */
  acquire(session: number, name: string, mode: Mode = 'X'): number {
    return this.acquireAll(session, [name], mode);
  }

  acquireAll(session: number, names: readonly string[], mode: Mode): number {
    const turn = this.turn(session);
    const parts = names.map((name) => ({ name, mode, permits: 1, limit: mode === 'S' ? 1 : 0 }));
    const request: AcquireAll = { ...turn, kind: 'acquire-all', parts, waits: true, owner: undefined, reenters: false };
    const [name = ''] = names;
    this.apply(mode === 'X' && names.length === 1 ? { ...turn, kind: 'acquire', name, mode, waits: true } : request);
    return turn.sequence;
  }

  release(session: number, name: string, token: number): void {
    this.apply({ ...this.turn(session), kind: 'release', name, token });
  }

  cancel(session: number, target: number): void {
    this.apply({ ...this.turn(session), kind: 'cancel', target });
  }

  upgrade(session: number, name: string, token: number): number {
    const turn = this.turn(session);
    this.apply({ ...turn, kind: 'upgrade', name, token, waits: true });
    return turn.sequence;
  }

  watch(session: number, hold: HoldName): void {
    this.watches.add(session, hold);
    this.clock.pass(1);
  }
}

const x = { name: 'x', token: 1 } as const;

describe('a hold that is watched', () => {
  it('is notified once when waiters arrive, however many', () => {
    const watched = new WatchedTable();
    watched.acquire(1, 'x');
    watched.watch(1, x);
    const before = [...watched.notifications];

    watched.acquire(2, 'x');
    watched.acquire(3, 'x');

    expect([before, watched.notifications]).toEqual([[], ['1:x:1']]);
  });

  it('is notified asynchronously of a waiter that is already queued', () => {
    const watched = new WatchedTable();
    watched.acquire(1, 'x');
    watched.acquire(2, 'x');

    watched.watches.add(1, x);
    const inside = [...watched.notifications];
    watched.clock.pass(1);

    expect([inside, watched.notifications]).toEqual([[], ['1:x:1']]);
  });

  it('is notified again only after the queue was empty', () => {
    const watched = new WatchedTable();
    watched.acquire(1, 'x');
    watched.watch(1, x);
    const first = watched.acquire(2, 'x');
    const second = watched.acquire(3, 'x');

    watched.cancel(2, first);
    watched.acquire(4, 'x');
    const whileSomeWait = watched.notifications.length;
    watched.apply({ kind: 'close', session: 4 });
    watched.cancel(3, second);
    watched.acquire(2, 'x');

    expect(whileSomeWait).toBe(1);
    expect(watched.notifications).toEqual(['1:x:1', '1:x:1']);
  });

  it('is not notified again for a repeated request', () => {
    const watched = new WatchedTable();
    watched.acquire(1, 'x');
    watched.watch(1, x);
    const first = watched.acquire(2, 'x');
    const second = watched.acquire(3, 'x');
    watched.cancel(2, first);

    watched.apply({ kind: 'acquire', session: 3, sequence: second, mark: 0, name: 'x', mode: 'X', waits: true });

    expect(watched.notifications).toHaveLength(1);
  });

  it('is notified of requests for several locks, and for permits', () => {
    const watched = new WatchedTable();
    watched.acquire(1, 'x', 'W');
    watched.acquire(1, 'y', 'S');
    watched.watch(1, x);
    watched.watch(1, { name: 'y', token: 2 });

    watched.acquire(2, 'y', 'S');
    watched.acquireAll(3, ['free', 'x'], 'W');

    expect(watched.notifications).toEqual(['1:y:2', '1:x:1']);
  });

  it('is notified of an upgrade by another holder, but not of its own', () => {
    const watched = new WatchedTable();
    watched.acquire(1, 'x', 'U');
    watched.acquire(2, 'x', 'R');
    watched.watch(1, x);
    watched.watch(2, { name: 'x', token: 2 });

    watched.upgrade(1, 'x', 1);
    const byUpgrade = [...watched.notifications];
    watched.acquire(3, 'x', 'R');

    expect(byUpgrade).toEqual(['2:x:2']);
    expect(watched.notifications).toEqual(['2:x:2', '1:x:1']);
  });

  it('is not notified again when an upgrade overtakes the waiters', () => {
    const watched = new WatchedTable();
    watched.acquire(1, 'x', 'U');
    watched.acquire(2, 'x', 'R');
    watched.watch(2, { name: 'x', token: 2 });
    watched.acquire(3, 'x', 'W');

    const upgrade = watched.upgrade(1, 'x', 1);
    watched.cancel(1, upgrade);
    watched.acquire(4, 'x', 'W');

    expect(watched.notifications).toEqual(['2:x:2']);
  });

  it('is notified of waiters once it is in the table, if this node lags', () => {
    const watched = new WatchedTable();
    watched.acquire(2, 'x');
    watched.acquire(1, 'x');
    watched.acquire(3, 'x');
    watched.watch(1, { name: 'x', token: 2 });
    const before = [...watched.notifications];

    watched.release(2, 'x', 1);
    watched.clock.pass(1);

    expect([before, watched.notifications]).toEqual([[], ['1:x:2']]);
  });

  it('is notified under its new token after an upgrade, and no longer under the old one', () => {
    const watched = new WatchedTable();
    watched.acquire(1, 'x', 'U');
    watched.acquire(2, 'x', 'R');
    watched.watch(1, x);
    watched.upgrade(1, 'x', 1);
    watched.acquire(3, 'x', 'R');
    // The holder knows of its upgrade before this node does.
    watched.watch(1, { name: 'x', token: 3 });

    watched.release(2, 'x', 2);
    watched.clock.pass(1);

    expect(watched.notifications).toEqual(['1:x:1', '1:x:3']);
  });

  it('is notified of waiters that arrive in a snapshot', () => {
    const watched = new WatchedTable();
    watched.acquire(1, 'x');
    watched.watch(1, x);
    watched.table = restoreTable(watched.table.canonicalRows());
    watched.table.apply(99, 0, { ...watched.turn(2), kind: 'acquire', name: 'x', mode: 'X', waits: true }, () => {});

    watched.watches.checkAll();
    watched.watches.checkAll();

    expect(watched.notifications).toEqual(['1:x:1']);
  });
});

describe('no notification is sent', () => {
  it('for waiters that are granted by the same command', () => {
    const watched = new WatchedTable();
    watched.acquire(2, 'x', 'W');
    for (const session of [1, 3, 4]) watched.acquire(session, 'x', 'R');
    watched.watch(1, { name: 'x', token: 2 });

    watched.release(2, 'x', 1);
    watched.clock.pass(1);
    const before = [...watched.notifications];
    watched.acquire(2, 'x', 'W');

    expect([before, watched.notifications]).toEqual([[], ['1:x:2']]);
  });

  it.each([
    ['of the hold of another session', 2, x],
    ['of a lock under the token of another', 1, { name: 'y', token: 1 }],
    ['of a hold that never was', 1, { name: 'x', token: 7 }],
  ])('%s', (_, session, hold) => {
    const watched = new WatchedTable();
    watched.acquire(1, 'x');
    watched.acquire(3, 'y');
    watched.watch(session, hold);

    watched.acquire(4, 'x');
    watched.acquire(4, 'y');

    expect(watched.notifications).toEqual([]);
  });

  it('for watches beyond the maximum number of holds per session', () => {
    const watched = new WatchedTable();
    for (const [at, name] of ['a', 'b', 'c', 'd'].entries()) {
      watched.acquire(1, name);
      watched.acquire(2, name);
      watched.watch(1, { name, token: at + 1 });
    }

    expect(watched.notifications).toEqual(['1:a:1', '1:b:2', '1:c:3']);
  });

  it.each<[string, (watched: WatchedTable) => void]>([
    ['was released', (watched) => watched.release(1, 'x', 1)],
    ['ended with its session', (watched) => watched.apply({ kind: 'close', session: 1 })],
    ['was taken by force', (watched) => watched.apply(forced(watched))],
    ['is watched no more', (watched) => watched.watches.drop(1, 1)],
    ['belongs to another stream now', (watched) => watched.watches.dropAll(1)],
  ])('for a hold that %s, and its watch is dropped', (_, end) => {
    const watched = new WatchedTable();
    watched.acquire(1, 'x');
    watched.watch(1, x);
    const before = watched.watches.areSome;

    end(watched);
    watched.acquire(2, 'x');
    watched.acquire(3, 'x');

    expect([before, watched.watches.areSome, watched.notifications]).toEqual([true, false, []]);
  });

  it('if the watch is dropped before the notification is due', () => {
    const watched = new WatchedTable();
    watched.acquire(1, 'x');
    watched.acquire(2, 'x');

    watched.watches.add(1, x);
    watched.watches.drop(1, 1);
    watched.clock.pass(1);

    expect(watched.notifications).toEqual([]);
  });
});

const forced = (watched: WatchedTable): Command => ({
  ...watched.turn(4),
  kind: 'force-release',
  name: 'x',
  token: undefined,
  actor: 'ann',
  reason: '',
});
