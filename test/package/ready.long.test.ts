import { exec } from 'node:child_process';
import { cp, mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { describe, expect, it, onTestFinished } from 'vitest';
import { temporaryDirectory } from '../support/directory.ts';

const ownFile = (path: string): string => fileURLToPath(new URL(`../../${path}`, import.meta.url));

const env = { ...process.env, NODE_ENV: 'production', npm_config_ignore_scripts: 'true', npm_config_offline: 'true' };
const run = (command: string, cwd: string) => promisify(exec)(command, { cwd, env });

/** A clone with our scripts, whose tools only leave traces. */
async function freshClone(): Promise<string> {
  const clone = join(temporaryDirectory({ removedBy: onTestFinished }).path, 'holdfast');
  const { name, version, scripts } = JSON.parse(await readFile(ownFile('package.json'), 'utf8'));
  const unread = 'tsconfig.json tsconfig.base.json rolldown.config.mjs raft storage src web'.split(' ');
  const files = {
    ...Object.fromEntries(unread.map((file) => [file, ''])),
    'package.json': JSON.stringify({
      name,
      version,
      scripts: { ...scripts, build: 'rolldown', tsc: 'true' },
      devDependencies: { rolldown: 'file:tools' },
    }),
    'tools/package.json': JSON.stringify({
      name: 'rolldown',
      version,
      bin: { rolldown: 'build', vitest: 'test' },
      scripts: { postinstall: 'false' },
    }),
    'tools/build':
      '#!/bin/sh\nmkdir -p dist/unbundled dist/src/cli && touch dist/src/cli/main.js && echo built >> builds',
    'tools/test': '#!/bin/sh\ntest -d dist',
  };
  for (const [file, text] of Object.entries(files)) {
    await mkdir(dirname(join(clone, file)), { recursive: true });
    await writeFile(join(clone, file), text);
  }
  await cp(ownFile('.ci/ready.mjs'), join(clone, '.ci', 'ready.mjs'));
  await run('npm install --package-lock-only', clone);
  return clone;
}

describe('with ignore-scripts=true and NODE_ENV=production', () => {
  it('the demo and the tests of a fresh clone install its tools and build once', async () => {
    const clone = await freshClone();

    expect((await run('npm run demo', clone)).stderr).toContain('npm ci');
    expect((await run('npm test', clone)).stderr).not.toContain('npm ci');

    expect(await readFile(join(clone, 'builds'), 'utf8')).toBe('built\n');
  });

  it('the command of the README installs a built package, and runs no script of a dependency', async () => {
    const project = join(await freshClone(), '../shop');
    await mkdir(project);
    await writeFile(join(project, 'package.json'), '{}');
    const [command = 'false'] = /npm install [^`]+/.exec(await readFile(ownFile('README.md'), 'utf8')) ?? [];

    await run(command, project);

    expect(await readdir(join(project, 'node_modules/holdfast/dist/src/cli'))).toEqual(['main.js']);
  });
});
