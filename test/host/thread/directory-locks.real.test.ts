import { execFileSync } from 'node:child_process';
import { closeSync, existsSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Holdfast } from '../../../src/index.ts';
import { freeAddress } from '../../support/ports.ts';
import { Subprocess } from '../../support/subprocess.ts';
import { needsPosix } from '../../systems.ts';
import { blockUntil, closedAfterTest, freshDirectory, openNode, programOf, withFaults } from './threads.ts';

/** Waits for the file `go`, then until the port of the node is closed, and then for its directory. */
const openAfterItsEnd = `
  const { existsSync, writeFileSync } = await import('node:fs');
  const isListening = () => fetch('http://' + given.healthListen + '/livez').then(() => true, () => false);
  while (!existsSync(given.go) || (await isListening())) await new Promise((resolve) => setTimeout(resolve, 25));
  const node = await Holdfast.open({ dataDir: given.dataDir, dataDirTimeout: 500 }).catch((error) => error);
  writeFileSync(given.result, node.message ?? 'opened');
  process.exit(0);`;

describe('the data directory of a thread that has died', () => {
  it.each([
    ['node', (options: { readonly dataDir: string }) => Holdfast.open(options)],
    ['shared node', (options: { readonly dataDir: string }) => Holdfast.open({ ...options, shared: true })],
  ])('stays locked while the application of a %s is blocked, and is free afterwards', async (_kind, open) => {
    const folder = await freshDirectory();
    const [go, result] = [join(folder, 'go'), join(folder, 'result')];
    const options = { dataDir: join(folder, 'data'), healthListen: await freeAddress(), thread: true };
    // A process that starts later would inherit the descriptor of the lock.
    const other = new Subprocess(programOf(openAfterItsEnd, { ...options, go, result }), { stdio: 'ignore' });
    onTestFinished(() => other.signal('SIGKILL'));
    const { provider, inject } = await withFaults(() =>
      closedAfterTest<Awaited<ReturnType<typeof open>>>(open(options)),
    );
    const handle = await provider.acquireLock('job');

    inject('throw');
    writeFileSync(go, '');
    blockUntil(() => existsSync(result) && readFileSync(result, 'utf8') !== '');

    expect(readFileSync(result, 'utf8')).toContain('is in use by another process');
    // Nobody has closed the provider.
    await openNode({ dataDir: options.dataDir, dataDirTimeout: 20_000, thread: false });
    expect(handle.isHeld).toBe(false);
  });

  it('stays locked as long as an access to the disk is under way, also after close', async () => {
    needsPosix('mkfifo');
    const folder = await freshDirectory();
    const [dataDir, pipe] = [join(folder, 'data'), join(folder, 'pipe')];
    execFileSync('mkfifo', [pipe]);
    const { provider: node, inject } = await withFaults(() => openNode({ dataDir, closeTimeout: 0 }));
    inject('throw while waiting for the disk', pipe);
    await node.whenFailed();
    await node.close();

    const early = await openNode({ dataDir, thread: false }).catch((error: unknown) => error);
    const otherEnd = openSync(pipe, 'r+');
    onTestFinished(() => closeSync(otherEnd));

    expect(early).toMatchObject({ code: 'DATA_DIR_IN_USE', message: expect.stringContaining('this process already') });
    await openNode({ dataDir, dataDirTimeout: 20_000, thread: false });
  });
});
