import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { postgresql } from '../../fencing/databases.ts';
import { brokenExclusionIn } from '../../support/exclusion.ts';
import { InProcessCluster } from '../../support/in-process-cluster.ts';
import { Subprocess } from '../../support/subprocess.ts';
import { monotonicNow, until } from '../../support/waiting.ts';

const program = fileURLToPath(new URL('../child/shared-work.mjs', import.meta.url));

/** See test/README.md. */
const isFull = process.env['HOLDFAST_TEST_SIZE'] === 'full';
const [workers, count, processes] = isFull ? [8, 256, 5] : [4, 32, 3];
const ttlMs = 2_000;

interface Note {
  readonly from: Subprocess;
  readonly kind: string;
  readonly time: number;
  readonly index: number;
  readonly token: number;
  readonly isHeld?: boolean;
  readonly rows?: number;
  readonly key?: string;
  readonly results?: readonly { readonly ran: boolean; readonly value: number }[];
}

/** Three nodes in this process, and clients in processes of their own. */
async function start(size: number, environment: Readonly<Record<string, string>> = {}) {
  const cluster = await InProcessCluster.start();
  const { endpoints } = cluster;
  const notes: Note[] = [];
  const children = Array.from({ length: size }, () => {
    const from = new Subprocess([program, endpoints.join(), String(ttlMs), String(count)], {
      env: { ...process.env, ...environment },
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    });
    from.child.on('message', (note: Note) => notes.push({ ...note, from }));
    return from;
  });
  onTestFinished(async () => {
    for (const child of children) child.signal('SIGKILL');
    await cluster.stop();
  });
  const all = (kind: string, key?: string): Note[] => notes.filter((note) => note.kind === kind && note.key === key);
  await until('all processes', () => all('ready').length === size);
  return { cluster, children, all };
}

it.skipIf(postgresql.missing !== undefined)(
  `processes take over the partitions of one that stops, is killed or is paused ${postgresql.missing ?? ''}`,
  async () => {
    if (postgresql.missing !== undefined) return;
    const database = await postgresql.open();
    onTestFinished(() => database.close());
    await database.query(`CREATE TABLE part AS SELECT generate_series(0, ${count}) id, 0 pid, 0::bigint fence`);
    const { children: live, all } = await start(workers, database.environment);
    const byToken = (): Note[] => all('began').sort((a, b) => a.token - b.token);
    const owners = (): Note[] => [...new Map(byToken().map((note) => [note.index, note])).values()];
    const balanced = async (): Promise<number> => {
      const isBalanced = (): boolean => {
        const ended = new Set(all('ended').map(({ token }) => token));
        const working = owners().filter(({ token, from }) => !ended.has(token) && rest.includes(from));
        const shares = rest.map((child) => working.filter(({ from }) => from === child).length);
        return working.length === count && Math.max(...shares) - Math.min(...shares) <= 1;
      };
      await until('the balance', isBalanced);
      return Math.max(...owners().map(({ time }) => time));
    };
    const rest = [...live];
    const recoveryMs = async (fault: (child: Subprocess) => void): Promise<number> => {
      const from = monotonicNow();
      for (const child of rest.splice(-1)) fault(child);
      return Math.round((await balanced()) - from);
    };
    for (const child of live) child.send({ kind: 'run' });
    await balanced();

    const stopMs = await recoveryMs((child) => child.send({ kind: 'stop' }));
    const killMs = await recoveryMs((child) => child.signal('SIGKILL'));
    const former = owners().find(({ from }) => from === rest.at(-1));
    const pauseMs = await recoveryMs((child) => child.signal('SIGSTOP'));
    const next = owners().find(({ index }) => index === former?.index);
    for (const [at, owner] of [next, former].entries()) {
      owner?.from.signal('SIGCONT');
      owner?.from.send({ kind: 'write', index: owner.index, token: owner.token });
      await until('a write', () => all('wrote').length > at);
    }

    if (isFull) console.log({ ttlMs, stopMs, killMs, pauseMs });
    expect(all('wrote').map(({ rows }) => rows)).toEqual([1, 0]);
    const holds = all('began').map(({ index, token, time }) => {
      const end = all('ended').find((note) => note.token === token && note.isHeld);
      return { lock: String(index), token, from: time, to: end?.time ?? time };
    });
    expect(brokenExclusionIn(holds).overlaps).toEqual([]);
  },
);

it('the work of concurrent callers in several processes completes once, also if its runner is killed', async () => {
  const { cluster, children, all } = await start(processes);
  const callers = 200;

  for (const [key, kills] of [
    ['calm', 0],
    ['killed', 1],
  ] as const) {
    for (const child of children) child.send({ kind: 'call', key, callers });
    await until('all waiters', async () => (await cluster.leader.inspect(key)).waiting === processes - 1);
    if (kills > 0) (await until('a runner', () => all('working', key)[0])).from.signal('SIGKILL');
    const runner = (await until('the last runner', () => all('working', key)[kills])).from;
    runner.signal('SIGUSR2');
    await until('all results', () => all('results', key).length === processes - kills);

    const results = all('results', key).flatMap((note) => note.results ?? []);
    expect([all('working', key).length, all('completed', key).length]).toEqual([1 + kills, 1]);
    expect(results.filter(({ value }) => value === runner.pid)).toHaveLength(callers * (processes - kills));
    expect(results.filter(({ ran }) => ran)).toHaveLength(1);
  }
});
