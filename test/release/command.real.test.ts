import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { temporaryDirectory } from '../support/directory.ts';
import { runToEnd, Subprocess } from '../support/subprocess.ts';
import { isLinux } from '../systems.ts';

const urlOf = (file: string): string => JSON.stringify(new URL(file, import.meta.url).href);

/** A repository whose command has these checks. They are source text, and can add lines to the file `ran`. */
function repositoryWith(checks: string) {
  const { path: cwd } = temporaryDirectory({ removedBy: onTestFinished });
  const write = (file: string, text = ''): void => writeFileSync(join(cwd, file), text);
  const read = (file: string): string => (existsSync(join(cwd, file)) ? readFileSync(join(cwd, file), 'utf8') : '');
  const git = (...args: string[]) =>
    execFileSync('git', ['-c', 'user.name=Test', '-c', 'user.email=test@example.com', ...args], { cwd, stdio: 'pipe' });
  write('source');
  write(
    'main.mjs',
    `import { existsSync } from 'node:fs';
    import { checkRelease } from ${urlOf('command.ts')};
    import { kubernetesContext, program } from ${urlOf('needs.ts')};
    process.exitCode = await checkRelease(${checks});`,
  );
  git('init');
  git('add', '.');
  git('commit', '-m', 'First');
  return {
    write,
    read,
    git,
    ran: (): string[] => read('ran').split('\n').filter(Boolean),
    run: (...args: string[]) => runToEnd(['main.mjs', ...args], { cwd }),
    start: (...args: string[]) => new Subprocess(['main.mjs', ...args], { cwd }),
  };
}

describe.runIf(isLinux)('the command that checks a release', () => {
  it('goes on after a failure, and then repeats only that, until the files change', async () => {
    const { run, ran, read, write, git } = repositoryWith(`[
      { name: 'a', command: 'echo a >> ran; echo "the cause" >&2; test -e fixed' },
      { name: 'b', command: 'echo b >> ran' },
    ]`);

    const first = await run();
    expect(first.code).toBe(1);
    expect(first.stdout).toContain('1 FAILED, 1 passed');
    expect(read(/^a +FAILED .* ended with 1: (.+)$/m.exec(first.stdout)?.[1] ?? 'no log')).toMatch(/^the cause$/m);

    write('fixed');
    expect([(await run()).code, ran()]).toEqual([0, ['a', 'b', 'a']]);

    write('source', 'changed');
    expect(await run()).toMatchObject({ code: 2, stderr: expect.stringContaining('Commit or undo') });
    git('commit', '-am', 'Second');
    expect([(await run()).code, ran()]).toEqual([0, ['a', 'b', 'a', 'a', 'b']]);
  });

  it('says why it skips, uses only a named context, and lets no skip hide a failure', async () => {
    const { run, ran } = repositoryWith(`[
      { name: 'tool', command: 'echo tool >> ran', needs: [program('no-such-program')] },
      { name: 'cluster', command: 'echo "$CHECK_CONTEXT" >> ran; false', needs: [kubernetesContext] },
    ]`);

    const { code, stdout } = await run();
    expect([code, ran()]).toEqual([0, []]);
    expect(stdout).toMatch(/^tool +skipped +the program no-such-program is missing\ncluster +skipped +no --context/m);
    expect((await run('--only', 'tool')).code).toBe(1);

    await run('--context', 'a b; c');
    expect([(await run()).code, ran()]).toEqual([1, ['a b; c']]);
  });

  it('repeats a passed check only for a longer time, or for tests that it had to skip', async () => {
    const { run, ran, write } = repositoryWith(`[
      { name: 'search', command: 'echo $CHECK_MINUTES >> ran', isOpenEnded: true },
      { name: 'most', command: 'echo most >> ran', wants: [() => (existsSync('tool') ? undefined : 'no tool')] },
    ]`);

    await run('--minutes', '5');
    expect((await run('--minutes', '2')).stdout).toMatch(
      /with --minutes 5\nmost +passed .* some tests: no tool\n2 passed/,
    );
    write('tool');
    await run('--minutes', '6');
    expect(ran()).toEqual(['5', 'most', '6', 'most']);
  });

  it.for(['SIGINT', 'SIGTERM'] as const)('ends all processes of a check at %s, and resumes it', async (signal) => {
    const { run, start, ran, read } = repositoryWith(`[
      { name: 'long', command: \`test -e "$CHECK_PROGRESS/half" && exit; touch "$CHECK_PROGRESS/half"; trap 'exit 0' TERM
        setsid sleep 600 & daemon=$!; env -i sleep 600 & echo $daemon $! > pids; wait\` },
      { name: 'next', command: 'echo next >> ran' },
    ]`);
    await using first = start();
    await expect.poll(() => read('pids')).toMatch(/^\d+ \d+\n/);

    expect([await first.kill(signal), ran()]).toEqual([130, []]);
    expect(first.out.at(-1)).toContain('1 interrupted, 1 not run');
    expect(read('pids').trim().split(' ').filter(isAlive)).toEqual([]);
    expect((await run()).stdout).toContain('2 passed');
  });

  it('adds up runs side by side, and leaves a running check to its run', async () => {
    const { run, start, ran, write } = repositoryWith(`[
      { name: 'a', command: 'echo a >> ran; timeout 170 sh -c "until test -e go; do sleep 0.05; done"' },
      { name: 'b', command: 'echo b >> ran' },
    ]`);
    await using first = start('--only', 'a');
    await expect.poll(ran).toEqual(['a']);

    expect((await run('--only', 'a,b')).stdout).toContain('1 running, 1 passed');
    write('go');
    expect([await first.end(), ran()]).toEqual([0, ['a', 'b']]);
    expect(first.out.at(-1)).toContain('2 passed');
  });

  it('keeps the changes of a check in its clone, and counts no pass in a checkout that has changed', async () => {
    const { run, ran } = repositoryWith(`[
      { name: 'cloned', command: 'test -e source && echo changed > source', isInClone: true },
      { name: 'edits', command: 'echo changed > source' },
      { name: 'next', command: 'echo next >> ran' },
    ]`);

    const { code, stdout } = await run();

    expect([code, ran()]).toEqual([1, []]);
    expect(stdout).toMatch(/^cloned +passed .*\nedits +FAILED .* the checkout changed/m);
  });

  it('gives its summary the exit code of a whole run, so a check that has not run is no pass', async () => {
    const { run, ran } = repositoryWith(`[
      { name: 'a', command: 'echo a >> ran' },
      { name: 'b', command: 'echo b >> ran' },
      { name: 'tool', command: 'echo tool >> ran', needs: [program('no-such-program')] },
    ]`);
    await run('--only', 'a');

    expect(await run('--summary')).toMatchObject({ code: 1, stdout: expect.stringContaining('1 passed, 2 not run') });
    expect([(await run('--summary', '--only', 'a')).code, ran()]).toEqual([0, ['a']]);
    await run();
    expect((await run('--summary')).code).toBe(0);
  });

  it('refuses an unknown check before it runs any', async () => {
    const { run, ran } = repositoryWith(`[{ name: 'a', command: 'echo a >> ran' }]`);

    expect([(await run('--only', 'a,typo')).code, ran()]).toEqual([2, []]);
  });
});

/** A process that has ended has no command line, even before it is reaped. */
function isAlive(pid: string): boolean {
  try {
    return readFileSync(`/proc/${pid}/cmdline`).length > 0;
  } catch {
    return false;
  }
}
