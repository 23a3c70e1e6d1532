import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { viewMax } from '../../src/table/table-reader.ts';
import { acquire, incarnationOf, nonceOf, release, TableHarness } from './table-harness.ts';

describe('a view of one lock', () => {
  it('lists holders and waiters with their start times, as plain JSON values', () => {
    const harness = new TableHarness();
    harness.apply({ kind: 'started', node: 'n1', incarnation: incarnationOf(1), run: 1, boot: 'b' });
    harness.open(1, { node: 'n1', incarnation: incarnationOf(1), run: 1 });
    harness.open(2);
    harness.apply(acquire([1, 1], 'x'), 5_000);
    harness.apply(acquire([2, 8], 'x'), 6_000);

    const view = harness.table.views.inspect('x');

    expect(view).toEqual({
      name: 'x',
      kind: 'exclusive',
      limit: null,
      holders: [
        {
          session: 1,
          label: 'client 1',
          node: 'n1',
          mode: 'X',
          permits: 1,
          owner: null,
          metadata: null,
          sticky: false,
          entries: 1,
          since: 5_000,
          token: 1,
        },
      ],
      waiting: 1,
      lockDelay: null,
      queue: [
        {
          position: 1,
          session: 2,
          label: 'client 2',
          node: null,
          mode: 'X',
          permits: 1,
          owner: null,
          metadata: null,
          sticky: false,
          since: 6_000,
          sequence: 8,
        },
      ],
    });
    expect(JSON.parse(JSON.stringify(view))).toEqual(view);
  });

  it('shows the time of the grant once a waiter becomes the holder', () => {
    const harness = new TableHarness();
    harness.open(1);
    harness.apply(acquire([1, 1], 'x'), 5_000);
    harness.apply(acquire([1, 2], 'x'), 6_000);
    harness.apply(release([1, 3], 'x', 1), 7_000);

    expect(harness.table.views.inspect('x')?.holders).toMatchObject([{ since: 7_000 }]);
  });

  it('shows the front of a long queue and says how long it is', () => {
    const harness = new TableHarness();
    harness.open(1);
    for (let sequence = 1; sequence <= viewMax + 6; sequence += 1) {
      harness.table.apply(sequence + 1, 0, acquire([1, sequence], 'x'), () => {});
    }

    const view = harness.table.views.inspect('x');

    // Request 1 holds the lock, so request 2 is the first in the queue.
    const front = Array.from({ length: viewMax }, (_, at) => ({ position: at + 1, sequence: at + 2 }));
    expect(view?.queue).toMatchObject(front);
    expect(view?.waiting).toBe(viewMax + 5);
  });
});

describe('a list of locks', () => {
  const harnessWithLocks = (names: readonly string[]): TableHarness => {
    const harness = new TableHarness();
    harness.open(1);
    for (const [at, name] of names.entries()) harness.ask(acquire([1, at + 1], name));
    return harness;
  };
  const parts = fc.constantFrom('a', 'b', 'A', '/', '\u00e9', '\uffff', '\u{1F512}', '\ue000');
  const names = fc.uniqueArray(
    fc.array(parts, { minLength: 1, maxLength: 4 }).map((some) => some.join('')),
    { maxLength: 60, size: 'max' },
  );
  const prefixes = fc.array(parts, { maxLength: 2 }).map((some) => some.join(''));

  it('is what filtering and sorting all names would give', async () => {
    await fc.assert(
      fc.property(
        names,
        prefixes,
        fc.option(prefixes, { nil: undefined }),
        fc.integer({ min: 1, max: 20 }),
        (...all) => {
          const [some, prefix, after, limit] = all;

          const listed = harnessWithLocks(some).table.views.list({ prefix, after, limit });

          const expected = some
            .filter((name) => name.startsWith(prefix) && (after === undefined || name > after))
            .sort();
          expect(listed.map(({ name }) => name)).toEqual(expected.slice(0, limit));
        },
      ),
      { numRuns: 150 },
    );
  });

  it('is read page by page without a gap or a repetition', () => {
    const all = Array.from({ length: 250 }, (_, at) => `lock/${at}`);
    const { views } = harnessWithLocks(all).table;

    const read: string[] = [];
    for (let page = views.list({ limit: 40 }); page.length > 0; page = views.list({ limit: 40, after: read.at(-1) })) {
      read.push(...page.map(({ name }) => name));
    }

    expect(read).toEqual([...all].sort());
  });

  it('has 1,000 items by default, and at least one for an invalid limit', () => {
    const { views } = harnessWithLocks(Array.from({ length: 1_500 }, (_, at) => `lock/${at}`)).table;

    expect(views.list()).toHaveLength(1_000);
    expect([0, -1, Number.NaN].map((limit) => views.list({ limit }).length)).toEqual([1, 1, 1]);
    expect(views.list({ limit: Number.POSITIVE_INFINITY })).toHaveLength(1_500);
  });
});

describe('a view of sessions', () => {
  it('never shows the nonce, which is the credential of the session', () => {
    const harness = new TableHarness();
    harness.open(1);
    harness.ask(acquire([1, 1], 'x'));

    const { views } = harness.table;

    expect(views.sessions()).toEqual([
      { session: 1, label: 'client 1', node: null, ttlMs: 10_000, openedAt: 1_000, holds: 1, waiters: 0 },
    ]);
    const shown = [views.sessions(), views.inspect('x'), views.list()];
    expect(shown).toMatchObject([[{ session: 1 }], { holders: [{ session: 1 }] }, [{ holders: [{ session: 1 }] }]]);
    expect(JSON.stringify(shown)).not.toContain(nonceOf(1));
  });

  it('finds a session by its nonce', () => {
    const harness = new TableHarness();
    for (const number of [7, 5]) harness.open(number);

    const found = [5, 7, 1].map((number) => harness.table.views.sessionOf(nonceOf(number))?.session);

    expect(found).toEqual([2, 1, undefined]);
  });

  it('returns the answer that a retry would get, or undefined for an unseen sequence', () => {
    const harness = new TableHarness();
    harness.open(1);
    const requests = [acquire([1, 2], 'old'), acquire([1, 3, 2], 'x'), acquire([1, 4, 2], 'x'), acquire([2, 1], 'x')];
    for (const request of requests) harness.ask(request);
    const { views } = harness.table;

    const answers = requests.map(({ session, sequence }) => views.answerOf(session, sequence));

    expect(answers.map((answer) => answer?.kind)).toEqual(['stale', 'granted', 'queued', 'session-expired']);
    expect(answers).toEqual(requests.map((request) => harness.ask(request)));
    expect(views.answerOf(1, 5)).toBeUndefined();
  });
});
