// Fences transactions through each library in MySQL or SQLite, and prints the outcomes. Arguments: the dialect and the address.
// With a third argument, each transaction has an outdated snapshot instead, which MariaDB refuses.
import { DatabaseSync } from 'node:sqlite';
import { PrismaMariaDb } from '@prisma/adapter-mariadb';
import Database from 'better-sqlite3';
import { drizzle } from 'drizzle-orm/mysql2';
import { fenceTransaction } from 'holdfast/fencing';
import knex from 'knex';
import { Kysely, MysqlDialect, SqliteDialect, sql } from 'kysely';
import mysql from 'mysql2';
import { Sequelize } from 'sequelize';
import { DataSource } from 'typeorm';
import { PrismaClient } from './built/Prisma-mysql/generated/client.js';

const [dialect, url, snapshot] = process.argv.slice(2);
const isMysql = dialect === 'mysql';

/** Each gives the library's object, a way to begin a transaction, and the raw query of either. */
const ofBoth = {
  Kysely: () => [
    new Kysely({
      dialect: isMysql
        ? new MysqlDialect({ pool: mysql.createPool(url) })
        : new SqliteDialect({ database: new Database(url) }),
    }),
    (db, work) => db.transaction().execute(work),
    (tx, text) => sql.raw(text).execute(tx),
  ],
  Knex: () => [
    knex(
      isMysql
        ? { client: 'mysql2', connection: url }
        : { client: 'better-sqlite3', connection: { filename: url }, useNullAsDefault: true },
    ),
    (db, work) => db.transaction(work),
    (tx, text) => tx.raw(text),
  ],
  TypeORM: async () => [
    await new DataSource(isMysql ? { type: 'mysql', url } : { type: 'better-sqlite3', database: url }).initialize(),
    (db, work) => db.transaction(work),
    (tx, text) => tx.query(text),
  ],
};

const ofMysql = {
  Prisma: () => {
    const { hostname: host, port, username: user, pathname } = new URL(url);
    const config = { host, port: Number(port), user, database: pathname.slice(1) };
    return [
      new PrismaClient({ adapter: new PrismaMariaDb(config, { useTextProtocol: true }) }),
      (db, work) => db.$transaction(work),
      (tx, text) => tx.$queryRawUnsafe(text),
    ];
  },
  Drizzle: () => [drizzle(url), (db, work) => db.transaction(work), (tx, text) => tx.execute(text)],
  Sequelize: () => {
    const db = new Sequelize(url, { logging: false });
    return [undefined, (_, work) => db.transaction(work), (transaction, text) => db.query(text, { transaction })];
  },
};

function synchronously(db, work) {
  db.exec('BEGIN');
  try {
    if (work(db) !== undefined) throw new Error('the call was not synchronous');
    db.exec('COMMIT');
  } catch (error) {
    db.exec('ROLLBACK');
    throw error;
  }
}

const ofSqlite = {
  'node:sqlite': () => [new DatabaseSync(url), synchronously, (db, text) => db.prepare(text).all()],
  'better-sqlite3': () => [
    new Database(url),
    synchronously,
    (db, text) => {
      const statement = db.prepare(text);
      return statement.reader ? statement.all() : statement.run();
    },
  ],
};

async function outcomeOf(call) {
  try {
    await call();
    return 'admitted';
  } catch (error) {
    return error.code === 'FENCED' ? error.code : error.message;
  }
}

const outcomes = {};
for (const [library, open] of Object.entries({ ...ofBoth, ...(isMysql ? ofMysql : ofSqlite) })) {
  const [db, inTransaction, raw] = await open();
  const fence = (tx, token) =>
    fenceTransaction((text) => raw(tx, text), { dialect, resource: `${library}?:a${snapshot ?? ''}`, token });
  const attempt = (token) => outcomeOf(() => inTransaction(db, (tx) => fence(tx, 2 ** 50 + token)));
  if (snapshot !== undefined) {
    const outdated = async (tx) => {
      await raw(tx, 'SET SESSION innodb_snapshot_isolation = ON');
      await raw(tx, 'SELECT id FROM holdfast_fences');
      await attempt(9);
      await fence(tx, 2 ** 50 + 9);
    };
    const describe = ({ code, cause }) => `${code} from ${cause === undefined ? 'the fence' : 'the server'}`;
    outcomes[library] = await inTransaction(db, outdated).then(() => 'admitted', describe);
    continue;
  }
  outcomes[library] = {
    first: await attempt(8),
    same: await attempt(8),
    lower: await attempt(7),
    higher: await attempt(9),
    outside: await outcomeOf(() => fence(db, 2 ** 51)),
  };
}
process.stdout.write(JSON.stringify(outcomes), () => process.exit());
