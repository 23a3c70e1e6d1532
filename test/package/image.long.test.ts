import { execFile } from 'node:child_process';
import { cp, readFile, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { temporaryDirectory } from '../support/directory.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));

it('copies every project and configuration of the build into the image', async () => {
  const folder = temporaryDirectory({ removedBy: onTestFinished }).path;
  const [, stage = ''] = (await readFile(join(root, 'Dockerfile'), 'utf8')).split(/^FROM /m);
  const paths = [...stage.matchAll(/^COPY (.+) \S+$/gm)].flatMap(([, copied = '']) => copied.split(' '));
  const sent = (await readFile(join(root, '.dockerignore'), 'utf8')).split('\n');
  expect(sent).toEqual(expect.arrayContaining(paths.map((path) => `!${path}`)));
  for (const path of paths) await cp(join(root, path), join(folder, path), { recursive: true });
  await symlink(join(root, 'node_modules'), join(folder, 'node_modules'));

  // Fails if a project that another one refers to is missing.
  await promisify(execFile)('npm', ['run', 'tsc', '--', '-b', '--dry'], { cwd: folder });
  const { scripts } = JSON.parse(await readFile(join(folder, 'package.json'), 'utf8'));
  const configurations = [...scripts.build.matchAll(/rolldown -c(?: (\w\S*))?/g)].map(
    ([, path]) => path ?? 'rolldown.config.mjs',
  );
  expect(configurations).not.toEqual([]);
  // Fails if a module that a configuration imports is missing.
  const loading = configurations.map((path) => `await import(${JSON.stringify(`./${path}`)});`).join('');
  await promisify(execFile)(process.execPath, ['--input-type=module', '-e', loading], { cwd: folder });
});
