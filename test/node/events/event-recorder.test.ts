import { describe, expect, it } from 'vitest';
import { type Command, defaultTableLimits, type Guarded, type OpenSession } from '../../../src/commands/index.ts';
import { type ClusterEvent, wholeEntry } from '../../../src/gateway/index.ts';
import { EventBuffer } from '../../../src/node/events/event-buffer.ts';
import { EventRecorder } from '../../../src/node/events/event-recorder.ts';
import { Table } from '../../../src/table/index.ts';

const nonceOf = (n: number): string => n.toString(16).padStart(32, '0');

/** A table whose events are recorded. Each command is a separate entry. */
class RecordedTable {
  readonly #table = new Table(defaultTableLimits);
  readonly #history = new EventBuffer(0, { eventsMax: 1_000, bytesMax: 1_000_000 });
  readonly #recorder = new EventRecorder(this.#history, this.#table);
  #index = 0;

  /** The events of these commands. */
  apply(...commands: readonly Command[]): readonly ClusterEvent[] {
    const from = this.#index;
    for (const command of commands) {
      this.#index += 1;
      this.#recorder.begins(this.#index, command);
      this.#table.apply(this.#index, 1_000 * this.#index, command, (event) => this.#recorder.onEvent(event));
      this.#recorder.ended();
    }
    this.#history.reached(this.#index);
    const answer = this.#history.read({ index: from, place: wholeEntry }, '');
    return 'events' in answer ? answer.events : [];
  }

  /** Opens sessions 1 to `count`. */
  open(count: number, home?: OpenSession['home']): this {
    for (let n = 1; n <= count; n += 1) this.apply(openAs(n, home));
    return this;
  }
}

const openAs = (n: number, home?: OpenSession['home']): Command => ({
  kind: 'open',
  nonce: nonceOf(n),
  ttlMs: 10_000,
  home,
  label: `client ${n}`,
});

const acquire = (session: number, sequence: number, name = 'x'): Command => ({
  kind: 'acquire',
  session,
  sequence,
  mark: 0,
  name,
  mode: 'X',
  waits: true,
});

const summarize = (events: readonly ClusterEvent[]): readonly string[] =>
  events.map((event) => `${event.kind}:${'session' in event ? event.session : ''}`);

describe('the event recorder', () => {
  it('records the position, time and names of every event', () => {
    const table = new RecordedTable().open(2);

    const events = table.apply(acquire(1, 1), acquire(2, 1), {
      kind: 'release',
      session: 1,
      sequence: 2,
      mark: 0,
      name: 'x',
      token: 1,
    });

    expect(events).toEqual([
      { kind: 'granted', index: 3, place: 0, time: 3_000, name: 'x', session: 1, token: 1 },
      { kind: 'queued', index: 4, place: 0, time: 4_000, name: 'x', session: 2, sequence: 1 },
      { kind: 'released', index: 5, place: 0, time: 5_000, name: 'x', session: 1, token: 1 },
      { kind: 'granted', index: 5, place: 1, time: 5_000, name: 'x', session: 2, token: 2 },
    ]);
  });

  it('records a proclaimed value with its metadata', () => {
    const table = new RecordedTable().open(1);
    table.apply(acquire(1, 1));
    const value = { name: 'x', session: 1, token: 1, metadata: 'new' };

    const events = table.apply({ kind: 'proclaim', sequence: 2, mark: 0, ...value });

    expect(events).toEqual([{ kind: 'proclaimed', index: 3, place: 0, time: 3_000, ...value }]);
  });

  it('records a repeated request once', () => {
    const table = new RecordedTable().open(2);

    const events = table.apply(acquire(1, 1), acquire(2, 1), acquire(2, 1), acquire(1, 1), openAs(1));

    expect(summarize(events)).toEqual(['granted:1', 'queued:2']);
  });

  it('records each lock that one request waits for', () => {
    const table = new RecordedTable().open(2);
    table.apply(acquire(1, 1, 'x'));
    const parts = ['x', 'y'].map((name) => ({ name, mode: 'X' as const, permits: 1, limit: 0 }));
    const both: Command = {
      kind: 'acquire-all',
      session: 2,
      sequence: 1,
      mark: 0,
      parts,
      waits: true,
      owner: undefined,
      reenters: false,
    };

    const waiting = table.apply(both, both);
    const over = table.apply({ kind: 'cancel', session: 2, sequence: 2, mark: 0, target: 1 });
    const again = table.apply({ ...both, sequence: 3 }, { kind: 'close', session: 2 });

    const named = (events: readonly ClusterEvent[]): readonly string[] =>
      events.map((event) => `${event.kind} ${'name' in event ? event.name : ''}`.trim());
    expect(named(waiting)).toEqual(['queued x', 'queued y']);
    expect(named(over)).toEqual(['cancelled x', 'cancelled y']);
    expect(named(again)).toEqual(['queued x', 'queued y', 'cancelled x', 'cancelled y', 'session-ended']);
  });

  it('records an upgrade, and an upgrade that ends with its hold', () => {
    const table = new RecordedTable().open(2);
    const read = (session: number, mode: 'R' | 'U'): Extract<Command, { kind: 'acquire-all' }> => ({
      kind: 'acquire-all',
      session,
      sequence: 1,
      mark: 0,
      waits: true,
      owner: undefined,
      reenters: false,
      parts: [{ name: 'x', mode, permits: 1, limit: 0 }],
    });
    table.apply(read(1, 'U'), read(2, 'R'));
    const upgrade = (sequence: number): Extract<Command, { kind: 'upgrade' }> => ({
      kind: 'upgrade',
      session: 1,
      sequence,
      mark: 0,
      name: 'x',
      token: 1,
      waits: true,
    });

    const granted = table.apply(upgrade(2), {
      kind: 'release',
      session: 2,
      sequence: 2,
      mark: 0,
      name: 'x',
      token: 2,
    });
    const weaker = table.apply(
      { kind: 'downgrade', session: 1, sequence: 3, mark: 0, name: 'x', token: 3, to: 'U' },
      { ...read(2, 'R'), sequence: 3 },
    );
    const ended = table.apply(
      { ...upgrade(4), token: 3 },
      {
        kind: 'release',
        session: 1,
        sequence: 5,
        mark: 0,
        name: 'x',
        token: 3,
      },
    );

    expect(summarize(granted)).toEqual(['queued:1', 'released:2', 'converted:1']);
    expect(granted.at(-1)).toMatchObject({ kind: 'converted', name: 'x', had: 1, token: 3, mode: 'W' });
    expect(summarize(weaker)).toEqual(['converted:1', 'granted:2']);
    expect(summarize(ended).toSorted()).toEqual(['cancelled:1', 'queued:1', 'released:1']);
  });

  it('records the waiters that a lower semaphore limit removes', () => {
    const table = new RecordedTable().open(3);
    const take = (session: number, permits: number): Command => ({
      kind: 'acquire-all',
      session,
      sequence: 1,
      mark: 0,
      waits: true,
      owner: undefined,
      reenters: false,
      parts: [{ name: 's', mode: 'S', permits, limit: 4 }],
    });
    table.apply(take(1, 2), take(2, 4), take(3, 3));

    const events = table.apply({ kind: 'limit', session: 1, sequence: 2, mark: 0, name: 's', limit: 3 });

    expect(events.map((event) => [event.kind, 'session' in event ? event.session : 0])).toEqual([['cancelled', 2]]);
  });

  it('records guarded requests like any other, and nothing for fenced requests', () => {
    const table = new RecordedTable().open(2);
    const behind = (token: number, request: Guarded['request']): Command => {
      const { session, sequence, mark } = request;
      return { kind: 'guarded', session, sequence, mark, guard: { name: 'x', token }, request };
    };
    const waiting = { kind: 'acquire', session: 2, sequence: 1, mark: 0, name: 'x', mode: 'X', waits: true } as const;
    table.apply(acquire(1, 1));

    const events = table.apply(
      behind(1, waiting),
      behind(1, waiting),
      behind(1, { kind: 'cancel', session: 2, sequence: 2, mark: 0, target: 1 }),
      behind(9, { ...waiting, sequence: 3 }),
      behind(1, { kind: 'write', session: 2, sequence: 4, mark: 0, register: 'k', value: 'v', expected: undefined }),
      behind(1, { kind: 'release', session: 1, sequence: 2, mark: 0, name: 'x', token: 1 }),
    );

    expect(summarize(events)).toEqual(['queued:2', 'cancelled:2', 'released:1']);
  });

  it('records the lock of a cancelled wait, and nothing if no request was waiting', () => {
    const table = new RecordedTable().open(2);
    table.apply(acquire(1, 1), acquire(2, 1));
    const cancel = (sequence: number, target: number): Command => ({
      kind: 'cancel',
      session: 2,
      sequence,
      mark: 0,
      target,
    });

    const events = table.apply(cancel(2, 1), cancel(2, 1), cancel(3, 1), cancel(4, 9), acquire(2, 9));

    expect(events).toEqual([
      { kind: 'cancelled', index: 5, place: 0, time: 5_000, name: 'x', session: 2, sequence: 1 },
    ]);
  });

  it('records everything that ends with a session, then the session end, then the next grants', () => {
    const table = new RecordedTable().open(2);
    table.apply(acquire(1, 1, 'held'), acquire(2, 1, 'other'), acquire(1, 2, 'other'), acquire(2, 2, 'held'));

    const events = table.apply({ kind: 'close', session: 1 }, { kind: 'close', session: 1 });

    expect(summarize(events)).toEqual(['lost:1', 'cancelled:1', 'session-ended:1', 'granted:2']);
    expect(events[1]).toMatchObject({ name: 'other', sequence: 2 });
  });

  it('records nothing for a stale expiry', () => {
    const table = new RecordedTable().open(2);
    table.apply(acquire(1, 1), acquire(2, 1));

    expect(table.apply({ kind: 'expire', session: 2, version: 1 })).toEqual([]);
  });

  it('records the cancelled waits of all sessions that end when their node restarts', () => {
    const home = { node: 'a', incarnation: nonceOf(7), run: 1 };
    const start = (run: number): Command => ({ kind: 'started', ...home, run, boot: nonceOf(run) });
    const table = new RecordedTable();
    table.apply(start(1));
    table.open(2, home);
    table.apply(acquire(1, 1), acquire(2, 1));

    const events = table.apply(start(2));

    expect(summarize(events)).toEqual(['lost:1', 'session-ended:1', 'cancelled:2', 'session-ended:2']);
  });

  it('records who opened a session, without its secret', () => {
    const events = new RecordedTable().apply(openAs(1));

    expect(events).toEqual([
      {
        kind: 'session-opened',
        index: 1,
        place: 0,
        time: 1_000,
        session: 1,
        label: 'client 1',
        node: null,
        ttlMs: 10_000,
      },
    ]);
    expect(JSON.stringify(events)).not.toContain(nonceOf(1));
  });
});
