import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { Holdfast } from '../../../../src/index.ts';
import { freeAddress } from '../../../support/ports.ts';
import { Subprocess } from '../../../support/subprocess.ts';
import { until } from '../../../support/waiting.ts';
import { blockPool, namedPipe } from '../blocked-pool.ts';
import { closedAfterTest, freshDirectory, programOf } from '../threads.ts';

it('a fleet with threads grants locks while the thread pool is occupied', async () => {
  const pipe = await namedPipe();
  const folder = await freshDirectory();
  const founders = { a: await freeAddress(), b: await freeAddress(), c: await freeAddress() };
  const processes = await Promise.all(
    Object.entries(founders).map(async ([nodeId, listen]) => {
      const options = { dataDir: join(folder, nodeId), nodeId, listen, founders, closeTimeout: 1_500, thread: true };
      return await closedAfterTest(Holdfast.open({ ...options, join: 'auto' }));
    }),
  );
  await processes[0]?.acquireLock('first');
  // The move of a log ends with a sync in the pool, and each node writes again only after that.
  const hasMoved = (id: string): boolean => !existsSync(join(folder, id, 'log'));
  await until('all logs in segments', () => Object.keys(founders).every(hasMoved));
  await processes[0]?.acquireLock('second');
  const isBlocked = blockPool(pipe);

  const handles = await Promise.all(processes.map((each, at) => each.acquireLock(`job/${at}`)));

  expect([...handles.map(({ isHeld }) => isHeld), isBlocked()]).toEqual([true, true, true, true]);
});

it('a thread finds the next host of a shared node while the thread pool is occupied', async () => {
  const pipe = await namedPipe();
  const options = { dataDir: await freshDirectory(), shared: true } as const;
  const startProcess = async (): Promise<Subprocess> => {
    const child = new Subprocess(programOf("await Holdfast.open(given); console.log('open');", options));
    onTestFinished(async () => void (await child.kill()));
    await child.nextLine();
    return child;
  };
  const host = await startProcess();
  await startProcess();
  const provider = await closedAfterTest(Holdfast.open({ ...options, thread: true }));
  const handle = await provider.acquireLock('job');
  const isBlocked = blockPool(pipe);

  await host.kill();

  expect([await provider.verify(handle), isBlocked()]).toEqual([true, true]);
});
