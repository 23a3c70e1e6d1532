import * as fc from 'fast-check';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Permissions } from '../../src/access/access-rules.ts';
import type { ListQuery, LockSummary } from '../../src/commands/index.ts';
import { Holdfast, type ListOptions } from '../../src/index.ts';
import { VisibleQueries } from '../../src/server/visible-queries.ts';
import { PagedMap } from '../../src/table/collections/paged-map.ts';
import { runs } from '../linearizability/runs.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { acquire, acquireFor, harnessWith, permits } from '../table/table-harness.ts';

/** Returns the list of a client with these patterns, in a table with these locks. */
function listOf(names: readonly string[], inspect: readonly string[]) {
  const harness = harnessWith(1);
  for (const [at, name] of names.entries()) harness.ask(acquire([1, at + 1], name));
  const permissions = new Permissions(inspect.map((pattern) => ({ who: '*', inspect: [pattern] })));
  const visible = new VisibleQueries(
    {
      query: (query, done) => done({ ok: true, value: harness.table.views.list(query as ListQuery), appliedIndex: 1 }),
    },
    { maySee: (name) => permissions.may('inspect', name), visibleNames: permissions.visibleNames, isAdmin: false },
  );
  return (prefix: string, after: string | undefined, limit: number): readonly string[] => {
    let locks: readonly LockSummary[] = [];
    visible.query({ kind: 'list', prefix, after, limit, consistency: 'local' }, (outcome) => {
      if (outcome.ok) locks = outcome.value as LockSummary[];
    });
    return locks.map(({ name }) => name);
  };
}

/** Few characters, so that names and patterns overlap. The last two have another order in UTF-8. */
const text = (minLength: number, maxLength: number) =>
  fc.string({ unit: fc.constantFrom('a', 'a', '/', '/', '-', '\uff5e', '😀'), minLength, maxLength });

it('a limited list has the locks of the whole table that the client may inspect, from any place and with any limit', async () => {
  const pattern = fc.oneof(
    text(1, 3),
    text(0, 2).map((start) => `${start}/*`),
  );
  const page = fc.tuple(
    text(0, 2),
    fc.option(text(0, 3), { nil: undefined, freq: 2 }),
    fc.integer({ min: 1, max: 12 }),
  );
  const names = fc.uniqueArray(text(1, 4), { maxLength: 80, size: 'max' });

  await fc.assert(
    fc.property(names, fc.array(pattern, { maxLength: 8 }), fc.array(page), (all, patterns, pages) => {
      const list = listOf(all, patterns);
      const isVisible = (name: string): boolean =>
        patterns.some((each) => (each.endsWith('*') ? name.startsWith(each.slice(0, -1)) : name === each));

      for (const [prefix, after, limit] of [['', undefined, 1_000] as const, ...pages]) {
        const expected = all.filter((name) => isVisible(name) && name.startsWith(prefix) && name > (after ?? ''));
        expect(list(prefix, after, limit)).toEqual(expected.sort().slice(0, limit));
      }
    }),
    { numRuns: runs(200) },
  );
});

it('a limited list does not read foreign locks, even if they begin with a name that the client may inspect', () => {
  const foreign = ['billing/', 'report/', 'users/'].flatMap((start) =>
    Array.from({ length: 50 }, (_, at) => start + at),
  );
  const list = listOf([...foreign, 'report', 'shop/1'], ['shop/*', 'report']);
  const pages = vi.spyOn(PagedMap.prototype, 'page');
  onTestFinished(() => pages.mockRestore());

  expect(list('', undefined, 1_000)).toEqual(['report', 'shop/1']);
  expect(pages.mock.results.flatMap(({ value }) => value)).toHaveLength(2);
});

it('a node applies the permissions of a client to its lists', async () => {
  using directory = temporaryDirectory();
  const auth = { rules: [{ who: '*', inspect: ['shop/*', 'report'] }] };
  await using node = await Holdfast.open({ dataDir: directory.path, listen: '127.0.0.1:0', auth, insecure: true });
  await using client = await Holdfast.connect({ endpoints: node.status().members.map(({ address }) => address) });
  await node.acquireAll(['billing', 'report', 'reports', 'shop/1', 'shop/2', 'users'].map((lock) => ({ lock })));
  const names = async (options: ListOptions) => (await client.list(options)).locks.map(({ name }) => name);

  expect(await names({})).toEqual(['report', 'shop/1', 'shop/2']);
  expect(await names({ after: 'report', limit: 1 })).toEqual(['shop/1']);
  expect(await names({ prefix: 'reports' })).toEqual([]);
});

it('a list that is under way obeys a permission that is withdrawn', () => {
  let [mayInspect, answer] = [true, (): void => undefined];
  const visible = new VisibleQueries(
    {
      query: (_query, done) => {
        answer = () => done({ ok: true, value: [{ name: 'shop' }], appliedIndex: 1 });
      },
    },
    { maySee: (name) => mayInspect && name === 'shop', visibleNames: [], isAdmin: false },
  );
  const done = vi.fn();
  visible.query({ kind: 'list', prefix: '', after: undefined, limit: 9, consistency: 'linearizable' }, done);
  mayInspect = false;
  answer();

  expect(done).toHaveBeenCalledExactlyOnceWith({ ok: true, value: [], appliedIndex: 1 });
});

it('a client that does not ask for fewer holders gets all, because it counts them', () => {
  const harness = harnessWith(1);
  for (let at = 1; at <= 20; at += 1) harness.ask(acquireFor(undefined, [1, at], permits('pool', 1, 20)));
  const holders = (query: ListQuery) => harness.table.views.list({ prefix: 'pool', limit: 0, ...query })[0]?.holders;

  expect([holders({})?.length, holders({ holdersMax: 16 })?.length]).toEqual([20, 16]);
});
