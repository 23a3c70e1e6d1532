import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { temporaryDirectory } from '../support/directory.ts';
import { isLinux } from '../systems.ts';

const scripts = fileURLToPath(new URL('../../deploy/machines', import.meta.url));

let folder: string;

function write(path: string, text: string): void {
  mkdirSync(dirname(join(folder, path)), { recursive: true });
  writeFileSync(join(folder, path), text, { mode: 0o755 });
}

const program = (path: string, lines: string): void => write(path, `#!/bin/sh\n${lines}\n`);

function type(lines: string, shell = 'sh'): { status: number | null; stdout: string; stderr: string } {
  const env = { PATH: `${folder}/bin:${dirname(process.execPath)}:${process.env['PATH']}` };
  return spawnSync(shell, ['-c', `. ${scripts}/rollout.sh; ${lines}`], { cwd: folder, env, encoding: 'utf8' });
}

// One folder is the project and all machines. No stand-in reaches the network.
beforeEach(() => {
  folder = temporaryDirectory({ removedBy: onTestFinished }).path;
  program('bin/ssh', `for last; do :; done; exec sh -c "$(printf %s "$last" | sed 's|/opt/shop|${folder}|g')"`);
  program('bin/scp', 'echo scp "$@"');
  program('bin/systemctl', 'echo active');
  for (const name of ['npx', 'npm']) program(`bin/${name}`, `echo ${name} was called`);
  for (const id of ['a', 'b', 'c']) write(`production/${id}/node.env`, `HOLDFAST_LISTEN=${id}.invalid:7400\n`);
  for (const name of ['ca.crt', 'tls.crt', 'tls.key']) write(`production/ops/${name}`, '');
  for (const name of ['cluster.env', 'node.env']) write(`current/${name}`, '');
  for (const release of ['current', '1']) program(`${release}/node_modules/.bin/holdfast`, 'echo refused; exit 69');
});

describe.runIf(isLinux)('rollout.sh', () => {
  it('runs the command of the project or its workspace, and otherwise none', () => {
    expect(type('ops doctor')).toMatchObject({ status: 127, stdout: '', stderr: expect.stringContaining('npm ci') });

    program('node_modules/.bin/holdfast', 'echo "$@"');
    const stdout = 'doctor --endpoints a.invalid:7400,b.invalid:7400,c.invalid:7400 --tls-dir production/ops\n';
    expect(type('ops doctor')).toMatchObject({ status: 0, stdout });
    expect(type('cp -r production current && rm -r current/node_modules && cd current && ops doctor')).toMatchObject({
      stdout,
    });
  });

  it('reads settings as systemd does, and runs none of them', () => {
    const cases = [
      ['SPACES', ' =  a  b \t', 'a  b'],
      ['CODE', '=$(touch ran) `touch ran`; touch ran', '$(touch ran) `touch ran`; touch ran'],
      ['HASH', '=a # b', 'a # b'],
      ['APOSTROPHE', "=it's", "it's"],
      ['SINGLE', "='a\\\n\"b '", 'a\\\n"b '],
      ['DOUBLE', '="a\\"\\$\\n\\\nb"', 'a"$\\nb'],
      ['PARTS', '="a" \'b\' c"d"', 'abc"d"'],
      ['CONTINUED', '=a,\\\n  b\\ ', 'a,  b '],
      ['WINDOWS', '=a\r', 'a'],
      ['EMPTY', '=', ''],
    ];
    const ignored = [
      '# HOLDFAST_A="',
      ' ; HOLDFAST_B=1',
      'export HOLDFAST_C=1',
      'HOLDFAST_D',
      '="',
      'X="\nHOLDFAST_E=1\n"',
    ];
    const lines = cases.map(([name, text]) => `  HOLDFAST_${name}${text}`);
    write('current/cluster.env', [...ignored, 'NODE_OPTIONS=-r ./x', 'HOLDFAST_LAST=1', ...lines].join('\n'));
    write('current/node.env', 'HOLDFAST_LAST=2');
    program('current/node_modules/.bin/holdfast', 'node -p "JSON.stringify(process.env)"');

    for (const call of ['health a', 'can_stop a /opt/shop/current']) {
      const seen = Object.entries(JSON.parse(type(call).stdout)).filter(([name]) => /HOLDFAST|NODE_OPT/.test(name));
      const expected = [...cases.map(([name, , value]) => [`HOLDFAST_${name}`, value]), ['HOLDFAST_LAST', '2']];
      expect(Object.fromEntries(seen)).toEqual(Object.fromEntries(expected));
    }
    expect(existsSync(join(folder, 'current/ran'))).toBe(false);
  });

  it.each([
    ['HOLDFAST_LISTEN = "own.invalid:7400"\r', 'own.invalid', 'own.invalid'],
    ['HOLDFAST_LISTEN=[fd00::1]:7400', 'fd00::1', '[fd00::1]'],
    ['HOLDFAST_LISTEN=[::]:7400\nHOLDFAST_ADVERTISE=[fd00::2]:7400', 'fd00::2', '[fd00::2]'],
    ['HOLDFAST_LISTEN=0.0.0.0:7400', 'member.invalid', 'member.invalid'],
  ])('finds the machine of %j', (settings, forSsh, forScp) => {
    write('production/cluster.env', 'HOLDFAST_MEMBERS=b=other.invalid:7400, a=member.invalid:7400');
    write('production/a/node.env', settings);
    program('bin/ssh', 'echo ssh "$@"');

    const { stdout } = type('upload a /new', 'bash');

    expect(stdout.match(/root@\S+/g)).toEqual([`root@${forSsh}`, `root@${forScp}:/new`, `root@${forSsh}`]);
  });

  it.each(['HOLDFAST_LISTEN=0.0.0.0:7400', 'HOLDFAST_LISTEN=fd00::1:7400', ''])(
    'logs in nowhere with %j',
    (settings) => {
      write('production/a/node.env', settings);

      expect(type('remote a "echo logged in"')).toMatchObject({ status: 64, stdout: '' });
    },
  );

  it.each([
    ['has stopped', 'echo inactive; exit 3', 0],
    ['has failed', 'echo failed; exit 3', 0],
    ['waits for its restart', '[ $1 = show ] && echo 0 || { echo activating; exit 3; }', 0],
    ['is starting', '[ $1 = show ] && echo 7 || { echo activating; exit 3; }', 69],
    ['runs', 'echo active', 69],
    ['is unknown, because systemctl fails', 'echo Failed to connect to bus >&2; exit 1', 1],
  ])('can_stop skips the question only for a service without a process: it %s', (_state, systemctl, status) => {
    program('bin/systemctl', systemctl);

    expect(type('set -e; can_stop a /opt/shop/current').status).toBe(status);
  });

  it('can_stop fails if the login does, or if a file of settings is missing', () => {
    rmSync(join(folder, 'current/node.env'));
    expect(type('can_stop a /opt/shop/current').status).toBe(64);
    program('bin/ssh', 'exit 255');
    expect(type('can_stop a /opt/shop/current').status).toBe(255);
  });

  it.each([
    ['stops a node that says it is not ready', 69, 'echo active', 'stop\nupdate\n'],
    ['does not stop a node whose check has failed', 255, 'echo active', 'update\n'],
    ['does nothing if systemctl fails', 69, 'exit 1', ''],
  ])('repair %s', (_what, status, isActive, stdout) => {
    program('bin/systemctl', `[ $1 = stop ] && echo stop || ${isActive}`);

    const functions = `health() { [ $1 != a ] || return ${status}; }; update() { echo update; }`;

    expect(type(`${functions}; repair a b c`).stdout).toBe(stdout);
  });

  it('ends an ssh that hangs', () => {
    program('bin/ssh', 'exec tail -f /dev/null');

    expect(type('ssh_seconds=0.1; can_stop a /opt/shop/current').status).toBe(124);
  });

  it('still calls a function that stands for ssh, and passes on input and status', () => {
    expect(type('ssh() { echo own; }; remote a true').stdout).toBe('own\n');
    expect(type('echo text | remote a "cat; exit 7"')).toMatchObject({ status: 7, stdout: 'text\n' });
  });
});
