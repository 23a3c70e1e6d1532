import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { pythonMissing } from '../../support/conda-forge.ts';
import { postgresServer, type Server, type ServerKind } from '../../support/servers.ts';
import { expectAnyCharacterSet } from './character-sets.ts';
import { type AnyConnection, connectTo, createTables } from './connections.ts';
import { blockNamed, project } from './installed.ts';
import { MixedBank, startPython } from './mixed-bank.ts';
import { expectSharedRows } from './printed-fence.ts';

const inTurn = { concurrent: false };

/** What the Python module must do with a server, beside Node.js. `buildRecipes` must have run. */
export function describePython(kind: ServerKind): void {
  // The servers wait out their idle limits side by side, and the tests of one server take turns.
  describe.skipIf(kind.missing ?? pythonMissing)(`Python in ${kind.name}`, { concurrent: true }, () => {
    let server: Server;
    beforeAll(async () => {
      server = await kind.start();
      await createTables(server);
    });
    afterAll(() => server?.close());

    it('shares its rows with fenceTransaction, and refuses to run outside a transaction', inTurn, async () => {
      await using tx = await connectTo(server);

      await expectPythonFence(tx, server.url);
    });

    it('refuses an outdated snapshot, and tables that would protect nothing', inTurn, async () => {
      await using tx = await connectTo(server);
      await using python = await pythonFences(tx, server.url);
      const outdated = (...before: readonly string[]) =>
        python.outcomeOf({ resource: 'late', token: 8, before: [...before, 'SELECT * FROM account'], overtaken: true });

      expect(await outdated('SET TRANSACTION ISOLATION LEVEL REPEATABLE READ')).toMatch(/^\w+ 40001:/);
      if (kind.name === 'MariaDB')
        expect(await outdated('SET innodb_snapshot_isolation = ON')).toMatch(/^OutdatedSnapshotError 40001:/);
      if (tx.dialect !== 'mysql') return;
      for (const [table, find, replacement, advice] of [
        ['myisam', ');', ') ENGINE=MyISAM', 'ENGINE=InnoDB'],
        ['narrow', 'token BIGINT', 'token INT', 'must be a BIGINT'],
      ] as const) {
        await tx.query(blockNamed('table of fences').replace('holdfast_fences', table).replace(find, replacement));
        const call = { resource: 'a', token: 2 ** 40, table: ['shop', table], before: ["SET sql_mode = ''"] };
        expect(await python.outcomeOf(call)).toContain(advice);
      }
    });

    if (kind !== postgresServer) {
      it('takes any name in a table of any character set', inTurn, async () => {
        await using tx = await connectTo(server);
        await using python = await pythonFences(tx, server.url);

        await expectAnyCharacterSet(tx, (resource, token, table) => python.commit({ resource, token, table }));
      });
    }

    it('and Node.js lose no update of one row while holders of both are paused and killed', inTurn, async () => {
      await using bank = await MixedBank.open(server, 1, 'fenced');
      await bank.depositTogether();
      for (const language of ['Python', 'Node.js'] as const) {
        expect(await bank.depositWithFault(language, 'paused', 'fence')).toMatch(/^(FencedError|FENCED)/);
        expect(await bank.depositWithFault(language, 'paused', 'write')).not.toMatch(/^(done|HoldError|LOCK_LOST)/);
        await bank.depositWithFault(language, 'killed', 'commit');
      }
      await bank.depositTogether();

      expect(await bank.balance()).toBe(bank.confirmedCents);
      expect(bank.confirmedCents).toBe(100);
    });

    it('loses an update of Node.js if its own fence does nothing', inTurn, async () => {
      await using bank = await MixedBank.open(server, 2, 'unfenced');

      await bank.depositWithFault('Python', 'paused', 'write');

      expect([await bank.balance(), bank.confirmedCents]).toEqual([1, 10]);
    });
  });
}

async function pythonFences({ dialect }: AnyConnection, url: string) {
  const python = await startPython([join(project.path, 'fences.py'), dialect, url], project.path);
  function outcomeOf(call: object): Promise<string> {
    python.write(`${JSON.stringify(call)}\n`);
    return python.nextLine();
  }
  return {
    outcomeOf,
    /** Rejects with the code `FENCED`, like `fenceTransaction`. */
    async commit(call: object): Promise<void> {
      const outcome = await outcomeOf(call);
      if (outcome === 'admitted') return;
      throw Object.assign(new Error(outcome), { code: outcome.startsWith('FencedError') ? 'FENCED' : outcome });
    },
    [Symbol.asyncDispose]: () => python[Symbol.asyncDispose](),
  };
}

/** What `fence_transaction` must do in every database. */
export async function expectPythonFence(tx: AnyConnection, url: string): Promise<void> {
  await using python = await pythonFences(tx, url);
  await expectSharedRows(tx, (resource, token) => python.commit({ resource, token, mappings: token % 2 === 0 }));

  const call = { resource: 'outside', token: 8, autocommit: true };
  expect(await python.outcomeOf(call)).toMatch(/^FenceUsageError.* outside a transaction/);
  expect(await python.outcomeOf({ ...call, before: ['BEGIN'] })).toBe('admitted');
  const names = ['', 'a\0', '\ud800', 'ä'.repeat(2_049)].map((resource) => ({ resource }));
  const tokens = ['8 OR 1', true, 0, 2 ** 53].map((token) => ({ token }));
  for (const wrong of [...names, ...tokens, { table: 'a"b' }, { table: ['a', 'b', 'c'] }])
    expect(await python.outcomeOf({ ...call, ...wrong })).toMatch(/^(Type|Value|UnicodeEncode)Error/);
}
