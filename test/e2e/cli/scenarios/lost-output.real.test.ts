import { closeSync, existsSync, openSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Holdfast, type HoldfastClient } from 'holdfast';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { temporaryDirectory } from '../../../support/directory.ts';
import { freePorts } from '../../../support/ports.ts';
import { ProcessCluster } from '../../../support/process-cluster.ts';
import { type Ending, runToEnd, Subprocess } from '../../../support/subprocess.ts';
import { until } from '../../../support/waiting.ts';
import { Terminal } from '../../terminal.ts';

const cli = fileURLToPath(new URL('../../../../dist/src/cli/main.js', import.meta.url));
const folder = temporaryDirectory({ removedBy: afterAll }).path;

/** As a shell shows a process that SIGHUP ended. */
const hungUp = 129;

let serving: ProcessCluster;
let client: HoldfastClient;
beforeAll(async () => {
  serving = await ProcessCluster.start(['a']);
  client = await serving.connect();
  // Something to see for those who watch.
  await client.acquireLock('held');
});
afterAll(() => serving.stop());

/** Less than the TTL of the locks, which would free them as well. */
const releaseMsMax = 5_000;

const environment = (): NodeJS.ProcessEnv => ({ HOLDFAST_ENDPOINTS: serving.endpoints.join(',') });

/**
 * Runs a line of shell, in which `$HOLDFAST` is the built program, on a terminal that goes away after `isReady`; then
 * `act` makes the program write. Answers the exit code of the line.
 */
async function codeWithoutTerminal(
  line: string,
  isReady: (shell: Terminal) => Promise<unknown>,
  act: () => Promise<unknown> = async () => undefined,
): Promise<number> {
  const result = join(folder, String(readdirSync(folder).length));
  const script = `trap '' HUP; ${line}; echo $? > ${result}`;
  {
    // The limit ends what a failed test would leave behind.
    const program = `timeout --foreground -s KILL 60 ${process.execPath} ${cli}`;
    await using shell = await Terminal.open({ ...environment(), HOLDFAST: program, SCRIPT: script });
    shell.line('sh -c "$SCRIPT"');
    await isReady(shell);
  }
  await act();
  return Number(await until(`the end of ${line}`, () => existsSync(result) && readFileSync(result, 'utf8')));
}

const isTaken = async (name: string): Promise<boolean> => (await client.inspect(name)).holders.length > 0;

describe('a closed terminal', () => {
  it('terminates a program that writes to it, even without a SIGHUP', async () => {
    const act = async () => await client.acquireLock('seen');

    const code = await codeWithoutTerminal(
      'setsid -w $HOLDFAST watch --after 1',
      async (shell) => await shell.shows('granted'),
      act,
    );

    expect(code).toBe(hungUp);
  });

  it.each([
    ['while it waits for the lock', ''],
    ['before it begins', `until ! test -t 1; do sleep 0.1; done;`],
  ])('ends holdfast lock as SIGHUP does, and releases the lock: %s', async (name, first) => {
    const before = await client.acquireLock(name);
    const isQueued = async () => (await client.inspect(name)).queue.length > 0;
    const queued = async () => await until('holdfast to wait for the lock', isQueued);

    const code = await codeWithoutTerminal(
      `echo begun; ${first} setsid -w $HOLDFAST lock '${name}' --json -- sleep 1000`,
      async (shell) => (first === '' ? await queued() : await shell.shows('begun')),
      async () => {
        await queued();
        await before.release();
      },
    );

    expect(code).toBe(hungUp);
    await until('the release', async () => !(await isTaken(name)), releaseMsMax);
  });

  it('terminates the command under a lock on SIGHUP, without crashing holdfast', async () => {
    const code = await codeWithoutTerminal(
      '$HOLDFAST lock told -- sleep 1000',
      async () => await until('the lock to be held', async () => await isTaken('told')),
    );

    expect(code).toBe(hungUp);
    await until('the release', async () => !(await isTaken('told')), releaseMsMax);
  });
});

/** Runs a line of shell in which `holdfast` is the built program, ended after a minute. */
async function shell(line: string): Promise<{ readonly code: Ending; readonly stderr: string }> {
  const { code, stderr } = await runToEnd(['-c', `holdfast() { timeout -s KILL 60 "$NODE" "$CLI" "$@"; }; ${line}`], {
    program: 'sh',
    env: { ...process.env, NODE: process.execPath, CLI: cli, ...environment() },
  });
  return { code, stderr };
}

describe.skipIf(!existsSync('/dev/full'))('a full disk', () => {
  it.each(['locks', 'watch --after 1', 'demo --seconds 600'])('gives exit code 74 and one line: %s', async (args) => {
    const { code, stderr } = await shell(`holdfast ${args} > /dev/full`);

    expect(stderr).toMatch(/^holdfast: standard output cannot be written: ENOSPC.*\n$/);
    expect(code).toBe(74);
  });

  it('for messages does not affect the command under a lock', async () => {
    const { code } = await shell('holdfast lock noted --json -- sh -c "exit 7" 2> /dev/full');

    expect(code).toBe(7);
  });

  it('for log output lets a node keep serving, and close on request', async () => {
    const [port] = await freePorts(1);
    const address = `127.0.0.1:${port}`;
    const args = [cli, 'serve', '--data-dir', join(folder, 'node'), '--listen', address, '--health-listen', 'off'];
    const full = openSync('/dev/full', 'w');
    await using node = new Subprocess(args, { stdio: ['ignore', full, 'ignore'] });
    closeSync(full);
    await using remote = await Holdfast.connect({ endpoints: [address] });
    expect(await remote.tryAcquireLock('unlogged')).not.toBeNull();
    expect(await node.kill('SIGTERM')).toBe(0);
  });
});
