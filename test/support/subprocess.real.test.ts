import { existsSync } from 'node:fs';
import { expect, it } from 'vitest';
import { ProcessCluster } from './process-cluster.ts';
import { runToEnd, Subprocess } from './subprocess.ts';

const echo = ['-e', 'process.stdin.pipe(process.stdout)'];

it('a subprocess gives each line once, whether it came before the call or after', async () => {
  await using subprocess = new Subprocess(echo);

  const asked = [subprocess.nextLine(), subprocess.nextLine()];
  subprocess.write('1\n2\n3\n');
  expect(await Promise.all(asked)).toEqual(['1', '2']);
  subprocess.child.stdin?.end();

  expect(await subprocess.end()).toBe(0);
  expect(await subprocess.nextLine()).toBe('3');
});

it('a wait for a line fails with the errors of a subprocess that ends', async () => {
  const subprocess = new Subprocess(['-e', 'console.error("no disk"); process.exitCode = 3']);

  await expect(subprocess.nextLine()).rejects.toThrow('ended with 3 before its next line: no disk');
  expect(await subprocess.kill()).toBe(3);
});

it('a run to the end returns the exact output, and fails for a program that does not exist', async () => {
  const code = 'process.stdout.write("a\\n\\nb"); console.error()';

  expect(await runToEnd(['-e', code])).toEqual({ code: 0, stdout: 'a\n\nb', stderr: '\n' });
  await expect(runToEnd([], { program: './no-such-program' })).rejects.toThrow('ENOENT');
});

it('a cluster kills all its processes, also one whose name was taken, and removes its directory', async () => {
  const group = await ProcessCluster.prepare();
  const started = ['a', 'a'].map((name) => group.add(name, new Subprocess(echo)));
  expect(group.node('a')).toBe(started[1]);

  await group.stop();

  expect(started.map(({ ending }) => ending)).toEqual(['SIGKILL', 'SIGKILL']);
  expect(existsSync(group.folder)).toBe(false);
});
