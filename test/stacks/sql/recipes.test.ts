import { join } from 'node:path';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { pythonMissing } from '../../support/conda-forge.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { mariadbServer, postgresServer } from '../../support/servers.ts';
import { Bank } from './bank.ts';
import { sqliteAt } from './connections.ts';
import { describeFences, expectLibraries } from './fence-claims.ts';
import { blockNamed, buildRecipes, recipeNames, run } from './installed.ts';
import { committed, expectSharedRows, printedFence } from './printed-fence.ts';
import { describePython, expectPythonFence } from './python-claims.ts';
import { describeRecipes } from './recipe-claims.ts';

beforeAll(buildRecipes);

describeRecipes(
  postgresServer,
  recipeNames.filter((name) => !['mysql2', 'better-sqlite3', 'MongoDB'].includes(name)),
);
describeRecipes(mariadbServer, ['mysql2']);

describeFences(postgresServer, 'postgresql');
describeFences(mariadbServer, 'mysql');

describePython(postgresServer);
describePython(mariadbServer);

describe('in SQLite', () => {
  async function newDatabase() {
    const url = join(temporaryDirectory({ removedBy: onTestFinished }).path, 'shop.db');
    const call = (code: string) =>
      run(['-p', `new (require('node:sqlite').DatabaseSync)(process.argv[1]).${code}`, url]);
    const execute = async (sql: string): Promise<void> => void (await call(`exec(${JSON.stringify(sql)})`));
    await execute(blockNamed('table of fences') + blockNamed('table of accounts'));
    return {
      url,
      execute,
      open: (id: number) => execute(`INSERT INTO account VALUES (${id}, 0)`),
      balanceOf: async (id: number) =>
        Number(await call(`prepare('SELECT * FROM account WHERE id = ${id}').get().cents`)),
    };
  }

  it('the recipe loses none of 30 concurrent deposits, and refuses those below a stored token', async () => {
    const [accounts, bank] = [await newDatabase(), await Bank.open()];
    onTestFinished(() => bank.close());
    expect(await bank.depositConcurrently('better-sqlite3', accounts)).toEqual({ outcomes: ['done'], balance: 30 });

    await accounts.execute(
      `INSERT INTO holdfast_fences VALUES (lower(hex('account/2')), 'account/2', ${2 ** 53 - 1}, 1)`,
    );

    const refused = expect.stringMatching(/^FENCED/);
    expect(await bank.depositTwice('better-sqlite3', accounts)).toEqual({ outcomes: [refused, refused], balance: 0 });
  });

  it('fences share their rows with the statement that the manual prints', async () => {
    await using tx = sqliteAt((await newDatabase()).url);

    await expectSharedRows(tx, committed(tx, printedFence(tx)));
  });

  describe.skipIf(pythonMissing)('the fence of Python', () => {
    it('shares its rows with fenceTransaction, and refuses to run outside a transaction', async () => {
      const { url } = await newDatabase();
      await using tx = sqliteAt(url);

      await expectPythonFence(tx, url);
    });
  });

  it('a fence leaves immediate and deferred foreign keys in force', async () => {
    const refusals = JSON.parse(await run(['foreign-keys.mjs', (await newDatabase()).url]));

    const both = { immediate: true, deferred: true };
    expect(refusals).toEqual([both, both]);
  });

  it('fences work through the raw query of each library', async () => {
    await expectLibraries('sqlite', (await newDatabase()).url, 5);
  });
});
