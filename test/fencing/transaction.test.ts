import { DatabaseSync } from 'node:sqlite';
import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished } from 'vitest';
import { fenceTransaction, type TransactionFence } from '../../src/fencing/index.ts';

// What the statements do in real databases is tested in test/stacks/sql.

const fence = { dialect: 'postgresql', resource: 'account/7', token: 8 } as const;
const dialects = ['postgresql', 'mysql', 'sqlite'] as const;

/** The numbers that a database answers to each statement, if it admits token 8. */
const admitting = {
  postgresql: ['8,70', '70'],
  mysql: [undefined, undefined, '3,3,0', undefined, undefined, '8'],
  sqlite: ['8', new Error('Safety level may not be changed inside a transaction')],
} as const;

type Answer = string | Error | undefined;

const asRows = (text: string): unknown => [{ fence: text }];

function script(answers: readonly Answer[], shape = asRows) {
  const sent: string[] = [];
  const query = (sql: string): unknown => {
    const answer = answers[sent.push(sql) - 1];
    if (answer instanceof Error) throw answer;
    return answer === undefined ? [] : shape(`holdfast,${answer}`);
  };
  return { sent, query, later: async (sql: string) => query(sql) };
}

const withAnswer = (dialect: TransactionFence['dialect'], at: number, answer: Answer): Promise<void> => {
  const answers: readonly Answer[] = admitting[dialect];
  return fenceTransaction(script(answers.with(at, answer)).later, { ...fence, dialect });
};

describe('a fenced transaction', () => {
  it.each([
    ['{ rows }', (text: string) => ({ rows: [{ fence: text }], rowCount: 1 })],
    ['rows', asRows],
    ['[rows, fields]', (text: string) => [[{ fence: text }], [{ name: 'fence' }]]],
    ['rows that are arrays', (text: string) => ({ rows: [[text]] })],
    ['one row', (text: string) => ({ fence: text })],
  ])('is admitted by results of the shape %s', async (_, shape) => {
    for (const dialect of dialects) {
      const { sent, later } = script(admitting[dialect], shape);

      await fenceTransaction(later, { ...fence, dialect });

      expect(sent).toHaveLength(admitting[dialect].length);
    }
  });

  it('is admitted and refused synchronously by a synchronous driver', () => {
    const call = (token: number) =>
      fenceTransaction(script(admitting.sqlite).query, { ...fence, dialect: 'sqlite', token });

    expect(call(8)).toBeUndefined();
    expect(() => call(7)).toThrow(expect.objectContaining({ code: 'FENCED' }));
  });

  it.each([
    ['postgresql', 0, '10,70'],
    ['mysql', 5, '10'],
    ['sqlite', 0, '10'],
  ] as const)('is refused in %s if a higher token is stored', async (dialect, at, answer) => {
    await expect(withAnswer(dialect, at, answer)).rejects.toMatchObject({ code: 'FENCED', token: 8, highestSeen: 10 });
  });

  it.each([
    ['postgresql', 'its statements were in different transactions', 1, '71', 'outside a transaction'],
    ['mysql', 'its savepoint is gone', 4, new Error('1305'), 'outside a transaction'],
    ['sqlite', 'its pragma is accepted', 1, undefined, 'outside a transaction'],
    ['mysql', 'the table locks no rows', 2, '3,3,1', 'InnoDB'],
    ['mysql', 'a lower token was stored', 5, '7', 'BIGINT'],
  ] as const)('is refused in %s if %s', async (dialect, _, at, answer, advice) => {
    const refusal = { code: 'INVALID_ARGUMENT', message: expect.stringContaining(advice) };

    await expect(withAnswer(dialect, at, answer)).rejects.toMatchObject(refusal);
  });

  it('is refused in mysql like a serialization failure if its snapshot is outdated', async () => {
    await expect(withAnswer('mysql', 2, '3,2,0')).rejects.toMatchObject({ code: '40001' });
  });

  it.each(dialects)('passes on the error of a connection that breaks at any statement in %s', async (dialect) => {
    const broken = new Error('broken');
    for (const at of admitting[dialect].keys()) {
      const { later } = script([...admitting[dialect].slice(0, at), broken, broken]);

      await expect(fenceTransaction(later, { ...fence, dialect })).rejects.toBe(broken);
    }
  });

  it.each([
    ['mysql2', { errno: 1020 }],
    ['Drizzle', { cause: { errno: 1020 } }],
    ['Sequelize', { original: { errno: 1020 } }],
    ['Prisma', { meta: { driverAdapterError: { cause: { originalCode: '1020' } } } }],
  ])(
    'is refused like a serialization failure if %s reports that MariaDB has refused the snapshot',
    async (_, fields) => {
      const cause = Object.assign(new Error('changed'), fields);

      for (const at of [1, 2, 3])
        await expect(withAnswer('mysql', at, cause)).rejects.toMatchObject({ code: '40001', cause });
    },
  );

  describe('in a real SQLite', () => {
    function open(encoding = 'UTF-8') {
      const db = new DatabaseSync(':memory:');
      onTestFinished(() => db.close());
      db.exec(`PRAGMA encoding = '${encoding}';
        CREATE TABLE holdfast_fences (id CHAR(64) PRIMARY KEY, name TEXT NOT NULL, token BIGINT NOT NULL, version BIGINT NOT NULL)`);
      const query = (sql: string): unknown => db.prepare(sql).all();
      return {
        db,
        call: (resource: string, token: number) => fenceTransaction(query, { dialect: 'sqlite', resource, token }),
      };
    }

    it('lets an open query of the connection go on', () => {
      const { db, call } = open();
      db.exec(
        'CREATE TABLE due (id); INSERT INTO due VALUES (1), (2); CREATE TABLE late (id); INSERT INTO late VALUES (3)',
      );

      for (const { id } of db.prepare('SELECT id FROM due UNION ALL SELECT id FROM late').iterate()) {
        db.exec('BEGIN');
        void call(`account/${id}`, 8);
        db.exec('COMMIT');
      }

      expect(db.prepare('SELECT name FROM holdfast_fences').all()).toHaveLength(3);
    });

    it('refuses each of several calls that share a connection without a transaction, and begins none', async () => {
      const { db } = open();
      const query = async (sql: string): Promise<unknown> => db.prepare(sql).all();
      const calls = ['a', 'b', 'c'].map((resource) =>
        fenceTransaction(query, { dialect: 'sqlite', resource, token: 8 }),
      );

      const refused = { reason: { message: expect.stringContaining('outside a transaction') } };
      expect(await Promise.allSettled(calls)).toMatchObject([refused, refused, refused]);
      expect(db.isTransaction).toBe(false);
    });

    it('works in a database of UTF-16', () => {
      const { db, call } = open('UTF-16');
      db.exec('BEGIN');
      void call('Łukasz', 8);

      expect(() => call('Łukasz', 7)).toThrow(expect.objectContaining({ code: 'FENCED' }));
    });
  });

  it('is never admitted by a result without the answer, such as nothing or a statement that has not run', async () => {
    const echoes = fc.constantFrom<(sql: string) => unknown>(
      () => undefined,
      (sql) => sql,
      (sql) => ({ sql, rows: [[sql]] }),
      () => asRows('holdfast,8,70,1,1'),
      () => ({ rowCount: 1, affectedRows: 1, changes: 1 }),
    );
    const queries = fc.oneof(
      echoes,
      fc.anything({ withBigInt: true }).map((result) => () => result),
    );

    await fc.assert(
      fc.property(fc.constantFrom(...dialects), queries, async (dialect, query) => {
        const call = fenceTransaction(async (sql) => query(sql), { ...fence, dialect });

        await expect(call).rejects.toThrow('does not find its row');
      }),
    );
  });

  it('sends the same statements for every resource, apart from hex digits, and no placeholders', async () => {
    const sentFor = (dialect: TransactionFence['dialect'], resource: string): string => {
      const { sent, query } = script(admitting[dialect]);
      expect(fenceTransaction(query, { ...fence, dialect, resource })).toBeUndefined();
      return sent.join('\n').replaceAll(/'[0-9a-f]+'/g, 'NAME');
    };
    const resources = fc.string({ unit: 'binary', minLength: 1 }).filter((name) => !name.includes('\0'));

    await fc.assert(
      fc.property(
        fc.constantFrom(...dialects),
        fc.oneof(resources, fc.string({ minLength: 1 })),
        (dialect, resource) => {
          expect(sentFor(dialect, resource)).toBe(sentFor(dialect, 'plain'));
          expect(sentFor(dialect, resource)).not.toMatch(/[?$:\\]/);
        },
      ),
    );
  });

  it.each([
    ['another dialect', { dialect: 'mariadb' }],
    ['no resource', { resource: undefined }],
    ['an empty resource', { resource: '' }],
    ['a resource of over 4,096 bytes', { resource: 'ä'.repeat(2_049) }],
    ['a lone surrogate, which would share a row with others', { resource: '\ud800' }],
    ['SQL as its token', { token: '8 OR 1' }],
    ['a placeholder in its table', { table: 'a$1' }],
    ['a quote in its table', { table: "a'b" }],
    ['a table of three parts', { table: ['a', 'b', 'c'] }],
  ])('sends nothing with %s', (_, wrong) => {
    const { sent, later } = script([]);

    expect(() => Reflect.apply(fenceTransaction, undefined, [later, { ...fence, ...wrong }])).toThrow(
      expect.objectContaining({ code: 'INVALID_ARGUMENT' }),
    );
    expect(sent).toEqual([]);
  });
});
