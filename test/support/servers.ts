import { execFileSync } from 'node:child_process';
import { chownSync, existsSync, readdirSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { dirname, join } from 'node:path';
import { fromCondaForge } from './conda-forge.ts';
import { temporaryDirectory } from './directory.ts';
import { findProgram } from './find-program.ts';
import { freePorts } from './ports.ts';
import { runToEnd, Subprocess, type SubprocessOptions } from './subprocess.ts';
import { until } from './waiting.ts';

/** A database server of a test, on 127.0.0.1 and without a password. */
export interface Server extends AsyncDisposable {
  readonly port: number;
  /** With the user and an empty database, where the server has those. */
  readonly url: string;
  /** Ends it, and removes its files. */
  close(): Promise<void>;
}

export interface ServerKind {
  readonly name: string;
  /** Why this machine cannot run it, or undefined if it can. */
  readonly missing: string | undefined;
  /** Rejects if it is missing or does not start. No process or file is left then. */
  start(): Promise<Server>;
}

const postgresHome = '/usr/lib/postgresql';

/** The folder with `psql` and the other programs of the newest PostgreSQL. */
export const postgresPrograms: string | undefined = (existsSync(postgresHome) ? readdirSync(postgresHome) : [])
  .toSorted((a, b) => Number(b) - Number(a))
  .map((version) => join(postgresHome, version, 'bin'))
  .find((folder) => existsSync(join(folder, 'initdb')));

export const postgresServer: ServerKind = serverKind('PostgreSQL', {
  found: postgresPrograms,
  needs: "Debian's package postgresql",
  ready: 'ready to accept connections',
  // At SIGQUIT it ends its children at once, and waits for them.
  stopSignal: 'SIGQUIT',
  url: (port) => `postgres://postgres@127.0.0.1:${port}/postgres`,
  async prepare(programs, folder, port) {
    const owner = postgresOwner();
    if (owner !== undefined) chownSync(folder, owner.uid, owner.gid);
    const initdb = ['-D', 'data', '-U', 'postgres', '-A', 'trust', '-E', 'UTF8', '--no-sync', '--no-instructions'];
    await run(initdb, { ...owner, program: join(programs, 'initdb'), cwd: folder });
    const args = ['-D', 'data', '-h', '127.0.0.1', '-p', String(port), '-k', folder, '-c', 'fsync=off', '-N', '500'];
    return { ...owner, program: join(programs, 'postgres'), args };
  },
});

export const redisServer: ServerKind = serverKind('Redis', {
  found: findProgram('redis-server'),
  needs: "Debian's package redis-server",
  ready: 'Ready to accept connections',
  url: (port) => `redis://127.0.0.1:${port}`,
  prepare: async (program, _folder, port) => ({
    program,
    args: ['--bind', '127.0.0.1', '--port', String(port), '--save', ''],
  }),
});

export const mariadbServer: ServerKind = serverKind('MariaDB', {
  found: findProgram('mariadbd'),
  needs: "Debian's packages mariadb-server-core and mariadb-client-core",
  ready: 'ready for connections',
  url: (port) => `mysql://root@127.0.0.1:${port}/shop`,
  async prepare(program, folder, port) {
    const args = [...mysqlFiles(folder), '--auth-root-authentication-method=normal', '--skip-test-db'];
    await run(args, { program: join(dirname(program), '../bin/mariadb-install-db'), cwd: folder });
    return { program, args: mysqlArguments(folder, port) };
  },
});

export const mysqlServer: ServerKind = serverKind('MySQL', {
  found: findProgram('micromamba'),
  needs: 'micromamba',
  ready: 'ready for connections',
  url: (port) => `mysql://root@127.0.0.1:${port}/shop`,
  async prepare(_micromamba, folder, port) {
    const program = join(await fromCondaForge(['mysql-server']), 'mysqld');
    await run([...mysqlFiles(folder), '--initialize-insecure'], { program, cwd: folder });
    // Without TLS, so that a proxy can read the statements. PyMySQL uses it whenever it is offered.
    return { program, args: [...mysqlArguments(folder, port), '--mysqlx=OFF', '--skip-log-bin', '--tls-version='] };
  },
});

export const mongoServer: ServerKind = serverKind('MongoDB', {
  found: findProgram('micromamba'),
  needs: 'micromamba',
  ready: 'Waiting for connections',
  url: (port) => `mongodb://127.0.0.1:${port}/shop`,
  prepare: async (_micromamba, folder, port) => ({
    program: join(await fromCondaForge(['mongodb']), 'mongod'),
    args: ['--dbpath', folder, '--bind_ip', '127.0.0.1', '--port', String(port), '--nounixsocket'],
  }),
});

type Command = SubprocessOptions & { readonly args: readonly string[] };

interface Startup {
  /** The program or folder that `prepare` gets, or undefined if this machine lacks it. */
  readonly found: string | undefined;
  readonly needs: string;
  /** What the server prints once it accepts connections. */
  readonly ready: string;
  readonly stopSignal?: NodeJS.Signals;
  url(port: number): string;
  /** Makes the server's files in `folder`, and returns the command that starts it there. */
  prepare(found: string, folder: string, port: number): Promise<Command>;
}

function serverKind(name: string, startup: Startup): ServerKind {
  const { found, ready } = startup;
  const missing = `${name} needs ${startup.needs}`;
  const start = async (): Promise<Server> => {
    if (found === undefined) throw new Error(missing);
    const [port = 0] = await freePorts(1);
    const folder = temporaryDirectory();
    let server: Subprocess | undefined;
    const close = async (): Promise<void> => {
      await server?.kill(startup.stopSignal);
      folder.remove();
    };
    try {
      const { args, ...options } = await startup.prepare(found, folder.path, port);
      server = new Subprocess(args, { ...options, cwd: folder.path });
      await untilReady(name, server, ready);
    } catch (error) {
      await close();
      throw error;
    }
    return { port, url: startup.url(port), close, [Symbol.asyncDispose]: close };
  };
  return { name, missing: found === undefined ? missing : undefined, start };
}

async function untilReady(name: string, server: Subprocess, ready: string): Promise<void> {
  const printed = (): string => [...server.out, ...server.errors].join('\n');
  await until(name, () => printed().includes(ready) || !server.isRunning).catch((error: unknown) => {
    throw new Error(`${name} was not ready in time: ${printed()}`, { cause: error });
  });
  if (!server.isRunning) throw new Error(`${name} ended before it was ready: ${printed()}`);
}

async function run(args: readonly string[], options: SubprocessOptions): Promise<void> {
  const { code, stdout, stderr } = await runToEnd(args, options);
  if (code !== 0) throw new Error(`${options.program} ended with ${code}: ${stdout}${stderr}`);
}

/** PostgreSQL refuses to run as root; then it runs as the user that its package makes. */
function postgresOwner(): { readonly uid: number; readonly gid: number } | undefined {
  if (process.getuid?.() !== 0) return undefined;
  const id = (flag: string): number => Number(execFileSync('id', [flag, 'postgres'], { encoding: 'utf8' }));
  return { uid: id('-u'), gid: id('-g') };
}

function mysqlFiles(folder: string): readonly string[] {
  return ['--no-defaults', `--datadir=${join(folder, 'data')}`, `--user=${userInfo().username}`];
}

function mysqlArguments(folder: string, port: number): readonly string[] {
  writeFileSync(join(folder, 'init.sql'), 'CREATE DATABASE shop;\n');
  return [
    ...mysqlFiles(folder),
    '--bind-address=127.0.0.1',
    `--port=${port}`,
    `--socket=${join(folder, 'socket')}`,
    `--init-file=${join(folder, 'init.sql')}`,
    '--innodb-flush-log-at-trx-commit=0',
  ];
}
