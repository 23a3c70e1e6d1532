import { describe, expect, it, onTestFinished } from 'vitest';
import { freeAddress } from '../../../support/ports.ts';
import { Subprocess } from '../../../support/subprocess.ts';
import { freshDirectory, openNode, programOf } from '../threads.ts';

/** Runs a program to its end. `given` has the options of a node. */
async function run(code: string) {
  const given = { dataDir: await freshDirectory(), listen: await freeAddress(), thread: true };
  const child = new Subprocess(programOf(code, given), { stdio: ['ignore', 'pipe', 'pipe'] });
  onTestFinished(() => child.signal('SIGKILL'));
  const ending = await child.end();
  return { ending, stdout: child.out.join('\n').trim(), stderr: child.stderr, dataDir: given.dataDir };
}

const underLoad = `
  const node = await Holdfast.open({ ...given, limits: { checkpointEntries: 16 } });
  const work = async (name, rounds) => { while (rounds--) await node.createLock(name).use(() => undefined); };
  for (let at = 0; at < 16; at += 1) void work('lock-' + at, Infinity).catch(() => undefined);
  await work('own', 10);`;

describe('a process with a thread', () => {
  it.each([
    ['process.exit', 'process.exit(3);', 3],
    ['a signal without a listener', "process.kill(process.pid, 'SIGTERM');", 'SIGTERM'],
    ['a listener that closes', "process.on('SIGTERM', () => node.close()); process.kill(process.pid, 'SIGTERM');", 0],
  ])('ends under load by %s, and its directory opens again', async (_how, code, expected) => {
    const { ending, stderr, dataDir } = await run(`${underLoad} ${code}`);

    expect([ending, stderr]).toEqual([expected, '']);
    const next = await openNode({ dataDir, thread: false });
    expect((await next.acquireLock('own')).fencingToken).toBeGreaterThan(10);
  });

  it('runs until its client is closed, and ends after a failed open', async () => {
    const { ending, stdout, stderr } = await run(`
      const node = await Holdfast.open({ ...given, thread: false });
      const client = await Holdfast.connect({ endpoints: [given.listen], thread: true });
      console.log(await Holdfast.open(given).catch((error) => error.code));
      await node.close();
      setTimeout(() => client.close().then(() => console.log('closed')), 200).unref();`);

    expect({ ending, stdout, stderr }).toEqual({ ending: 0, stdout: 'DATA_DIR_IN_USE\nclosed', stderr: '' });
  });

  it('prints a warning of the thread once if it has no logger, and passes it to its listeners', async () => {
    const { ending, stdout, stderr } = await run(`
      const stop = new AbortController();
      process.on('warning', (warning) => { console.log(warning.name); stop.abort(); });
      await Holdfast.connect({ endpoints: [given.listen], thread: true, signal: stop.signal }).catch(() => undefined);`);

    expect([ending, stdout, stderr.match(/still trying/g)?.length]).toEqual([0, 'HoldfastWarning', 1]);
  });
});
