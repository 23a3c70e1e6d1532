import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { Subprocess } from '../../support/subprocess.ts';
import { pollMsMax, until } from '../../support/waiting.ts';

const program = fileURLToPath(new URL('../programs/blocking.mjs', import.meta.url));

const blockMs = 5_000;

interface ProgramReport {
  readonly kind: 'holding' | 'awake' | 'released';
  readonly token?: number;
}

/** A process that holds a lock and blocks its event loop once it is told to. */
class Blocking extends Subprocess {
  readonly #reports: ProgramReport[] = [];

  constructor(method: 'open' | 'connect', options: object, name: string) {
    const args = [program, method, JSON.stringify(options), name, String(blockMs)];
    super(args, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
    this.child.on('message', (message: ProgramReport) => this.#reports.push(message));
  }

  async heard(kind: ProgramReport['kind']): Promise<ProgramReport> {
    return await until(`"${kind}" from the process`, () => this.#reports.find((report) => report.kind === kind));
  }

  block(): void {
    this.send('now');
  }
}

let serving: ProcessCluster;
beforeAll(async () => {
  serving = await ProcessCluster.start(['a', 'b', 'c']);
});
afterAll(() => serving.stop());

describe.concurrent('a process that blocks its event loop for five seconds', () => {
  it('first reports the loss of a lock with a shorter TTL, which others have acquired', async () => {
    await using holder = new Blocking('connect', { endpoints: serving.endpoints, sessionTtl: 2_000 }, 'short');
    await using other = await serving.connect();
    const { token } = await holder.heard('holding');

    holder.block();
    const next = await other.acquireLock('short', { timeout: pollMsMax });

    expect(next.fencingToken).toBeGreaterThan(token ?? Number.NaN);
    expect(await holder.heard('awake')).toMatchObject({ isHeld: false, abortedBefore: false, abortedAfter: true });
    expect(await holder.heard('released')).toMatchObject({ error: 'LOCK_LOST', wasLost: true });
    expect(next.isHeld).toBe(true);
  });

  it('keeps a lock with a longer TTL', async () => {
    await using holder = new Blocking('connect', { endpoints: serving.endpoints, sessionTtl: 60_000 }, 'long');
    await holder.heard('holding');

    holder.block();

    expect(await holder.heard('awake')).toMatchObject({ isHeld: true, abortedAfter: false });
    expect(await holder.heard('released')).toMatchObject({ wasLost: false });
  });
});

describe('a node that is stopped', () => {
  it('is replaced as leader, and resumes as a follower; no lock is lost', async () => {
    const leader = await serving.leader();
    await using client = await serving.connect();
    const held = await client.acquireLock('kept');

    serving.node(leader).signal('SIGSTOP');
    const during = await client.acquireLock('during', { timeout: pollMsMax });
    serving.node(leader).signal('SIGCONT');
    await until('the old leader to follow', async () => (await serving.status(leader))?.role === 'follower');

    const { locks } = await client.list();
    const tokens = [during, held].map(({ name, fencingToken }) => [name, fencingToken]);
    expect(locks.map(({ name, holders }) => [name, holders[0]?.token])).toEqual(expect.arrayContaining(tokens));
    expect([held.isHeld, during.isHeld]).toEqual([true, true]);
  });
});

describe('a node whose program blocks its event loop for five seconds', () => {
  it('first reports the loss of its lock, and then releases nothing that others hold', async () => {
    await serving.node('c').kill('SIGTERM');
    await using holder = new Blocking('open', { ...serving.placeOf('c'), sessionTtl: 2_000 }, 'node');
    const { token } = await holder.heard('holding');
    await using other = await serving.connect();

    holder.block();
    const next = await other.acquireLock('node', { timeout: pollMsMax });

    expect(next.fencingToken).toBeGreaterThan(token ?? Number.NaN);
    expect(await holder.heard('awake')).toMatchObject({ isHeld: false, abortedAfter: true });
    expect(await holder.heard('released')).toMatchObject({ error: 'LOCK_LOST' });
    expect(next.isHeld).toBe(true);
  });
});
