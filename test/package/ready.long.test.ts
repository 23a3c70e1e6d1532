import { execFile } from 'node:child_process';
import { cp, mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { temporaryDirectory } from '../support/directory.ts';

const ready = fileURLToPath(new URL('../../.ci/ready.mjs', import.meta.url));

it('a fresh clone installs its tools and builds once, also with NODE_ENV=production', async () => {
  const clone = temporaryDirectory({ removedBy: onTestFinished }).path;
  const scripts = { prepare: 'node .ci/ready.mjs build', build: 'rolldown', tsc: 'true' };
  const unread = ['tsconfig.json', 'tsconfig.base.json', 'rolldown.config.mjs', 'raft', 'storage', 'src', 'web'];
  const files = {
    ...Object.fromEntries(unread.map((name) => [name, ''])),
    'package.json': JSON.stringify({ scripts, devDependencies: { rolldown: 'file:bundler' } }),
    'bundler/package.json': JSON.stringify({ name: 'rolldown', version: '1.0.0', bin: 'build' }),
    'bundler/build': '#!/bin/sh\nmkdir -p dist/unbundled && echo built >> builds',
  };
  for (const [name, text] of Object.entries(files)) {
    await mkdir(dirname(join(clone, name)), { recursive: true });
    await writeFile(join(clone, name), text);
  }
  await cp(ready, join(clone, '.ci', 'ready.mjs'));
  const env = { ...process.env, NODE_ENV: 'production' };
  const npm = (...args: readonly string[]) => promisify(execFile)('npm', [...args, '--offline'], { cwd: clone, env });
  await npm('install', '--package-lock-only', '--ignore-scripts');

  expect((await npm('run', 'prepare')).stderr).toContain('npm ci');
  expect((await npm('run', 'prepare')).stderr).not.toContain('npm ci');

  expect(await readFile(join(clone, 'builds'), 'utf8')).toBe('built\n');
});
