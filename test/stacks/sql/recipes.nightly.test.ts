import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { mongoServer, mysqlServer, type Server } from '../../support/servers.ts';
import { type Accounts, Bank } from './bank.ts';
import { describeFences } from './fence-claims.ts';
import { buildRecipes, run } from './installed.ts';
import { describePython } from './python-claims.ts';
import { describeRecipes } from './recipe-claims.ts';

beforeAll(buildRecipes);

describeRecipes(mysqlServer, ['mysql2']);
describeFences(mysqlServer, 'mysql');
describePython(mysqlServer);

describe.skipIf(mongoServer.missing)('in MongoDB', () => {
  let server: Server;
  let accounts: Accounts;
  let bank: Bank;
  beforeAll(async () => {
    server = await mongoServer.start();
    const call = (code: string): Promise<string> =>
      run([
        '-e',
        `const client = new (require('mongodb').MongoClient)('${server.url}');
        client.db().collection('account').${code}.then((found) => console.log(String(found.cents))).finally(() => client.close());`,
      ]);
    accounts = {
      url: server.url,
      open: async (id) => void (await call(`insertOne({ _id: ${id}, cents: 0 })`)),
      balanceOf: async (id) => Number(await call(`findOne({ _id: ${id} })`)),
    };
    bank = await Bank.open();
  });
  afterAll(async () => {
    await bank?.close();
    await server?.close();
  });
  const [read, write] = [/findAndModify/, /updates/];

  it('none of 30 concurrent deposits is lost', async () => {
    expect(await bank.depositConcurrently('MongoDB', accounts)).toEqual({ outcomes: ['done'], balance: 30 });
  });

  it.each(Object.entries({ read, write }))('a holder that is paused before its %s is refused', async (_, before) => {
    const right = { holder: expect.stringMatching(/^FENCED/), successor: 'done', balance: 10 };

    expect(await bank.depositWithPause('MongoDB', accounts, before)).toMatchObject(right);
  });

  it('without the token in the filter, an update is lost', async () => {
    const outcomes = await bank.depositWithPause('MongoDB', accounts, write, [/_id: id, fence: token/, '_id: id']);

    expect(outcomes).toMatchObject({ successor: 'done', balance: 1 });
  });
});
