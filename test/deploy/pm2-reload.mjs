// Installs PM2 from the registry, reloads an application whose workers share a node while clients use it, and fails at
// the first request that is not answered: `npm run test:pm2`, or with other versions `npm run test:pm2 -- 5 6 7`.
import { execFile } from 'node:child_process';
import { cp, mkdir, mkdtemp, rm, symlink } from 'node:fs/promises';
import { get } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { freePorts } from '../../test/support/ports.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const versions = process.argv.length > 2 ? process.argv.slice(2) : ['7'];
const reloads = 10;
const clients = 8;
const execute = promisify(execFile);

async function test(version) {
  const folder = await mkdtemp(join(tmpdir(), 'holdfast-pm2-'));
  const [port] = await freePorts(1);
  const env = { ...process.env, PM2_HOME: join(folder, 'home'), PORT: String(port), DATA_DIR: join(folder, 'node') };
  const pm2 = (...args) =>
    execute(process.execPath, [join(folder, 'node_modules/pm2/bin/pm2'), ...args], { cwd: folder, env });
  try {
    await mkdir(join(folder, 'node_modules'));
    await cp(join(root, 'deploy/pm2'), folder, { recursive: true });
    await execute('npm', ['install', '--no-audit', '--no-fund', '--prefix', folder, `pm2@${version}`], { cwd: folder });
    await symlink(root, join(folder, 'node_modules/holdfast'));
    await pm2('start', 'shared.config.cjs', '--update-env');
    const load = new Load(port);
    for (let count = 1; count <= reloads; count += 1) {
      await pm2('reload', 'shared.config.cjs', '--update-env');
      console.log(`PM2 ${version}: reload ${count}, ${load.summary}`);
    }
    await load.end();
    if (load.errors.length > 0) process.exitCode = 1;
    for (const error of load.errors.slice(0, 10)) console.error(error);
  } finally {
    await pm2('kill').catch(() => undefined);
    await rm(folder, { recursive: true, force: true, maxRetries: 5 });
  }
}

/** Clients that ask again as soon as they have an answer. */
class Load {
  errors = [];
  #workers = new Set();
  #answers = 0;
  #slowestMs = 0;
  #isOver = false;
  #clients;

  constructor(port) {
    this.#clients = Array.from({ length: clients }, () => this.#askOn(port));
  }

  get summary() {
    const slowest = `the slowest after ${Math.round(this.#slowestMs)} ms`;
    return `${this.#answers} answers of ${this.#workers.size} processes, ${slowest}, ${this.errors.length} errors`;
  }

  async end() {
    this.#isOver = true;
    await Promise.all(this.#clients);
  }

  async #askOn(port) {
    while (!this.#isOver) {
      const startedAt = performance.now();
      const answer = await ask(port).catch((error) => String(error));
      const [, pid] = /^(\d+) made the report with token \d+\n$/.exec(answer) ?? [];
      if (pid === undefined) this.errors.push(answer);
      else this.#workers.add(pid);
      this.#answers += 1;
      this.#slowestMs = Math.max(this.#slowestMs, performance.now() - startedAt);
      await pause(20);
    }
  }
}

const ask = (port) =>
  new Promise((resolve, reject) => {
    get({ host: '127.0.0.1', port, agent: false }, (response) => text(response).then(resolve, reject)).on(
      'error',
      reject,
    );
  });

for (const version of versions) await test(version);
