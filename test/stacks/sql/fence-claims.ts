import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { assertAdmitted, fenceTransaction, guardedUpdate } from '../../../src/fencing/index.ts';
import { expectStoredFences } from '../../formats/fences.ts';
import { mariadbServer, type Server, type ServerKind } from '../../support/servers.ts';
import { until } from '../../support/waiting.ts';
import { expectAnyCharacterSet } from './character-sets.ts';
import { type Connection, connectTo, createTables } from './connections.ts';
import { blockNamed, run } from './installed.ts';
import { committed, expectSharedRows, printedFence } from './printed-fence.ts';

type Connect = () => Promise<Connection>;

/** What `fenceTransaction` must do in a server, whatever the library. `buildRecipes` must have run. */
export function describeFences(kind: ServerKind, dialect: Connection['dialect']): void {
  describe.skipIf(kind.missing)(`fences in ${kind.name}`, () => {
    let server: Server;
    beforeAll(async () => {
      server = await kind.start();
      await createTables(server);
    });
    afterAll(() => server?.close());
    const connect: Connect = () => connectTo(server);

    claimsOfTokens(connect);
    claimsOfTransactions(connect);
    claimsOfFormat(connect);
    if (dialect !== 'mysql') return claimsOfPostgresql(() => server);
    claimsOfMysql(connect);
    if (kind === mariadbServer) claimsOfMariadb(() => server);
    it('work through the raw query of each library', () => expectLibraries('mysql', server.url, 6));
  });
}

export async function expectLibraries(dialect: string, url: string, count: number): Promise<void> {
  const outcomes: Readonly<Record<string, unknown>> = JSON.parse(await run(['libraries.mjs', dialect, url]));

  const outside = expect.stringContaining('outside a transaction');
  const right = { first: 'admitted', same: 'admitted', lower: 'FENCED', higher: 'admitted', outside };
  expect(outcomes).toEqual(Object.fromEntries(Object.keys(outcomes).map((library) => [library, right])));
  expect(Object.keys(outcomes)).toHaveLength(count);
}

const fence = ({ query, dialect }: Connection, resource: string, token: number, table?: string | string[]) =>
  fenceTransaction(query, { dialect, resource, token, table });

async function commit(tx: Connection, ...args: [resource: string, token: number, table?: string | string[]]) {
  await tx.query('BEGIN');
  try {
    await fence(tx, ...args);
    await tx.query('COMMIT');
  } catch (error) {
    await tx.query('ROLLBACK');
    throw error;
  }
}

const untilWaiting = (watcher: Connection): Promise<unknown> =>
  until('a transaction that waits for a row', async () => {
    const waiting = {
      mysql: "SELECT 1 FROM information_schema.processlist WHERE info LIKE 'INSERT%'",
      postgresql: 'SELECT 1 FROM pg_locks WHERE NOT granted',
    };
    return (await watcher.rows(waiting[watcher.dialect])).length > 0;
  });

function claimsOfTokens(connect: Connect): void {
  it('admit exactly the tokens that are not below the highest of their name, and store the name as text', async () => {
    await using tx = await connect();
    const alike = [
      'a',
      'A',
      'a ',
      'ä',
      'a\u0308',
      "'; --",
      '\\',
      '? $1 :a',
      '😀',
      '😁',
      ...['x', 'y'].map((end) => 'n'.repeat(4_095) + end),
    ];
    const names = fc.oneof(fc.constantFrom(...alike), fc.string({ unit: 'grapheme', minLength: 1 }));
    const tokens = fc.oneof(fc.integer({ min: 8, max: 11 }), fc.integer({ min: 2 ** 53 - 3, max: 2 ** 53 - 1 }));
    const calls = fc.array(fc.tuple(names, tokens), { minLength: 20, maxLength: 40 });

    const property = fc.property(calls, async (made) => {
      await tx.query('DELETE FROM holdfast_fences');
      const highest = new Map<string, number>();
      for (const [name, token] of made) {
        const highestSeen = highest.get(name) ?? 0;
        if (token < highestSeen)
          await expect(commit(tx, name, token)).rejects.toMatchObject({ code: 'FENCED', highestSeen });
        else await commit(tx, name, token);
        highest.set(name, Math.max(token, highestSeen));
      }
      const rows = await tx.rows("SELECT name, CONCAT(token, '') AS token FROM holdfast_fences");
      expect(new Map(rows.map(({ name, token }) => [name, Number(token)]))).toEqual(highest);
    });
    await fc.assert(property, { numRuns: 15 });
  });

  it('refuse tokens below those that release 0.9.0 stored', async () => {
    await using tx = await connect();
    await tx.query('DELETE FROM holdfast_fences');

    await expectStoredFences(tx.dialect, tx.query, (resource, token) => commit(tx, resource, token));
  });

  it('forget a token whose transaction was rolled back', async () => {
    await using tx = await connect();
    await tx.query('BEGIN');
    await fence(tx, 'undone', 9);
    await tx.query('ROLLBACK');

    await expect(commit(tx, 'undone', 8)).resolves.toBeUndefined();
  });

  it('can be in another table and schema', async () => {
    await using tx = await connect();
    await tx.query('CREATE SCHEMA other');
    await tx.query(blockNamed('table of fences').replace('holdfast_fences', 'other.seen'));
    await commit(tx, 'elsewhere', 9, ['other', 'seen']);

    await commit(tx, 'elsewhere', 8);
    await expect(commit(tx, 'elsewhere', 8, ['other', 'seen'])).rejects.toMatchObject({ code: 'FENCED' });
  });
}

function claimsOfTransactions(connect: Connect): void {
  it.each(['new', 'existing'])(
    'let a stale holder wait for the %s row, and refuse it after the commit',
    async (name) => {
      await using newer = await connect();
      await using stale = await connect();
      await using watcher = await connect();
      if (name === 'existing') await commit(stale, name, 8);
      await newer.query('BEGIN');
      await fence(newer, name, 9);

      const refused = expect(commit(stale, name, 8)).rejects.toMatchObject({ code: 'FENCED', highestSeen: 9 });
      await untilWaiting(watcher);
      await newer.query('COMMIT');

      await refused;
    },
  );

  it('show a holder that has waited what its predecessor wrote, and hold up no other resource', async () => {
    await using first = await connect();
    await using next = await connect();
    await using other = await connect();
    await first.query('BEGIN');
    await fence(first, 'waited', 8);
    await first.query('INSERT INTO account VALUES (1, 5)');
    await next.query('BEGIN');

    const fenced = fence(next, 'waited', 9);
    await untilWaiting(other);
    await commit(other, 'unrelated', 1);
    await first.query('COMMIT');
    await fenced;

    expect(await next.rows('SELECT cents FROM account WHERE id = 1')).toEqual([{ cents: 5 }]);
  });

  it('can be repeated, for several resources and after a savepoint, in one transaction', async () => {
    await using tx = await connect();
    await tx.query('BEGIN');
    await fence(tx, 'from', 9);
    await tx.query('SAVEPOINT mine');
    for (const name of ['to', 'from', 'to']) await fence(tx, name, 9);
    await tx.query('RELEASE SAVEPOINT mine');
    await tx.query('COMMIT');

    for (const name of ['from', 'to']) await expect(commit(tx, name, 8)).rejects.toMatchObject({ code: 'FENCED' });
  });

  it('refuse a snapshot that is older than the last commit, even one with an unchanged token', async () => {
    await using first = await connect();
    await using next = await connect();
    await commit(first, 'snapshot', 8);
    await next.query(next.dialect === 'mysql' ? 'BEGIN' : 'BEGIN ISOLATION LEVEL REPEATABLE READ');
    await next.query('SELECT * FROM account');
    await commit(first, 'snapshot', 8);

    await expect(fence(next, 'snapshot', 9)).rejects.toMatchObject({ code: '40001' });
  });
}

function claimsOfFormat(connect: Connect): void {
  it('share their rows with the statements that the manual prints', async () => {
    await using tx = await connect();

    await expectSharedRows(tx, committed(tx, printedFence(tx)));
  });

  it('and the printed statements each notice a snapshot that lacks a commit of the other', async () => {
    await using first = await connect();
    await using next = await connect();
    const ours = (tx: Connection) => (name: string, token: number) => fence(tx, name, token);
    for (const [fenceOfFirst, fenceOfNext] of [
      [ours(first), printedFence(next)],
      [printedFence(first), ours(next)],
    ] as const) {
      await commit(first, 'printed snapshot', 8);
      await next.query(next.dialect === 'mysql' ? 'BEGIN' : 'BEGIN ISOLATION LEVEL REPEATABLE READ');
      await next.query('SELECT * FROM account');
      await first.query('BEGIN');
      await fenceOfFirst('printed snapshot', 8);
      await first.query('COMMIT');

      await expect(fenceOfNext('printed snapshot', 9)).rejects.toMatchObject({ code: '40001' });
      await next.query('ROLLBACK');
    }
  });
}

function claimsOfPostgresql(server: () => Server): void {
  it.each(['LATIN1', 'SQL_ASCII', 'EUC_JP'])('take any name in a database of the encoding %s', async (encoding) => {
    await using admin = await connectTo(server());
    await admin.query(`CREATE DATABASE "${encoding}" ENCODING '${encoding}' LOCALE 'C' TEMPLATE template0`);
    await using tx = await connectTo({ ...server(), url: server().url.replace(/postgres$/, encoding) });
    await tx.query(blockNamed('table of fences'));
    await commit(tx, 'Łukasz', 9);

    await expect(commit(tx, 'Łukasz', 8)).rejects.toMatchObject({ code: 'FENCED' });
    expect(await tx.rows('SELECT name FROM holdfast_fences')).toEqual([{ name: '\\305\\201ukasz' }]);
  });
}

/** Current releases of MariaDB have `innodb_snapshot_isolation` on by default. */
function claimsOfMariadb(server: () => Server): void {
  it('report the code 40001 through each library if the server itself refuses the snapshot', async () => {
    const codes = JSON.parse(await run(['libraries.mjs', 'mysql', server().url, 'snapshot']));

    expect(Object.values(codes), JSON.stringify(codes)).toEqual(Array(6).fill('40001 from the server'));
  });
}

function claimsOfMysql(connect: Connect): void {
  it('take any name in a table of any character set', async () => {
    await using tx = await connect();

    await expectAnyCharacterSet(tx, (resource, token, table) => commit(tx, resource, token, table));
  });

  it.each([
    ['myisam', ');', ') ENGINE=MyISAM', 'ENGINE=InnoDB'],
    ['narrow', 'token BIGINT', 'token INT', 'must be a BIGINT'],
  ])('refuse a %s table, also without the strict mode', async (table, find, replacement, advice) => {
    await using tx = await connect();
    await tx.query("SET sql_mode = ''");
    await tx.query(blockNamed('table of fences').replace('holdfast_fences', table).replace(find, replacement));

    await expect(commit(tx, 'any', 2 ** 40, table)).rejects.toThrow(advice);
  });

  it.each(['READ COMMITTED', 'SERIALIZABLE'])('work at the level %s, with other modes of SQL', async (level) => {
    await using tx = await connect();
    await tx.query("SET sql_mode = 'ANSI_QUOTES,PIPES_AS_CONCAT,NO_BACKSLASH_ESCAPES'");
    await tx.query(`SET SESSION TRANSACTION ISOLATION LEVEL ${level}`);
    await commit(tx, level, 9);

    await expect(commit(tx, level, 8)).rejects.toMatchObject({ code: 'FENCED' });
  });

  it('of single updates admit the same and a higher token, even if nothing changes, and refuse a lower one', async () => {
    await using tx = await connect();
    await tx.query('CREATE TABLE stock (id INT PRIMARY KEY, items INT, fence BIGINT)');
    await tx.query('INSERT INTO stock VALUES (1, 0, NULL)');
    const update = async (token: number, items: number): Promise<void> => {
      const { text, values } = guardedUpdate({
        dialect: 'mysql',
        table: 'stock',
        set: { items },
        where: { id: 1 },
        token,
      });
      assertAdmitted(Reflect.get(await tx.rows(text, values), 'affectedRows'), { token });
    };

    for (const token of [8, 8, 9]) await update(token, 5);

    await expect(update(8, 6)).rejects.toMatchObject({ code: 'FENCED' });
    expect(await tx.rows('SELECT items, fence FROM stock')).toEqual([{ items: 5, fence: 9 }]);
  });
}
