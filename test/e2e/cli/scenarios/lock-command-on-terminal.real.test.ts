import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { run } from '../../../support/cli.ts';
import { ProcessCluster } from '../../../support/process-cluster.ts';
import { isAlive, until } from '../../../support/waiting.ts';
import { tickingArgs } from '../../locking.ts';
import { ctrlC, ctrlZ, Terminal } from '../../terminal.ts';

let serving: ProcessCluster;
beforeAll(async () => {
  serving = await ProcessCluster.start(['a']);
});
afterAll(async () => {
  await serving.stop();
});

const environment = (): NodeJS.ProcessEnv => ({ HOLDFAST_ENDPOINTS: serving.endpoints.join(',') });

const terminal = async (): Promise<Terminal> => await Terminal.open(environment());

/** Asks on the terminal, whatever its standard streams are, as ssh and sudo do. */
const asking = `sh -c 'printf "who? " > /dev/tty; read -r name < /dev/tty; echo "hello $name"'`;

const quoted = (args: readonly string[]): string => args.map((arg) => `'${arg}'`).join(' ');

/** A command that prints its process id, and runs until it is killed. */
const ignoringSignals = quoted(tickingArgs('SIGTERM', 'SIGINT'));

/** The process of such a command, once it runs. */
async function processOn(shell: Terminal): Promise<number> {
  await shell.shows('{"pid":');
  return Number(await shell.shows(','));
}

/** The process group of a process: the job of its shell. */
const groupOf = (pid: number): number =>
  Number(readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ')[2]);

const isFree = async (name: string, within: string): Promise<boolean> =>
  (await run(['lock', name, '--timeout', within, '--', 'true'], environment())).code === 0;

describe('a command under a lock, on a terminal', () => {
  it.each([
    ['alone', `holdfast lock ask -- ${asking}`],
    ['at the begin of a pipeline', `holdfast lock ask -- ${asking} | cat`],
    ['at the end of a pipeline', `echo | holdfast lock ask -- ${asking}`],
    ['in a script', `bash -c "holdfast lock ask -- true; holdfast lock ask -- ${asking.replaceAll(/["$]/g, '\\$&')}"`],
    ['while it leads', `holdfast elect ask --once -- ${asking}`],
  ])('can ask for a password: %s', async (_name, line) => {
    await using shell = await terminal();

    shell.line(line);
    await shell.shows('who? ');
    shell.line('you');

    expect(await shell.prompts()).toContain('hello you');
    // The terminal is the shell's again.
    expect(await shell.run('read -r word < /dev/tty; echo "$word"\nagain')).toContain('again');
  });

  it('runs without the terminal if perl is not available', async () => {
    await using shell = await terminal();

    expect(await shell.run(`PATH=/nowhere holdfast lock plain -- /bin/echo "it runs"`)).toContain('it runs');
  });

  it('gets its environment unchanged, even variables that affect perl', async () => {
    await using shell = await terminal();
    const shown = await shell.run(`env PERL5OPT=-Mnothing LC_ALL=xx a.b=c "$NODE" "$CLI" lock own -- env -u PS1`);

    expect(shown).toMatch(/^PERL5OPT=-Mnothing\r$/m);
    expect(shown).toMatch(/^a\.b=c\r$/m);
    expect(shown).not.toMatch(/perl|PERL_BADLANG/);
  });

  it('is interrupted by Ctrl-C, and releases the lock', async () => {
    await using shell = await terminal();

    shell.line('holdfast lock interrupted -- sh -c "echo begun; exec sleep 1000"');
    await shell.shows('begun');
    shell.key(ctrlC);
    await shell.prompts();

    expect(await shell.run('echo "code $?"')).toContain('code 130');
    expect(await isFree('interrupted', '0')).toBe(true);
  });

  it('ends its election on Ctrl-C, rather than campaigning again', async () => {
    await using shell = await terminal();

    shell.line(`holdfast elect served -- sh -c 'trap "exit 0" INT; echo begun; while :; do sleep 0.1; done'`);
    await shell.shows('begun');
    shell.key(ctrlC);

    expect(await shell.prompts()).not.toContain('begun');
  });

  it('is stopped by Ctrl-Z together with holdfast, and resumes with it', async () => {
    await using shell = await terminal();

    shell.line(`holdfast lock paused --ttl 60s -- ${asking}`);
    await shell.shows('who? ');
    shell.key(ctrlZ);
    expect(await shell.prompts()).toContain('Stopped');
    expect(await isFree('paused', '0')).toBe(false);
    shell.line('fg');
    shell.line('you');

    expect(await shell.prompts()).toContain('hello you');
  });

  it('writes from the background, and can prompt once it is in the foreground', async () => {
    await using shell = await terminal();

    shell.line(`holdfast lock behind --ttl 60s -- sh -c 'echo written; ${asking.slice(7)} &`);
    await shell.shows('written');
    await until('the job to be stopped', async () => (await shell.run('jobs')).includes('Stopped'));
    shell.line('fg');
    shell.line('you');

    expect(await shell.prompts()).toContain('hello you');
  });

  describe('that is a shell with job control', () => {
    const shellUnder = async (name: string): Promise<{ readonly shell: Terminal; readonly job: number }> => {
      const shell = await terminal();
      shell.line(`holdfast lock ${name} -- bash --norc --noprofile --noediting -i`);
      await shell.prompts();
      shell.line('sleep 1000 & echo "job=$!;"');
      await shell.shows('job=');
      return { shell, job: Number(await shell.shows(';')) };
    };

    it('is killed with its jobs when the lock is revoked', async () => {
      const { shell, job } = await shellUnder('jobs');
      await using _ = shell;

      const taken = await run(['release', 'jobs', '--force', '--actor', 'test', '--reason', 'test'], environment());
      const isFreeNow = await isFree('jobs', '5s');

      expect([taken.code, isFreeNow]).toEqual([0, true]);
      expect(isAlive(job)).toBe(false);
    });

    it('leaves no jobs behind when it exits', async () => {
      const { shell, job } = await shellUnder('left');
      await using _ = shell;

      shell.line('exit');
      await shell.shows('exit');
      expect(await isFree('left', '20s')).toBe(true);

      expect(isAlive(job)).toBe(false);
    });
  });

  it('is dead before the next grant when its whole job was killed', async () => {
    await using shell = await terminal();
    shell.line(`holdfast lock killed --ttl 2s ${ignoringSignals}`);
    const pid = await processOn(shell);
    const job = Number((await run(['locks', 'killed', '--json'], environment())).out.match(/:(\d+)"/)?.[1]);

    process.kill(-groupOf(job), 'SIGKILL');

    expect(await isFree('killed', '20s')).toBe(true);
    expect(isAlive(pid)).toBe(false);
  });

  it('is dead before the next grant when its job stays stopped, and exit code 76 follows', async () => {
    await using shell = await terminal();
    shell.line(`holdfast lock forgotten --ttl 2s ${ignoringSignals}`);
    const pid = await processOn(shell);
    shell.key(ctrlZ);
    await shell.shows('Stopped');
    await shell.prompts();

    expect(await isFree('forgotten', '20s')).toBe(true);
    expect(isAlive(pid)).toBe(false);
    expect(await shell.run('fg')).toContain('was lost while the command ran');
    expect(await shell.run('echo "code $?"')).toContain('code 76');
  });
});
