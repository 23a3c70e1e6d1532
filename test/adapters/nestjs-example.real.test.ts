import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import ts from 'typescript';
import { expect, it } from 'vitest';
import { temporaryDirectory } from '../support/directory.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));

/** Compiled as NestJS projects are: with the decorators that TypeScript had before there was a standard. */
const { outputText } = ts.transpileModule(readFileSync(`${root}/examples/nestjs.ts`, 'utf8'), {
  compilerOptions: {
    target: ts.ScriptTarget.ES2022,
    module: ts.ModuleKind.ESNext,
    useDefineForClassFields: false,
    experimentalDecorators: true,
    emitDecoratorMetadata: true,
  },
});

it.each(['express', 'fastify'])('the NestJS example works with %s', async (server) => {
  using directory = temporaryDirectory();
  const variables = { NODE_ENV: 'production', HOLDFAST_MEMBERS: 'a=127.0.0.1:7400', HOLDFAST_DATA_DIR: directory.path };
  const { stdout, stderr } = await promisify(execFile)(process.execPath, ['--eval', outputText, 'nestjs', server], {
    cwd: root,
    env: { ...process.env, ...variables },
  });

  // The package cron warns when a job starts just at one of its times.
  expect(stderr.replace(/^\[Cron\] Missed execution deadline.*\n/gm, '')).toBe('');
  // Holdfast warns when a busy machine pauses the process.
  const lines = stdout.trim().split('\n');
  expect(lines.filter((line) => !line.includes('this process did not run'))).toEqual([
    'busy 503 retry after 1',
    "paid { id: '42', isLocked: true }",
    expect.stringMatching(/^leads true and wrote \d+ reports$/),
    'closed false',
  ]);
});
