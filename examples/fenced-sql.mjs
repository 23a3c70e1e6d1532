// The check of a fencing token as a part of the write, in SQLite.
import { DatabaseSync } from 'node:sqlite';
import { assertAdmitted, guardedUpsert } from 'holdfast/fencing';
import { createTestCluster } from 'holdfast/testing';

using bank = new DatabaseSync(':memory:');
bank.exec('CREATE TABLE account (id INTEGER PRIMARY KEY, balance INTEGER, fence INTEGER NOT NULL DEFAULT 0)');

const deposit = (handle, balance) => {
  const token = handle.fencingToken;
  const { text, values } = guardedUpsert({
    dialect: 'sqlite',
    table: 'account',
    key: { id: 7 },
    set: { balance },
    token,
  });
  assertAdmitted(bank.prepare(text).run(...values).changes, { token });
};

const cluster = await createTestCluster();
const first = await cluster.node('a').acquireLock('account/7');
deposit(first, 10);
await cluster.lose(first);
deposit(await cluster.node('b').acquireLock('account/7'), 20);

try {
  deposit(first, 99);
  process.exitCode = 1;
} catch (error) {
  console.log(error.code, error.message);
}
console.log('the row is', Object.values(bank.prepare('SELECT * FROM account').get()).join('|'));
await cluster.close();
