import { cp, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { temporaryDirectory } from '../../support/directory.ts';
import { Subprocess } from '../../support/subprocess.ts';

const repository = fileURLToPath(new URL('../../../', import.meta.url));
const program = fileURLToPath(new URL('../programs/opens-twice.mjs', import.meta.url));
const built = join(repository, 'dist/unbundled/storage/index.js');

/** What the store needs to run, besides its own files. */
const packages = `level classic-level abstract-level browser-level level-supports level-transcoder module-error
  napi-macros node-gyp-build maybe-combine-errors buffer base64-js ieee754 is-buffer msgpackr`.split(/\s+/);

// Each test starts several processes.
vi.setConfig({ testTimeout: 60_000 });

let root = '';
beforeEach(() => {
  root = temporaryDirectory({ removedBy: onTestFinished }).path;
});

/** A process that opens the directory in one way or another; see the program. */
class Opener extends Subprocess {
  constructor() {
    const options = ['--experimental-vm-modules', '--no-warnings'];
    const copy = join(root, 'copy/dist/unbundled/storage/index.js');
    super([...options, program, built, join(root, 'node'), copy]);
    onTestFinished(() => this[Symbol.asyncDispose]());
  }

  does(step: string): Promise<string> {
    this.write(`${step}\n`);
    return this.nextLine();
  }
}

/** Raised by every process that gets in. */
async function run(): Promise<unknown> {
  return JSON.parse(await readFile(join(root, 'node/identity.json'), 'utf8')).run;
}

async function copyPackage(): Promise<void> {
  for (const floor of ['storage', 'raft']) {
    await cp(join(repository, 'dist/unbundled', floor), join(root, 'copy/dist/unbundled', floor), { recursive: true });
  }
  await cp(join(repository, 'package.json'), join(root, 'copy/package.json'));
  for (const name of packages) {
    const filter = (path: string): boolean => !path.includes('/deps/');
    const [from, to] = [repository, join(root, 'copy')].map((at) => join(at, 'node_modules', name));
    await cp(from ?? '', to ?? '', { recursive: true, filter });
  }
}

describe('a directory that a node of this process has open', () => {
  test.each([
    ['a worker thread', 'thread'],
    ['code in a context of its own', 'context'],
    ['another copy of the package', 'copy'],
  ])('is refused to %s, stays locked against other processes, and its node keeps running', async (_, way) => {
    if (way === 'copy') await copyPackage();
    const owner = new Opener();
    expect(await owner.does('open')).toBe('ok');

    expect(await owner.does(way)).toMatch(/^DATA_DIR_IN_USE .* in use by this process already/);
    expect(await new Opener().does('open')).toMatch(/^DATA_DIR_IN_USE .* in use by another process/);
    expect(await owner.does('write')).toBe('ok');
    expect(await run()).toBe(1);
  });
});

test('a directory stays locked against other processes after its own process has copied all files', async () => {
  const owner = new Opener();
  expect(await owner.does('open')).toBe('ok');
  expect(await owner.does('backup')).toBe('ok');

  const reply = await new Opener().does('open');

  expect(reply).toMatch(/^DATA_DIR_IN_USE .* in use by another process/);
  expect(reply).toContain(`process ${owner.pid}`);
  expect(await owner.does('write')).toBe('ok');
  expect(await run()).toBe(1);
});

test('of several threads that open a directory at once, one succeeds and locks out other processes', async () => {
  const owner = new Opener();

  expect(await owner.does('race')).toBe('DATA_DIR_IN_USE DATA_DIR_IN_USE DATA_DIR_IN_USE ok');
  expect(await new Opener().does('open')).toMatch(/^DATA_DIR_IN_USE/);
});

test('a thread that is terminated with its node frees the directory for the next one', async () => {
  const owner = new Opener();
  expect(await owner.does('thread')).toBe('ok');
  expect(await owner.does('open')).toMatch(/^DATA_DIR_IN_USE/);

  await owner.does('terminate');

  expect(await owner.does('open')).toBe('ok');
  expect(await new Opener().does('open')).toMatch(/^DATA_DIR_IN_USE/);
});

test.each([
  ['a running process that does not use it', `${process.pid}\n`],
  ['no process', '999999999\n'],
  ['nothing that can be read', '\0\0\0\0'],
])('a directory whose stale claim names %s is free', async (_, name) => {
  await mkdir(join(root, 'node'));
  await writeFile(join(root, 'node/.claim'), name);

  expect(await new Opener().does('open')).toBe('ok');
});
