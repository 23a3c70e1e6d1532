import { execFileSync } from 'node:child_process';
import { chownSync, existsSync, readdirSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import type { SqlDialect, SqlStatement } from '../../src/fencing/index.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { Subprocess } from '../support/subprocess.ts';
import { until } from '../support/waiting.ts';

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

const sqliteProgram = (process.env['PATH'] ?? '')
  .split(delimiter)
  .map((folder) => join(folder, 'sqlite3'))
  .find((path) => existsSync(path));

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

/** Debian keeps PostgreSQL's programs outside of the path. */
const postgresHome = '/usr/lib/postgresql';

const postgresPrograms = (process.platform === 'linux' && existsSync(postgresHome) ? readdirSync(postgresHome) : [])
  .toSorted((a, b) => Number(b) - Number(a))
  .map((version) => join(postgresHome, version, 'bin'))
  .find((folder) => existsSync(join(folder, 'initdb')));

export const postgresql: DatabaseKind =
  postgresPrograms === undefined
    ? { dialect: 'postgresql', missing: `there is no initdb under ${postgresHome}` }
    : { dialect: 'postgresql', missing: undefined, open: () => openPostgres(postgresPrograms) };

/** PostgreSQL refuses to run as root; then it runs as the user that its package makes. */
const owner = (): { readonly uid: number; readonly gid: number } | undefined => {
  if (process.getuid?.() !== 0) return undefined;
  const id = (flag: string): number => Number(execFileSync('id', [flag, 'postgres'], { encoding: 'utf8' }));
  return { uid: id('-u'), gid: id('-g') };
};

/** Makes a database in `folder`, and starts its server. If that fails, no process is left. */
async function startPostgres(programs: string, folder: string): Promise<Subprocess> {
  const who = owner();
  if (who !== undefined) chownSync(folder, who.uid, who.gid);
  const initdb = ['-D', join(folder, 'data'), '-U', 'postgres', '-A', 'trust', '--no-sync', '--no-instructions'];
  execFileSync(join(programs, 'initdb'), initdb, { ...who, cwd: folder, stdio: 'ignore' });
  // No address: a socket in the folder is enough, and no port can be taken.
  const args = ['-D', join(folder, 'data'), '-h', '', '-k', folder, '-c', 'fsync=off'];
  const server = new Subprocess(args, { ...who, program: join(programs, 'postgres'), cwd: folder });
  try {
    await until('postgres', () => server.stderr.includes('ready to accept connections') || !server.isRunning);
  } catch (error) {
    // At SIGQUIT it ends its children at once, and waits for them.
    await server.kill('SIGQUIT');
    throw new Error(`postgres was not ready in time: ${server.stderr}`, { cause: error });
  }
  if (!server.isRunning) throw new Error(`postgres ended before it was ready: ${server.stderr}`);
  return server;
}

async function openPostgres(programs: string): Promise<Database> {
  const { path: folder, remove } = temporaryDirectory();
  const server = await startPostgres(programs, folder).catch((error: unknown) => {
    remove();
    throw error;
  });
  const psql = ['-X', '-A', '-t', '-v', 'ON_ERROR_STOP=1', '-h', folder, '-U', 'postgres'];
  const program = { path: join(programs, 'psql'), args: psql, cwd: folder };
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
    environment: { PGHOST: folder, PGUSER: 'postgres' },
    close: async () => {
      await server.kill('SIGINT');
      remove();
    },
  };
}
