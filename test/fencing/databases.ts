import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { SqlDialect, SqlStatement } from '../../src/fencing/index.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { findProgram } from '../support/find-program.ts';
import { postgresPrograms, postgresServer } from '../support/servers.ts';
import { Subprocess } from '../support/subprocess.ts';

/** A database of a test, gone after it. */
export interface Database {
  readonly dialect: SqlDialect;
  /** Prepares and executes, and gives the number of changed rows. */
  run(statement: SqlStatement): Promise<number>;
  /** Rows as text, columns by `|`. */
  query(text: string): Promise<readonly string[]>;
  /** Variables with which other programs find it. */
  readonly environment: Readonly<Record<string, string>>;
  close(): Promise<void>;
}

/** How to get one, or why there is none on this machine. */
export type DatabaseKind =
  | { readonly dialect: SqlDialect; readonly missing: string }
  | { readonly dialect: SqlDialect; readonly missing: undefined; readonly open: () => Promise<Database> };

/** A literal of both dialects: the programs of these databases bind values in text only. */
const literal = (value: unknown): string => {
  if (typeof value === 'number') return String(value);
  return value === null ? 'NULL' : `'${String(value).replaceAll("'", "''")}'`;
};

interface Program {
  readonly path: string;
  readonly args: readonly string[];
  readonly cwd: string;
}

/** The output of a program for the given input; its error output becomes an error. */
async function outputOf({ path, args, cwd }: Program, input: string): Promise<readonly string[]> {
  const subprocess = new Subprocess(args, { program: path, cwd });
  subprocess.child.stdin?.end(input);
  if ((await subprocess.end()) !== 0) throw new Error(subprocess.stderr);
  return subprocess.out.filter((line) => line !== '');
}

const sqliteProgram = findProgram('sqlite3');

export const sqlite: DatabaseKind =
  sqliteProgram === undefined
    ? { dialect: 'sqlite', missing: 'there is no sqlite3 in PATH' }
    : { dialect: 'sqlite', missing: undefined, open: () => openSqlite(sqliteProgram) };

async function openSqlite(path: string): Promise<Database> {
  const { path: folder, remove } = temporaryDirectory();
  const program = { path, args: ['-batch', '-bail', 'database'], cwd: folder };
  const bound = (values: readonly unknown[]): string =>
    values
      .map((value, at) => `INSERT INTO temp.sqlite_parameters(key, value) VALUES ('?${at + 1}', ${literal(value)});\n`)
      .join('');
  return {
    dialect: 'sqlite',
    run: async ({ text, values }) => {
      const lines = await outputOf(program, `.parameter init\n${bound(values)}${text};\nSELECT changes();\n`);
      return Number(lines.at(-1));
    },
    query: (text) => outputOf(program, `${text};\n`),
    environment: {},
    close: async () => remove(),
  };
}

export const postgresql: DatabaseKind =
  postgresServer.missing === undefined
    ? { dialect: 'postgresql', missing: undefined, open: openPostgres }
    : { dialect: 'postgresql', missing: postgresServer.missing };

async function openPostgres(): Promise<Database> {
  const { port, url, close } = await postgresServer.start();
  const psql = ['-X', '-A', '-t', '-v', 'ON_ERROR_STOP=1', url];
  const program = { path: join(postgresPrograms ?? '', 'psql'), args: psql, cwd: tmpdir() };
  return {
    dialect: 'postgresql',
    run: async ({ text, values }) => {
      const lines = await outputOf(
        program,
        `PREPARE one AS ${text};\nEXECUTE one (${values.map(literal).join(', ')});\n`,
      );
      return Number(lines.at(-1)?.split(' ').at(-1));
    },
    query: (text) => outputOf(program, `${text};\n`),
    environment: { PGHOST: '127.0.0.1', PGPORT: String(port), PGUSER: 'postgres' },
    close,
  };
}
