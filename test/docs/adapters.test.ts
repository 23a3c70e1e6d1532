import { spawnSync } from 'node:child_process';
import { mkdir, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { temporaryDirectory } from '../support/directory.ts';
import { blocksOf, document, sectionOf } from './markdown.ts';

const root = fileURLToPath(new URL('../../', import.meta.url));

/** What the examples leave to the reader's application. */
const application = `
  declare const node: import('holdfast').HoldfastNode;
  declare function writeReport(): Promise<string>;
  declare function ship(id: string, options: { fence: number | undefined }): Promise<void>;
  interface User { id: string }
  interface Order { id: number }`;

const compilerOptions = {
  strict: true,
  noEmit: true,
  skipLibCheck: true,
  experimentalDecorators: true,
  emitDecoratorMetadata: true,
  module: 'nodenext',
  target: 'es2023',
  lib: ['esnext'],
  types: ['node'],
};

it('every example of adapters and scheduled jobs compiles as strict TypeScript against the built package', async () => {
  const pages = [
    document('docs/adapters.md'),
    sectionOf(document('docs/sharing-work.md'), '## A job that runs once'),
    sectionOf(document('docs/scheduled-jobs.md'), '## Catching up a missed slot'),
  ];
  const files = pages.flatMap((page, at) => blocksOf(page).map(({ line, code }) => [`page${at}-line${line}.ts`, code]));
  using project = temporaryDirectory();
  const modules = join(project.path, 'node_modules');
  await mkdir(modules);
  await symlink(root, join(modules, 'holdfast'), 'junction');
  for (const name of ['@nestjs', '@types', 'croner', 'fastify', 'node-cron']) {
    await symlink(join(root, 'node_modules', name), join(modules, name), 'junction');
  }
  const others = { 'application.d.ts': application, 'package.json': '{ "type": "module" }' };
  const all = { ...Object.fromEntries(files), ...others, 'tsconfig.json': JSON.stringify({ compilerOptions }) };
  for (const [name, text] of Object.entries(all)) await writeFile(join(project.path, name), String(text));

  const tsc = join(root, 'node_modules/@typescript/native/bin/tsc');
  const { status, stdout } = spawnSync(process.execPath, [tsc, '-p', project.path], { encoding: 'utf8' });

  expect(files.length).toBeGreaterThanOrEqual(8);
  expect({ status, stdout }).toEqual({ status: 0, stdout: '' });
});
