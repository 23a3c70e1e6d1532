import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, it, onTestFinished } from 'vitest';
import { makeClientCertificate, makeNodeCertificate } from '../../src/cli/admin/cert.ts';
import { Holdfast } from '../../src/index.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { freePorts } from '../support/ports.ts';
import { Subprocess } from '../support/subprocess.ts';
import { isAlive, until } from '../support/waiting.ts';
import { project } from './install.ts';
import { bun, deno, nodeJs, offline } from './runtimes.ts';

const options = { cwd: project, env: { ...process.env, ...offline } };
const cli = join(project, 'node_modules/holdfast/dist/src/cli/main.js');

describe.for([nodeJs, bun, deno])('on $name', (runtime) => {
  const outputOf = async (...args: readonly string[]): Promise<string> =>
    (await promisify(execFile)(runtime.program, [...runtime.flags, ...args], { ...options, timeout: 60_000 })).stdout;

  /** Runs a program that ignores SIGTERM under `holdfast lock` or `holdfast elect`. */
  async function supervise(command: string) {
    const directory = temporaryDirectory();
    const node = await Holdfast.open({ dataDir: directory.path, listen: '127.0.0.1:0' });
    const flags = ['--ttl', '2500ms', '--grace', '0s', '--endpoints', node.status().members[0]?.address ?? ''];
    // `seq` runs before the report. A signal that ended it would leave the loop empty.
    const script = 'trap "" TERM; trap echo INT; all=$(seq 300); echo $$ $PPID; for _ in $all; do sleep 1; done';
    const program = ['sh', '-c', script];
    const args = [...runtime.flags, cli, command, 'job', ...flags, '--', ...program];
    const parent = new Subprocess(args, {
      ...options,
      program: runtime.program,
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    onTestFinished(async () => {
      parent.signal('SIGKILL');
      await node.close();
      directory.remove();
    });
    const [pid, watchdog] = (await parent.nextLine()).split(' ');
    return { node, parent, pid: Number(pid), watchdog: Number(watchdog) };
  }

  it.for(['lock', 'elect'])('the program of a paused holdfast %s has ended at the next grant', async (command) => {
    const { node, parent, pid } = await supervise(command);

    parent.signal('SIGSTOP');

    expect(await node.createLock('job').use(() => isAlive(pid))).toBe(false);
  });

  it('a program has none of the pipes of its watchdog', async () => {
    const { pid, watchdog } = await supervise('lock');
    const fileAt = (path: string) => (existsSync(path) ? readlinkSync(path) : undefined);

    for (const fd of [3, 4])
      expect(fileAt(`/proc/${pid}/fd/${fd}`)).not.toBe(readlinkSync(`/proc/${watchdog}/fd/${fd}`));
  });

  it('a program does not outlive its killed watchdog', async () => {
    const { parent, pid, watchdog } = await supervise('lock');
    // A watchdog that passes on a signal has reported the start.
    parent.signal('SIGINT');
    await parent.nextLine();

    process.kill(watchdog, 'SIGKILL');

    expect(await once(parent.child, 'exit')).toEqual([70, null]);
    await until('the end of the program', () => !isAlive(pid));
  });

  it('TLS works with the files of holdfast cert, and refuses wrong certificates', async () => {
    using directory = temporaryDirectory();
    const [ours, theirs] = [join(directory.path, 'ours'), join(directory.path, 'theirs')];
    makeNodeCertificate('a', ['127.0.0.1', 'LocalHost'], { dir: ours, days: 1 });
    makeNodeCertificate('localhost', ['127.0.0.1'], { dir: ours, days: 1 });
    for (const dir of [ours, theirs]) makeClientCertificate('app', { dir, days: 1 });
    writeFileSync(
      join(directory.path, 'both.crt'),
      [ours, theirs].map((dir) => readFileSync(join(dir, 'ca.crt'))).join(''),
    );
    const [a, localhost] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`);

    expect(JSON.parse(await outputOf('tls.mjs', directory.path, JSON.stringify({ a, localhost })))).toEqual({
      client: 'granted',
      byName: 'granted',
      byCommonName: expect.stringContaining('is not for localhost'),
      withoutCertificate: expect.stringContaining('certificate'),
      foreignClient: expect.stringContaining('certificate'),
      foreignNode: expect.stringContaining('not from an authority in ca'),
      clientAsNode: expect.stringContaining('not for TLS servers'),
    });
  });

  it('onabort of a handle runs in the async context in which it was set', async () => {
    using directory = temporaryDirectory();

    expect(await outputOf('onabort.mjs', directory.path)).toBe('last last\n');
  });
});

it('the command leaves the home of its user as it is', async () => {
  using home = temporaryDirectory();
  for (const name of ['billing', 'reports']) {
    mkdirSync(join(home.path, '.cache/holdfast', name), { recursive: true, mode: 0o700 });
  }
  const before = readdirSync(home.path, { recursive: true });

  await promisify(execFile)(process.execPath, [cli, '--version'], { env: { HOME: home.path } });

  expect(readdirSync(home.path, { recursive: true })).toEqual(before);
});
