import { describe, expect, it } from 'vitest';
import { Cli, run } from '../../../support/cli.ts';
import { ProcessCluster } from '../../../support/process-cluster.ts';
import { isAlive } from '../../../support/waiting.ts';
import { processOf, tickingArgs } from '../../locking.ts';
import { withOneNode } from '../../one-node.ts';

const { environment, run: lock, start: locking } = withOneNode('lock');

/** Prints what the command finds in its environment. */
const printEnvironment = [
  '--',
  process.execPath,
  '-e',
  'const { HOLDFAST_LOCK_NAME: name, HOLDFAST_LOCK_TOKEN: token, HOLDFAST_LOCKS: locks } = process.env;' +
    'console.log(JSON.stringify({ name, token: Number(token), locks: JSON.parse(locks) }));',
];

const inspected = async (name: string) => JSON.parse((await run(['locks', name, '--json'], environment())).out);

describe('holdfast lock with other lock kinds', () => {
  it('shares a lock with readers, and excludes them with --write', async () => {
    await using reader = locking('ledger', '--shared', ...tickingArgs());
    await processOf(reader);

    const beside = await lock('ledger', '--shared', '--timeout', '0', '--', 'true');
    const write = await lock('ledger', '--write', '--timeout', '0', '--', 'true');
    await reader.kill('SIGINT');
    await using writer = locking('ledger', '--write', ...tickingArgs());
    await processOf(writer);
    const shutOut = await lock('ledger', '--shared', '--timeout', '0', '--', 'true');

    expect([beside.code, write.code, shutOut.code]).toEqual([0, 75, 75]);
  });

  it('grants semaphore permits up to the limit', async () => {
    await using two = locking('slots', '--semaphore', '3', '--permits', '2', ...tickingArgs());
    await processOf(two);

    const third = await lock('slots', '--semaphore', '3', '--timeout', '0', '--', 'true');
    const fourth = await lock('slots', '--semaphore', '3', '--permits', '2', '--timeout', '0', '--', 'true');

    expect(await inspected('slots')).toMatchObject({ kind: 'semaphore', limit: 3, holders: [{ permits: 2 }] });
    expect([third.code, fourth.code]).toEqual([0, 75]);
  });

  it('refuses a name that is in use as another kind, or with another limit, with 64', async () => {
    await using holder = locking('kept', '--semaphore', '3', ...tickingArgs());
    await processOf(holder);

    const plain = await lock('kept', '--', 'true');
    const other = await lock('kept', '--semaphore', '4', '--', 'true');

    expect([plain.code, other.code]).toEqual([64, 64]);
    expect(plain.stderr).toContain('semaphore');
    expect(other.stderr).toContain('3');
  });

  it('acquires for an owner, and exits with 75 at once when that owner would wait for itself', async () => {
    await using holder = locking('own', '--owner', 'order/42', ...tickingArgs());
    await processOf(holder);

    const again = await lock('own', '--owner', 'order/42', '--', 'echo', 'mine');

    expect((await inspected('own')).holders).toMatchObject([{ owner: 'order/42' }]);
    expect(again).toMatchObject({ code: 75, out: '' });
    expect(again.stderr).toContain('order/42');
  });
});

describe('holdfast lock with several names', () => {
  it('holds all of them, passes each name and token to the command, and releases all', async () => {
    const { code, out, stderr } = await lock('b', 'a', '--json', ...printEnvironment);

    const printed = JSON.parse(out);
    const [acquired, released] = stderr.split('\n').map((line) => JSON.parse(line));
    expect(code).toBe(0);
    expect(printed).toEqual({
      name: 'b',
      token: printed.locks[0].token,
      locks: ['b', 'a'].map((name) => ({ name, token: expect.any(Number) })),
    });
    expect([acquired.event, released.event]).toEqual(['acquired', 'released']);
    expect([acquired.locks, released.locks]).toEqual([printed.locks, printed.locks]);
    expect((await lock('a', 'b', '--timeout', '0', '--', 'true')).code).toBe(0);
  });

  it('holds none while another client holds one of them, and never starts the command', async () => {
    await using holder = locking('taken', ...tickingArgs());
    await processOf(holder);

    const late = await lock('spare', 'taken', '--timeout', '100ms', '--', 'echo', 'mine');
    const spare = await lock('spare', '--timeout', '0', '--', 'true');

    expect(late).toMatchObject({ code: 75, out: '' });
    expect(spare.code).toBe(0);
  });

  it('passes a second -- to the command, and treats a repeated name as one', async () => {
    const { code, out } = await lock('same', 'same', '--', 'sh', '-c', 'echo "$HOLDFAST_LOCKS $1"', 'sh', '--');

    expect(code).toBe(0);
    expect(out).toMatch(/^\[\{"name":"same","token":\d+\}\] --$/);
  });

  it('treats the first argument as the name when there is no --', async () => {
    expect(await lock('x', 'echo', 'y')).toMatchObject({ code: 0, out: 'y' });
  });

  it('kills the command, with 76, when their session is lost', async () => {
    await using other = await ProcessCluster.start(['a']);
    const args = ['lock', 'x', 'y', '--ttl', '2s', '--endpoints', other.addressOf('a'), ...tickingArgs('SIGTERM')];
    await using holder = new Cli(args);
    const pid = await processOf(holder);

    await other.node('a').kill();

    expect(await holder.end()).toBe(76);
    expect(isAlive(pid)).toBe(false);
    expect(holder.stderr).toMatch(/^holdfast: one of the locks "x" \(token \d+\), "y" \(token \d+\) was lost while/);
  });
});
