import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { TableEvent } from '../../src/commands/index.ts';
import { acquire, cancel, harnessWith, release, tokenOf } from './table-harness.ts';

describe('an exclusive lock', () => {
  it('has one holder at a time, in log order', () => {
    const harness = harnessWith(4);
    for (const session of [1, 3, 2, 4]) harness.ask(acquire([session, 1], 'x'));

    const order: (number | undefined)[] = [];
    for (let holder = harness.table.views.inspect('x')?.holders[0]; holder !== undefined;) {
      order.push(holder.session);
      harness.ask(release([holder.session, 2], 'x', holder.token));
      holder = harness.table.views.inspect('x')?.holders[0];
    }

    expect(order).toEqual([1, 3, 2, 4]);
  });

  it('is not re-entrant: a second acquire of the same session queues', () => {
    const harness = harnessWith(1);
    harness.ask(acquire([1, 1], 'x'));

    expect(harness.ask(acquire([1, 2], 'x'))).toEqual({ kind: 'queued' });
  });

  it('answers a try-acquire with busy while it is held', () => {
    const harness = harnessWith(2);
    harness.ask(acquire([1, 1], 'x'));

    expect(harness.ask(acquire([2, 1], 'x', false))).toEqual({ kind: 'busy' });
    expect(harness.table.views.inspect('x')?.waiting).toBe(0);
  });

  it('leaves no row when it has no holders or waiters', () => {
    const harness = harnessWith(2);
    const token = tokenOf(harness.ask(acquire([1, 1], 'x')));
    harness.ask(acquire([2, 1], 'x'));
    harness.ask(cancel([2, 2], 1));
    harness.ask(release([1, 2], 'x', token));

    expect(harness.table.views.inspect('x')).toBeUndefined();
    expect(harness.table.views.counts()).toMatchObject({ locks: 0, holds: 0, waiters: 0 });
  });

  it.each(['__proto__', 'constructor', 'toString', 'hasOwnProperty', '../../x', '/', '*', '%00', ' '])(
    'may be named %j without special treatment',
    (name) => {
      const harness = harnessWith(2);

      const token = tokenOf(harness.ask(acquire([1, 1], name)));
      const second = harness.ask(acquire([2, 1], name));
      harness.restart();
      harness.ask(release([1, 2], name, token));

      expect(second).toEqual({ kind: 'queued' });
      expect(harness.table.views.inspect(name)?.holders).toMatchObject([{ session: 2 }]);
      expect(harness.table.views.list({}).map((row) => row.name)).toEqual([name]);
    },
  );

  it('is a different lock if its name differs in Unicode normalization or case', () => {
    const harness = harnessWith(1);
    const names = ['\u00e9', 'e\u0301', 'E\u0301', '\u00e9 '];

    const answers = names.map((name, at) => harness.ask(acquire([1, at + 1], name)).kind);

    expect(answers).toEqual(Array(4).fill('granted'));
  });
});

describe('a queue of ten thousand waiters', () => {
  it('changes only a few rows for a cancel in the middle and the next grant', () => {
    const harness = harnessWith(2, { answersPerSessionMax: 100_000 });
    const waiters = 10_000;
    const token = tokenOf(harness.ask(acquire([1, 1], 'x')));
    for (let sequence = 1; sequence <= waiters; sequence += 1) harness.ask(acquire([2, sequence], 'x'));
    harness.checkpoint();

    harness.ask(cancel([2, waiters + 1], waiters / 2));
    harness.ask(release([1, 2], 'x', token));

    expect(harness.table.views.inspect('x')).toMatchObject({ holders: [{ session: 2 }], waiting: waiters - 2 });
    // Counters, two sessions, two holds, two waiters and four answers.
    expect(harness.checkpoint().length).toBeLessThanOrEqual(12);
  });
});

describe('fencing tokens (S91)', () => {
  it('increase across all locks and restarts, and are never issued twice', () => {
    const harness = harnessWith(2);
    const names = ['a', 'b', 'c'];

    for (let turn = 1; turn <= 30; turn += 1) {
      const name = names[turn % 3] ?? 'a';
      const token = tokenOf(harness.ask(acquire([1, 2 * turn], name)));
      harness.ask(acquire([2, turn], name));
      harness.ask(release([1, 2 * turn + 1], name, token));
      harness.apply(release([2, 1_000 + turn], name, token + 1));
      if (turn % 5 === 0) harness.restart();
    }

    const tokens = harness.events.flatMap((event) => (event.kind === 'granted' ? [event.token] : []));
    expect(tokens).toEqual(Array.from({ length: 60 }, (_, at) => at + 1));
  });

  it('increase past 2^31 and 2^32, in memory and in their rows (S117)', () => {
    const tokens = [2 ** 31 - 1, 2 ** 32 - 1, 2 ** 52].map((last) => {
      const harness = harnessWith(1);
      harness.checkpoint();
      const counters = harness.disk.get('m') ?? [];
      harness.disk.set('m', counters.with(3, last));
      harness.restart();
      const first = tokenOf(harness.ask(acquire([1, 1], 'x')));
      harness.restart();
      return [first - last, tokenOf(harness.ask(acquire([1, 2], 'y'))) - last];
    });

    expect(tokens).toEqual([
      [1, 2],
      [1, 2],
      [1, 2],
    ]);
  });
});

describe('time (S87)', () => {
  it('does not affect grants or their order, whatever the timestamps are', async () => {
    const steps = [
      acquire([1, 1], 'x'),
      acquire([2, 1], 'x'),
      acquire([2, 2], 'y'),
      release([1, 2], 'x', 1),
      acquire([1, 3], 'y'),
      cancel([1, 4], 3),
    ] as const;
    const live = (stamps: readonly number[]): readonly TableEvent[] => {
      const harness = harnessWith(2);
      for (const [at, command] of steps.entries()) harness.apply(command, stamps[at]);
      return JSON.parse(JSON.stringify(harness.events).replaceAll(/"grantedAt":\d+/g, '"grantedAt":0'));
    };
    const stamps = fc.array(fc.nat(Number.MAX_SAFE_INTEGER - 1), { minLength: steps.length, maxLength: steps.length });

    await fc.assert(
      fc.property(stamps, stamps, (some, others) => {
        expect(live(some)).toEqual(live(others));
      }),
      { numRuns: 50 },
    );
  });

  it('never goes backwards in the table', () => {
    const harness = harnessWith(1);

    harness.apply(acquire([1, 1], 'x'), 9_000);
    const answer = harness.ask(acquire([1, 2], 'y'));

    expect(answer).toMatchObject({ grantedAt: 9_001 });
  });
});

describe('limits', () => {
  it('on holds and waiters apply to each session separately', () => {
    const harness = harnessWith(2, { holdsPerSessionMax: 2, waitersPerSessionMax: 1 });
    harness.ask(acquire([2, 1], 'taken'));
    const mine = ['a', 'taken', 'taken', 'b', 'c'].map((name, at) => harness.ask(acquire([1, at + 1], name)));

    const theirs = harness.ask(acquire([2, 2], 'd'));

    expect(mine).toMatchObject([
      { kind: 'granted' },
      { kind: 'queued' },
      { kind: 'limit-exceeded', limit: 'waiters per session', max: 1 },
      { kind: 'granted' },
      { kind: 'limit-exceeded', limit: 'holds per session', max: 2 },
    ]);
    expect(theirs.kind).toBe('granted');
  });

  it('on locks apply to all sessions; a held lock can still be waited for', () => {
    const harness = harnessWith(2, { locksMax: 1 });
    harness.ask(acquire([1, 1], 'a'));

    expect(harness.ask(acquire([2, 1], 'b'))).toEqual({ kind: 'limit-exceeded', limit: 'locks', max: 1 });
    expect(harness.ask(acquire([2, 2], 'a'))).toEqual({ kind: 'queued' });
  });

  it('that refused a request also refuse its retry, even when there is room again', () => {
    const harness = harnessWith(2, { locksMax: 1 });
    const token = tokenOf(harness.ask(acquire([1, 1], 'a')));
    const refused = harness.ask(acquire([2, 1], 'b'));

    harness.ask(release([1, 2], 'a', token));

    expect(harness.ask(acquire([2, 1], 'b'))).toEqual(refused);
    expect(harness.ask(acquire([2, 2], 'b')).kind).toBe('granted');
  });

  it('on answers refuse acquires but not releases, and a higher mark makes room', () => {
    const harness = harnessWith(1, { answersPerSessionMax: 2 });
    const token = tokenOf(harness.ask(acquire([1, 1], 'a')));
    harness.ask(acquire([1, 2], 'b'));

    const refused = harness.ask(acquire([1, 3], 'c'));
    const released = harness.ask(release([1, 4], 'a', token));
    const marked = harness.ask(acquire([1, 5, 4], 'c'));

    expect(refused).toEqual({ kind: 'limit-exceeded', limit: 'answers per session', max: 2 });
    expect([released.kind, marked.kind]).toEqual(['released', 'granted']);
  });

  it('on sessions refuse a new session until one has ended', () => {
    const harness = harnessWith(2, { sessionsMax: 2 });

    expect(() => harness.open(3)).toThrow(/limit-exceeded/);
    harness.apply({ kind: 'close', session: 1 });
    expect(harness.open(4)).toBe(3);
  });

  it('on sessions are higher from feature level 5 on', () => {
    const harness = harnessWith(2, { earlySessionsMax: 2, sessionsMax: 3 });
    harness.apply({ kind: 'raise-level', level: 4 });
    expect(() => harness.open(3)).toThrow(/limit-exceeded/);

    harness.apply({ kind: 'raise-level', level: 5 });

    expect(harness.open(4)).toBe(3);
    expect(() => harness.open(5)).toThrow(/limit-exceeded/);
  });
});

describe('a listener', () => {
  it('that applies a command re-entrantly causes an immediate error', () => {
    const { table } = harnessWith(1);

    const nested = () =>
      table.apply(10, 0, acquire([1, 1], 'x'), () => table.apply(11, 0, acquire([1, 2], 'y'), () => {}));

    expect(nested).toThrow(/a listener does not call apply/);
  });

  it('never sees an entry out of order: applying an earlier index throws', () => {
    const { table } = harnessWith(3);

    expect(() => table.apply(2, 0, acquire([1, 1], 'x'), () => {})).toThrow(/applied in order/);
  });
});
