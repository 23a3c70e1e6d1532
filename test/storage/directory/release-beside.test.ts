import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { afterEach, beforeAll, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { builtRelease } from '../../e2e/released-build.ts';
import { temporaryDirectory } from '../../support/directory.ts';

const program = fileURLToPath(new URL('../programs/opens-node.mjs', import.meta.url));
const present = fileURLToPath(new URL('../../../dist/src/index.js', import.meta.url));

// The first test of a clone builds the release.
vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 });

let release: Awaited<ReturnType<typeof builtRelease>>;
beforeAll(async () => {
  release = await builtRelease('7774980');
});

let dataDir = '';
const processes: ChildProcess[] = [];
beforeEach(() => {
  dataDir = temporaryDirectory({ removedBy: onTestFinished }).path;
});
afterEach(async () => {
  for (const child of processes.splice(0)) {
    if (child.exitCode === null && child.signalCode === null && child.kill('SIGKILL')) await once(child, 'exit');
  }
});

/** Lets a process open the directory, and returns `ok` or the code of its error. */
async function opened(modulePath: string): Promise<string> {
  const child = spawn(process.execPath, [program, pathToFileURL(modulePath).href, dataDir], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  processes.push(child);
  const [reply] = await once(createInterface(child.stdout), 'line');
  return String(reply);
}

test.for([
  { owner: 'release 0.1.0', other: 'this version' },
  { owner: 'this version', other: 'release 0.1.0' },
])('a directory that a process of $owner uses is refused to one of $other', async ({ owner }, context) => {
  if ('missing' in release) return context.skip(release.missing);
  const former = join(release.root, 'dist/src/index.js');
  const [first, second] = owner === 'this version' ? [present, former] : [former, present];

  expect(await opened(first)).toBe('ok');
  expect(await opened(second)).toBe('DATA_DIR_IN_USE');
});
