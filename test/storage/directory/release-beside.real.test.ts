import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { beforeAll, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { builtRelease, commitOf } from '../../e2e/released-build.ts';
import { lastRelease } from '../../formats/last-release.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { Subprocess } from '../../support/subprocess.ts';

const program = fileURLToPath(new URL('../programs/opens-node.mjs', import.meta.url));
const present = fileURLToPath(new URL('../../../dist/src/index.js', import.meta.url));

// The first test of a clone builds the release.
vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 });

let release: Awaited<ReturnType<typeof builtRelease>>;
beforeAll(async () => {
  release = await builtRelease(commitOf[lastRelease]);
});

let dataDir = '';
beforeEach(() => {
  dataDir = temporaryDirectory({ removedBy: onTestFinished }).path;
});

/** Lets a process open the directory, and returns `ok` or the code of its error. */
async function opened(modulePath: string): Promise<string> {
  const child = new Subprocess([program, pathToFileURL(modulePath).href, dataDir], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  onTestFinished(() => child[Symbol.asyncDispose]());
  return await child.nextLine();
}

test.for([
  { owner: 'the last release', other: 'this version' },
  { owner: 'this version', other: 'the last release' },
])('a directory that a process of $owner uses is refused to one of $other', async ({ owner }, context) => {
  if ('missing' in release) return context.skip(release.missing);
  const former = join(release.root, 'dist/src/index.js');
  const [first, second] = owner === 'this version' ? [present, former] : [former, present];

  expect(await opened(first)).toBe('ok');
  expect(await opened(second)).toBe('DATA_DIR_IN_USE');
});
