import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, constants, existsSync, openSync, readFileSync, readSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it, onTestFinished } from 'vitest';
import { temporaryDirectory } from '../../../support/directory.ts';
import { Subprocess } from '../../../support/subprocess.ts';
import { until } from '../../../support/waiting.ts';
import { isLinux } from '../../../systems.ts';
import { Terminal } from '../../terminal.ts';

const cli = fileURLToPath(new URL('../../../../dist/src/cli/main.js', import.meta.url));
const serve = ['serve', '--listen', '127.0.0.1:0', '--health-listen', 'off', '--data-dir'];
const ctrlS = '\x13';

/** Starts a node whose standard output and standard error are one full pipe. */
async function serveIntoFullPipe(...flags: readonly string[]) {
  const directory = temporaryDirectory();
  const path = join(directory.path, 'log');
  execFileSync('mkfifo', [path]);
  const pipe = openSync(path, constants.O_RDWR | constants.O_NONBLOCK);
  const filledBytes = writeSync(pipe, Buffer.alloc(4 * 1024 * 1024));
  const log = openSync(path, 'w');
  const own = flags[0] === '--data-dir' ? flags.slice(1) : [join(directory.path, 'data'), ...flags];
  const args = [cli, ...serve, ...own];
  const node = new Subprocess(args, { stdio: ['ignore', log, log, 'ipc'] });
  onTestFinished(async () => {
    await node.kill();
    for (const descriptor of [pipe, log]) closeSync(descriptor);
    directory.remove();
  });
  const read = (): string => {
    const bytes = Buffer.alloc(filledBytes);
    return bytes.toString('utf8', 0, readSync(pipe, bytes));
  };
  return { node, read };
}

describe.runIf(isLinux)('holdfast serve, whose log is not read,', () => {
  it('stops at a signal', async () => {
    const { node } = await serveIntoFullPipe();
    await once(node.child, 'message');

    node.signal('SIGTERM');

    expect(await node.end()).toBe(0);
  });

  it.for([
    [['--no-such-flag'], 64],
    [['--data-dir', cli], 73],
  ] as const)('exits after a failure: %j', async ([flags, code]) => {
    const { node } = await serveIntoFullPipe(...flags);

    expect(await node.end()).toBe(code);
  });

  it('loses no line if the reader goes on', async () => {
    const { node, read } = await serveIntoFullPipe();
    await once(node.child, 'message');

    read();
    node.signal('SIGTERM');
    await node.end();

    expect(read()).toMatch(/starts.*is ready.*got SIGTERM.*is closed"}\n$/s);
  });

  it('stops on a paused terminal', async () => {
    using directory = temporaryDirectory();
    await using shell = await Terminal.open({ DIR: directory.path });
    const result = join(directory.path, 'code');
    shell.line(`("$NODE" "$CLI" ${serve.join(' ')} $DIR/data & read; kill $!; wait $!; echo $? > $DIR/code)`);
    await shell.shows('is ready');

    shell.line(ctrlS);

    expect(await until('the exit', () => existsSync(result) && readFileSync(result, 'utf8'))).toBe('0\n');
  });
});
