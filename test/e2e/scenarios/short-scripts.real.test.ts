import { execFile, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { lastRelease } from '../../formats/last-release.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { pollMsMax } from '../../support/waiting.ts';
import { isLinux } from '../../systems.ts';
import { builtRelease, commitOf, entryUrlOf } from '../released-build.ts';

interface Run {
  readonly options?: object;
  readonly root?: string;
  /** A command that starts Node.js. */
  readonly through?: readonly string[];
}

/** Runs a script that opens its own node, prints the value of `expression`, and is killed a moment later. */
function script(dataDir: string, expression: string, { options, root, through = [] }: Run = {}): Promise<unknown> {
  const code = `
    const { Holdfast } = await import(${JSON.stringify(entryUrlOf(root))});
    const node = await Holdfast.open(${JSON.stringify({ dataDir, ...options })});
    const takes = async (name, ms) => (await node.createLease(name, 'script').tryAcquire({ expireAfter: ms })) !== null;
    const value = ${expression};
    await node.tryAcquireLock('last write ' + process.pid);
    process.stdout.write(JSON.stringify(value), () => process.kill(process.pid, 'SIGKILL'));`;
  const [command = '', ...rest] = [...through, process.execPath, '--input-type=module', '--eval', code];
  return new Promise((resolve, reject) => {
    execFile(command, rest, (error, stdout) => (stdout === '' ? reject(error) : resolve(JSON.parse(stdout))));
  });
}

const limitMs = 3_000;

/** No node runs meanwhile. */
async function outlastLimit(): Promise<void> {
  const from = performance.now();
  await vi.waitFor(() => expect(performance.now() - from).toBeGreaterThan(limitMs + 200), pollMsMax);
}

const inTimeNamespace = ['unshare', '--map-root-user', '--time', '--boottime=1000000', '--fork'];
const hasTimeNamespaces = isLinux && spawnSync('unshare', [...inTimeNamespace.slice(1), 'true']).status === 0;

describe.runIf(isLinux).concurrent('scripts that open their own node', () => {
  it('see a lease of the last release end between their runs', async (context) => {
    const built = await builtRelease(commitOf[lastRelease]);
    if ('missing' in built) return context.skip(built.missing);
    const { path, remove } = temporaryDirectory();
    context.onTestFinished(remove);
    await script(path, `[await takes('short', ${limitMs}), await takes('long', 600_000)]`, built);
    await outlastLimit();

    expect(await script(path, `[await takes('short', 1000), await takes('long', 1000)]`)).toEqual([true, false]);
  }, 60_000);

  // Release 0.9.0 writes no time marks.
  it('see a lease end between their runs, but no younger one that release 0.9.0 has taken', async (context) => {
    const built = await builtRelease(commitOf['0.9.0']);
    if ('missing' in built) return context.skip(built.missing);
    const { path, remove } = temporaryDirectory();
    context.onTestFinished(remove);
    await script(path, `await takes('old', ${limitMs})`);
    await outlastLimit();
    const beganAt = performance.now();
    expect(await script(path, `await takes('young', ${limitMs})`, built)).toBe(true);

    const found = await script(path, `[await takes('old', 1000), await takes('young', 1000)]`);

    expect(found).toEqual([true, performance.now() - beganAt < limitMs ? false : expect.any(Boolean)]);
  }, 60_000);

  it.runIf(hasTimeNamespaces)(
    'count no time by the clock of another time namespace',
    async (context) => {
      const { path, remove } = temporaryDirectory();
      context.onTestFinished(remove);
      await script(path, `await takes('lease', 600_000)`);

      expect(await script(path, `await takes('lease', 1000)`, { through: inTimeNamespace })).toBe(false);
    },
    60_000,
  );

  it.for([
    `(await node.tryAcquireLock('job')) !== null`,
    `await takes('job', 1000)`,
    `(await node.oncePerTick('job', new Date(), () => 1, { at: 'start', overlap: 'skip' })).ran`,
  ])('get the lock of a killed run of a shared node by %s', { timeout: 60_000 }, async (expression, context) => {
    const { path, remove } = temporaryDirectory();
    context.onTestFinished(remove);
    const [dataDir, options] = [join(path, 'data'), { shared: true, sessionTtl: 5_000 }];
    await script(dataDir, `(await node.acquireLock('job')).name`, { options });

    expect(await script(dataDir, expression, { options })).toBe(true);
  });
});
