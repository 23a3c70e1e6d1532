import { describe, expect, it } from 'vitest';
import { type Cli, run } from '../../../support/cli.ts';
import { isAlive, until } from '../../../support/waiting.ts';
import { ticking } from '../../guarded.ts';
import { withOneNode } from '../../one-node.ts';
import { refusal } from '../../refusal.ts';

const { environment, inspect, run: elect, start: electing } = withOneNode('elect');

const lines = async (cli: Cli, count: number): Promise<readonly string[]> =>
  await until(`${count} lines`, () => cli.out.length >= count && cli.out.slice(0, count));

const ticks = (...words: readonly string[]): readonly string[] => {
  const { command, args } = ticking(...words);
  return ['--', command, ...args];
};

const pidsOf = (cli: Cli): readonly number[] => [
  ...new Set(cli.out.filter((line) => line.startsWith('{')).map((line): number => JSON.parse(line).pid)),
];

/** The process of the command in its how-manieth term. */
const processOf = async (cli: Cli, term = 1): Promise<number> =>
  await until('the command', () => pidsOf(cli)[term - 1]);

const lastTickOf = (cli: Cli, pid: number): number =>
  Math.max(...cli.out.map((line) => JSON.parse(line)).flatMap((tick) => (tick.pid === pid ? [tick.at ?? 0] : [])));

const firstTickOf = (cli: Cli): number => JSON.parse(cli.out[0] ?? '{}').at;

const tokenOf = async (name: string): Promise<number | undefined> => (await inspect(name)).holders[0]?.token;

describe('holdfast elect', () => {
  it('passes name, value and token to its command, and exits with its code after one term', async () => {
    const script = 'echo "$HOLDFAST_LOCK_NAME $HOLDFAST_ELECTION_VALUE $HOLDFAST_LOCK_TOKEN"; exit 9';

    const first = await elect('one', '--value', 'here', '--once', '--json', '--', 'sh', '-c', script);

    expect(first.out).toMatch(/^one here \d+$/);
    expect(first.code).toBe(9);
    const [elected, ended, errorLine] = first.stderr.split('\n');
    expect(JSON.parse(elected ?? '')).toMatchObject({ event: 'elected', name: 'one', value: 'here' });
    expect(JSON.parse(ended ?? '')).toMatchObject({ event: 'ended', exitCode: 9 });
    expect(errorLine).toContain('the command ended with exit code 9');
  });

  it('campaigns again when its command has exited, and reports the failure', async () => {
    const script = 'echo "$HOLDFAST_LOCK_TOKEN"; exit 3';
    await using cli = electing('again', '--retry-delay', '10ms', '--', 'sh', '-c', script);

    const tokens = (await lines(cli, 3)).map(Number);

    expect(tokens).toEqual([...new Set(tokens)].sort((a, b) => a - b));
    expect(cli.stderr).toContain('the command ended with exit code 3; this process campaigns again');
  });

  it('forwards a signal, and no other candidate leads until the command has exited', async () => {
    await using first = electing('drained', ...ticks());
    const pid = await processOf(first);
    await using second = electing('drained', ...ticks());
    await until('the other candidate', async () => (await inspect('drained')).queue.length === 1);

    const code = await first.kill('SIGTERM');
    await processOf(second);

    expect(code).toBe(143);
    expect(isAlive(pid)).toBe(false);
    expect(lastTickOf(first, pid)).toBeLessThan(firstTickOf(second));
  });

  it('stops campaigning on a signal, leaving no trace', async () => {
    await using leader = electing('waited', ...ticks());
    await processOf(leader);
    await using waiter = electing('waited', '--', 'true');
    const waiting = async (): Promise<number> => (await inspect('waited')).queue.length;
    await until('the waiter', async () => (await waiting()) === 1);

    expect(await waiter.kill('SIGINT')).toBe(130);

    expect([await waiting(), waiter.out]).toEqual([0, []]);
  });

  it('kills its command when leadership is lost, campaigns again, and is re-elected', async () => {
    await using cli = electing('lost', '--ttl', '2s', '--retry-delay', '10ms', ...ticks('SIGTERM'));
    const pid = await processOf(cli);
    const token = await tokenOf('lost');
    cli.signal('SIGSTOP');
    await until('the loss', async () => (await tokenOf('lost')) === undefined);
    cli.signal('SIGCONT');

    const next = await processOf(cli, 2);

    expect([isAlive(pid), isAlive(next)]).toEqual([false, true]);
    expect(await tokenOf('lost')).toBeGreaterThan(token ?? Number.NaN);
    expect(cli.stderr).toContain('was lost; the command was killed');
  });

  it('exits with 76 when its single term is lost', async () => {
    await using cli = electing('lost/once', '--once', '--ttl', '2s', ...ticks('SIGTERM'));
    await processOf(cli);
    cli.signal('SIGSTOP');
    await until('the loss', async () => (await tokenOf('lost/once')) === undefined);
    cli.signal('SIGCONT');

    expect(await cli.end()).toBe(76);
  });

  it('shows the leader, in human-readable and machine-readable form', async () => {
    await using textObserver = electing('shown', '--observe');
    await using jsonObserver = electing('shown', '--observe', '--json');
    await Promise.all([lines(textObserver, 1), lines(jsonObserver, 1)]);
    await using leader = electing('shown', '--value', '10.0.0.7:80', ...ticks());
    await processOf(leader);

    const [none, led] = (await lines(jsonObserver, 2)).map((line): unknown => JSON.parse(line));
    const [noneText, ledText] = await lines(textObserver, 2);

    expect(none).toMatchObject({ leader: null, token: null });
    expect(led).toMatchObject({ leader: expect.any(String), node: null, value: '10.0.0.7:80' });
    expect(noneText).toMatch(/^\d+ {2}nobody leads$/);
    expect(ledText).toMatch(/^\d+ {2}\S+ {2}token \d+ {2}since \S+Z {2}"10\.0\.0\.7:80"$/);
    expect(await textObserver.kill('SIGINT')).toBe('SIGINT');
  });

  it.each([
    ['no command', ['x'], 'expected a command after --, or --observe'],
    ['a command that is not to run', ['x', '--observe', '--', 'true'], '--observe runs no command'],
    ['a value that is too long', ['x', '--value', 'x'.repeat(1_025), '--', 'true'], 'at most 1024 bytes'],
    ['a delay that is none', ['x', '--retry-delay', '2h', '--', 'true'], 'retryDelay must be 1 to 3600000'],
    ['a grace that is too long', ['x', '--grace', '9s', '--', 'true'], '--grace: expected at most a third'],
    ['a name that is none', ['$x', '--', 'true'], 'name'],
  ])('is refused with 64: %s', async (_name, args, message) => {
    const { code, stderr } = await refusal(['elect', ...args], environment());

    expect(stderr).toContain(message);
    expect(code).toBe(64);
  });

  it('exits with 69 when no node is reachable', async () => {
    const args = ['elect', 'x', '--endpoints', '127.0.0.1:1', '--connect-timeout', '200ms', '--', 'true'];

    expect((await run(args)).code).toBe(69);
  });

  it('exits with 127 for a command that does not exist', async () => {
    expect((await elect('absent', '--once', '--', '/nowhere/at-all')).code).toBe(127);
  });
});
