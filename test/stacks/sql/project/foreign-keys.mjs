// Prints what SQLite says of rows without a parent in a fenced transaction. Argument: the path of the database.
import { DatabaseSync } from 'node:sqlite';
import Database from 'better-sqlite3';
import { fenceTransaction } from 'holdfast/fencing';

const fails = (work) => {
  try {
    work();
    return false;
  } catch (error) {
    return /FOREIGN KEY/.test(error.message);
  }
};

const outcomes = [new Database(process.argv[2]), new DatabaseSync(process.argv[2])].map((db) => {
  const query = (sql) => {
    const statement = db.prepare(sql);
    return statement.reader === false ? statement.run() : statement.all();
  };
  db.exec(`PRAGMA foreign_keys = ON; BEGIN;
    CREATE TABLE deferred (id REFERENCES account DEFERRABLE INITIALLY DEFERRED);
    CREATE TABLE immediate (id REFERENCES account);
    INSERT INTO deferred VALUES (404)`);
  fenceTransaction(query, { dialect: 'sqlite', resource: 'orphans', token: 1 });
  const immediate = fails(() => db.exec('INSERT INTO immediate VALUES (404)'));
  const deferred = fails(() => db.exec('COMMIT'));
  db.exec(deferred ? 'ROLLBACK' : 'DROP TABLE deferred; DROP TABLE immediate');
  return { immediate, deferred };
});
console.log(JSON.stringify(outcomes));
