import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { withRepetitions } from '../../repetitions.ts';
import type { Server, ServerKind } from '../../support/servers.ts';
import { type Accounts, Bank, sqlAccounts } from './bank.ts';
import { createTables } from './connections.ts';
import type { Fault } from './worker.ts';

const noFence: Fault = [/import \{ fenceTransaction \}.*/, 'const fenceTransaction = async () => {};'];

/** After its fence, the holder waits for something else until the database has ended its transaction. */
const slowWork: Fault = [
  /import \{ fenceTransaction \}.*/,
  `import { fenceTransaction as fence } from 'holdfast/fencing';
  const url = process.env.DATABASE_URL;
  async function fenceTransaction(query, options) {
    try {
      await fence(query, options);
      await query(options.dialect === 'mysql' ? 'SET wait_timeout = 1' : 'SET LOCAL idle_in_transaction_session_timeout = 1');
      await (await import('../../row-lock.mjs')).untilUnlocked(url, options);
    } catch (error) {
      throw new Error('too early: ' + error.message);
    }
  }`,
];

/** A request loads the row, and another holder adds 10 before the deposit. `fork` stands for that call of the recipe. */
const loadedBefore = (fork: string): Fault => [
  /export const deposit = (.*)(\.fork\(\))/s,
  `import { RequestContext } from '@mikro-orm/postgresql';
  export const deposit = (handle, id, cents) => RequestContext.create(db.em, async () => {
    await db.em.findOneOrFail(Account, id);
    await db.em.execute('UPDATE account SET cents = cents + 10 WHERE id = ?', [id]);
    await depositOfRecipe(handle, id, cents);
  });
  const depositOfRecipe = $1${fork}`,
];

/** What the recipes set, and what a successor may need beyond it for its own work on a busy machine. */
const [idleLimitMs, workMs] = [5_000, 4_000];

const begin = /BEGIN|START TRANSACTION/i;
const write = /UPDATE \S*account/i;
const commit = /COMMIT(?!TED)/i;

/** The function that each recipe must not give to `fenceTransaction`. */
const throughPool: Readonly<Record<string, string>> = {
  'node-postgres': 'pool.query(sql)',
  'postgres.js': 'db.unsafe(sql)',
  mysql2: 'pool.query(sql)',
  Prisma: 'db.$queryRawUnsafe(sql)',
  Drizzle: 'db.execute(sql)',
  Kysely: 'sql.raw(text).execute(db)',
  Knex: 'db.raw(sql)',
  TypeORM: 'db.query(sql)',
  Sequelize: 'db.query(sql)',
  MikroORM: 'db.em.getConnection().execute(sql)',
};

/** A control breaks the fence, to show that the other tests can fail. CI tries it only with the first recipe. */
type WithEach = (claim: string, check: (recipe: string) => Promise<void>, options?: { isControl?: boolean }) => void;

/** What the recipes of the manual must do with a server. `buildRecipes` must have run. */
export function describeRecipes(kind: ServerKind, recipes: readonly string[]): void {
  describe.skipIf(kind.missing)(`in ${kind.name}`, () => {
    let server: Server;
    let accounts: Accounts;
    let bank: Bank;
    beforeAll(async () => {
      server = await kind.start();
      await createTables(server);
      accounts = sqlAccounts(server);
      bank = await Bank.open();
    });
    afterAll(async () => {
      await bank?.close();
      await server?.close();
    });
    const withEach: WithEach = (claim, check, { isControl = false } = {}) => {
      const tried = isControl && !withRepetitions ? recipes.slice(0, 1) : recipes;
      describe(claim, () => it.concurrent.each(tried)('with %s', check));
    };
    const pausing = (recipe: string, before: RegExp, fault?: Fault) =>
      bank.depositWithPause(recipe, accounts, before, fault);
    const concurrently = (recipe: string, fault?: Fault) => bank.depositConcurrently(recipe, accounts, fault);
    claims(withEach, pausing, concurrently);

    if (recipes.includes('postgres.js')) {
      it('postgres.js sends no statement of its recipe in two steps, between which the idle limit would not count', async () => {
        const loneBind = /^B\0/;

        await expect(pausing('postgres.js', loneBind)).rejects.toThrow('never paused, and ended with done');
      });
    }

    if (recipes.includes('MikroORM')) {
      it('MikroORM reads past the identity map of its request, and loses updates without its fork', async () => {
        const balanceWith = async (fork: string) =>
          (await bank.depositTwice('MikroORM', accounts, loadedBefore(fork))).balance;

        expect([await balanceWith('$2'), await balanceWith('')]).toEqual([22, 2]);
      });
    }

    withEach('a holder whose transaction has ended during other work does not write without it', async (recipe) => {
      const { outcomes, balance } = await bank.depositTwice(recipe, accounts, slowWork);

      expect(outcomes.filter((outcome) => /^done$|too early|SyntaxError/.test(outcome))).toEqual([]);
      expect(balance).toBe(0);
    });
  });
}

function claims(
  withEach: WithEach,
  pausing: (recipe: string, before: RegExp, fault?: Fault) => ReturnType<Bank['depositWithPause']>,
  concurrently: (recipe: string, fault?: Fault) => ReturnType<Bank['depositConcurrently']>,
): void {
  withEach('none of 30 concurrent deposits is lost', async (recipe) => {
    expect(await concurrently(recipe)).toEqual({ outcomes: ['done'], balance: 30 });
  });

  withEach('a holder that is paused before its fence is refused', async (recipe) => {
    const refused = expect.stringMatching(/^FENCED/);

    expect(await pausing(recipe, begin)).toMatchObject({ holder: refused, successor: 'done', balance: 10 });
  });

  for (const [step, before] of Object.entries({ write, commit })) {
    withEach(
      `a holder that is paused before its ${step} is rolled back at the idle limit, and its successor goes on`,
      async (recipe) => {
        const { holder, waitedMs, ...rest } = await pausing(recipe, before);

        expect(rest).toEqual({ successor: 'done', balance: 10 });
        // A mere loss of the lock would mean that the library has reported a commit.
        expect(holder).not.toMatch(/^(done|LOCK_LOST)/);
        expect(waitedMs).toBeGreaterThan(idleLimitMs / 2);
        expect(waitedMs).toBeLessThan(idleLimitMs + workMs);
      },
    );
  }

  withEach(
    'if the fence does nothing, a stale holder writes, and an update is lost',
    async (recipe) => {
      expect(await pausing(recipe, begin, noFence)).toMatchObject({ successor: 'done', balance: 11 });
      expect(await pausing(recipe, write, noFence)).toMatchObject({ successor: 'done', balance: 1 });
    },
    { isControl: true },
  );

  withEach('if the fence is sent through the pool, every deposit is refused', async (recipe) => {
    const fault: Fault = [/(?<=fenceTransaction\(\(\w+\) => ).*(?=, \{ dialect)/, throughPool[recipe] ?? ''];

    expect(await concurrently(recipe, fault)).toEqual({
      outcomes: [expect.stringMatching(/^INVALID_ARGUMENT: fenceTransaction ran outside a transaction/)],
      balance: 0,
    });
  });
}
