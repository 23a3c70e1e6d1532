import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { Cli, run } from '../../support/cli.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { isAlive, monotonicNow, until } from '../../support/waiting.ts';
import { isLinux, isPosix } from '../../systems.ts';
import { lastTickOf, processOf, tickingArgs } from '../locking.ts';
import { withOneNode } from '../one-node.ts';
import { refusal } from '../refusal.ts';

const { connect, environment, inspect, run: lock, start: locking } = withOneNode('lock');

/** Says when it began, and with what token. */
const entering =
  'const { HOLDFAST_LOCK_TOKEN: token } = process.env;' +
  'console.log(JSON.stringify({ at: Number(process.hrtime.bigint()) / 1e6, token: Number(token) }));';

describe.runIf(isPosix)('holdfast lock', () => {
  it('passes the name, a rising token and a future deadline to its command, and exits with its code', async () => {
    const script = 'echo "$HOLDFAST_LOCK_NAME $HOLDFAST_LOCK_TOKEN $HOLDFAST_LOCK_DEADLINE_MS"; exit 9';

    const first = await lock('jobs/nightly', '--', 'sh', '-c', script);
    const second = await lock('jobs/nightly', '--ttl', '20s', '--', 'sh', '-c', script);

    expect([first.code, second.code]).toEqual([9, 9]);
    const [name, token, deadline] = first.out.split(' ');
    expect(name).toBe('jobs/nightly');
    expect(Number(second.out.split(' ')[1])).toBeGreaterThan(Number(token));
    expect(Number(second.out.split(' ')[2]) - Number(deadline)).toBeGreaterThan(8_000);
  });

  it('prints lock events as JSON lines on request', async () => {
    const { code, stderr } = await lock('told', '--json', '--', 'true');

    const [acquired, released, ...more] = stderr.split('\n').map((line): unknown => JSON.parse(line));
    const one = { name: 'told', token: expect.any(Number) };
    const which = { ...one, locks: [one] };
    expect(acquired).toEqual({ event: 'acquired', ...which, deadlineMs: expect.any(Number) });
    expect(released).toEqual({ event: 'released', ...which });
    expect({ code, more }).toEqual({ code: 0, more: [] });
  });

  it('releases when the command exits, so that the next waiter need not wait for the TTL', async () => {
    await lock('brief', '--ttl', '60s', '--', 'true');

    const next = await lock('brief', '--timeout', '10s', '--', 'true');

    expect(next.code).toBe(0);
  });

  it('exits with 75 when the lock is not free in time, and never starts the command', async () => {
    await using holder = locking('busy', ...tickingArgs());
    await processOf(holder);

    const late = await lock('busy', '--timeout', '100ms', '--', 'echo', 'mine');

    expect(late).toMatchObject({ code: 75, out: '' });
    expect(late.stderr).toContain('"busy" was not acquired in time');
  });

  it('says who has released its lock by force, and why', async () => {
    await using holder = locking('taken', ...tickingArgs('SIGTERM'));
    await processOf(holder);
    await using client = await connect();

    await client.forceRelease('taken', { actor: 'ann', reason: 'it hangs' });

    expect(await holder.end()).toBe(76);
    expect(holder.stderr).toContain('Ended by "ann": "it hangs"');
  });

  it('forwards SIGINT and exits as the command does', async () => {
    await using holder = locking('stoppable', ...tickingArgs());
    await processOf(holder);

    expect(await holder.kill('SIGINT')).toBe(130);
    expect((await lock('stoppable', '--timeout', '0', '--', 'true')).code).toBe(0);
  });

  it('stops waiting on a signal, leaving no trace in the queue', async () => {
    await using holder = locking('queued', ...tickingArgs());
    await processOf(holder);
    await using waiter = locking('queued', '--', 'true');
    const waiting = async () => (await inspect('queued')).queue.length;
    await until('the waiter', async () => (await waiting()) === 1);

    expect(await waiter.kill('SIGTERM')).toBe(143);

    expect(await waiting()).toBe(0);
  });

  it.runIf(isLinux)('has a watchdog while it waits, which ends with it, and is replaced if it is killed', async () => {
    await using client = await connect();
    const held = await client.acquireLock('watched');
    const queued = (count: number) =>
      until('waiters', async () => (await client.inspect('watched')).queue.length === count);
    // It comes first, because the request of a killed process stays in the queue.
    await using bereft = locking('watched', '--', 'true');
    await queued(1);
    await using stopped = locking('watched', '--', 'true');
    await using killed = locking('watched', '--', 'true');
    await queued(3);
    const watchdogOf = ({ pid }: Cli): number =>
      Number.parseInt(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8'), 10);
    const watchdogs = [watchdogOf(stopped), watchdogOf(killed), watchdogOf(bereft)] as const;
    expect(watchdogs.map(isAlive)).toEqual([true, true, true]);

    process.kill(watchdogs[2], 'SIGKILL');
    expect([await stopped.kill('SIGTERM'), await killed.kill('SIGKILL')]).toEqual([143, 'SIGKILL']);
    await until('the end of the watchdogs', () => !watchdogs.some(isAlive));
    await held.release();

    expect(await bereft.end()).toBe(0);
  });

  it('exits with 127 for a missing command, and 126 for one that cannot be executed', async () => {
    expect((await lock('x', '--', '/nowhere/at-all')).code).toBe(127);
    expect((await lock('x', '--', '/etc/passwd')).code).toBe(126);
  });

  it.each([
    ['no command', ['lock', 'x'], "missing required argument 'command'"],
    ['an unknown flag', ['lock', 'x', '--tll', '5s', '--', 'true'], "unknown option '--tll'"],
    ['an unknown command', ['locck'], "unknown command 'locck'"],
    ['a timeout without a unit', ['lock', 'x', '--timeout', '5', '--', 'true'], '--timeout: expected a duration'],
    ['a TTL out of bounds', ['lock', 'x', '--ttl', '10ms', '--', 'true'], '--ttl must be at least 1000ms, got 10ms'],
    ['no name before the dashes', ['lock', '--', 'true', 'x'], 'expected the name of a lock before --'],
    ['two kinds at once', ['lock', 'x', '--shared', '--write', '--', 'true'], "cannot be used with option '--shared'"],
    [
      'a semaphore that is shared',
      ['lock', 'x', '--semaphore', '2', '--shared', '--', 'true'],
      "'--semaphore <count>'",
    ],
    ['a semaphore without permits', ['lock', 'x', '--semaphore', '0', '--', 'true'], '--semaphore: expected a whole'],
    ['no permits', ['lock', 'x', '--semaphore', '2', '--permits', '0', '--', 'true'], '--permits: expected a whole'],
    ['too many permits', ['lock', 'x', '--semaphore', '2', '--permits', '3', '--', 'true'], 'permits must be a whole'],
    ['permits of no semaphore', ['lock', 'x', '--permits', '2', '--', 'true'], '--permits requires --semaphore'],
    ['too many permits of a name given twice', ['lock', 'x', 'x', '--semaphore', '1', '--', 'true'], 'permits must be'],
    ['an owner that is none', ['lock', 'x', '--owner', '', '--', 'true'], 'an owner must be'],
    ['one wrong name of several', ['lock', 'x', '$system', '--', 'true'], 'name'],
    ['a name that is none', ['lock', '$system', '--', 'true'], 'name'],
    ['an endpoint that is none', ['status', '--endpoints', 'nowhere'], '--endpoints: expected host:port'],
    ['plaintext beyond loopback', ['status', '--endpoints', '192.0.2.1:7400'], 'insecure'],
    ['a wipe without a yes', ['wipe', '/nowhere'], 'pass --yes'],
  ])('is refused with 64: %s', async (_name, args, message) => {
    const { code, stderr } = await refusal(args, environment());

    expect(stderr).toContain(message);
    expect(code).toBe(64);
  });

  it('exits with 73 for a wipe of a path that never held a node', async () => {
    const { code, stderr } = await run(['wipe', '/nowhere/at-all', '--yes']);

    expect(stderr).toContain('/nowhere/at-all holds no data of a node');
    expect(code).toBe(73);
  });

  it('exits with 69 when no node is reachable', async () => {
    const args = ['lock', 'x', '--endpoints', '127.0.0.1:1', '--connect-timeout', '300ms', '--', 'true'];

    const { code, stderr } = await run(args);

    expect(code).toBe(69);
    expect(stderr).toContain('127.0.0.1:1');
  });
});

describe.runIf(isPosix)('the command of a holdfast lock that is killed', () => {
  it('is dead before another client gets the lock, with a higher token', async () => {
    await using holder = locking('fragile', '--ttl', '2s', ...tickingArgs('SIGTERM'));
    const pid = await processOf(holder);
    await using client = await connect();
    const [held] = (await client.inspect('fragile')).holders;
    await using next = locking('fragile', '--', process.execPath, '-e', entering);

    holder.signal('SIGKILL');
    expect(await next.end()).toBe(0);

    const entered = JSON.parse(next.out.join(''));
    expect(isAlive(pid)).toBe(false);
    expect(lastTickOf(holder)).toBeLessThan(entered.at);
    expect(entered.token).toBeGreaterThan(held?.token ?? Number.NaN);
  });

  it('also dies when holdfast is only stopped, which exits with 76 once resumed', async () => {
    await using holder = locking('frozen', '--ttl', '2s', ...tickingArgs('SIGTERM'));
    const pid = await processOf(holder);
    holder.signal('SIGSTOP');
    await using next = locking('frozen', '--', process.execPath, '-e', entering);

    expect(await next.end()).toBe(0);
    holder.signal('SIGCONT');

    expect(isAlive(pid)).toBe(false);
    expect(await holder.end()).toBe(76);
    expect(lastTickOf(holder)).toBeLessThan(JSON.parse(next.out.join('')).at);
    expect(holder.stderr).toContain('was lost while the command ran');
  });
});

describe.runIf(isPosix)('a cluster that is gone', () => {
  it('terminates the command in time, with exit code 76', async () => {
    await using other = await ProcessCluster.start(['a']);
    const args = ['lock', 'x', '--ttl', '2s', '--endpoints', other.addressOf('a'), ...tickingArgs('SIGTERM')];
    await using holder = new Cli(args);
    await processOf(holder);

    const goneAt = monotonicNow();
    await other.node('a').kill();

    expect(await holder.end()).toBe(76);
    expect(holder.errors).toEqual([expect.stringContaining('was lost while the command ran; the command was killed')]);
    // The last heartbeat that was acknowledged was sent before the kill.
    expect(lastTickOf(holder)).toBeLessThan(goneAt + 2_000);
  });
});
