import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { RandomStream } from '../../src/testing/index.ts';
import { testSeed } from '../seed.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { ProcessCluster } from '../support/process-cluster.ts';
import { Subprocess } from '../support/subprocess.ts';
import { monotonicNow, until } from '../support/waiting.ts';
import { isLinux } from '../systems.ts';
import { listening, spawnSidecar, writePythonExample } from './process.ts';

const minutes = Number(process.env['HOLDFAST_TEST_MINUTES'] ?? 0);
const hasPython = spawnSync('python3', ['--version']).status === 0;
const program = (name: string) => fileURLToPath(new URL(`workers/${name}`, import.meta.url));

/** The time in which a worker took a hold for certain. If it was killed or paused, that is until its last promise has passed. */
interface Claim {
  readonly worker: string;
  readonly lock: string;
  readonly token: number;
  readonly from: number;
  until: number;
}

class Claims {
  readonly byToken = new Map<string, Claim>();

  take(worker: string, line: string): void {
    const { kind, at, tokens, until: certainUntil } = JSON.parse(line);
    for (const [lock, token] of Object.entries<number>(tokens)) {
      const key = `${worker} ${lock} ${token}`;
      const claim = this.byToken.get(key);
      if (kind === 'ended') {
        if (claim !== undefined) claim.until = Math.min(claim.until, at);
      } else if (claim !== undefined) claim.until = Math.max(claim.until, certainUntil);
      // A worker that was paused before it could print has no claim left.
      else if (at < certainUntil) this.byToken.set(key, { worker, lock, token, from: at, until: certainUntil });
    }
  }

  workersSince(time: number): ReadonlySet<string> {
    return new Set([...this.byToken.values()].filter(({ from }) => from > time).map(({ worker }) => worker));
  }

  /** Successive claims of one lock that overlap, or whose token does not rise. */
  get conflicts(): readonly (readonly [Claim, Claim])[] {
    const last = new Map<string, Claim>();
    return [...this.byToken.values()]
      .sort((one, other) => one.from - other.from)
      .flatMap((claim) => {
        const before = last.get(claim.lock);
        last.set(claim.lock, claim);
        const conflicts = before !== undefined && (before.until > claim.from || before.token >= claim.token);
        return conflicts ? [[before, claim] as const] : [];
      });
  }
}

it.runIf(isLinux && hasPython)(
  'Python and Node.js workers never share a lock, while workers, sidecars and the leader are killed, stopped and paused',
  async () => {
    await using cluster = await ProcessCluster.start(['a', 'b', 'c']);
    using folder = temporaryDirectory();
    writePythonExample(folder.path);
    const [claims, stream] = [new Claims(), new RandomStream(testSeed, 'faults')];
    const socketOf = (at: number) => join(folder.path, `${at % 2}.sock`);
    const workers = ['python0', 'python1', 'python2', 'node0'];
    const start = (name: string): Subprocess => {
      if (cluster.ids.includes(name)) return cluster.start(name);
      const at = Number(name.at(-1));
      if (name.startsWith('sidecar'))
        return cluster.add(name, spawnSidecar(socketOf(at), cluster.endpoints, ['--grace', '500ms']));
      const onLine = (line: string) => claims.take(name, line);
      const python = { onLine, program: 'python3', env: { ...process.env, PYTHONPATH: folder.path } };
      return cluster.add(
        name,
        name.startsWith('node')
          ? new Subprocess([program('worker.mjs'), cluster.endpoints.join()], { onLine })
          : new Subprocess([program('worker.py'), socketOf(at), `${stream.int(0, 1e9)}`], python),
      );
    };
    const disturb = async (kind: string, signal: NodeJS.Signals): Promise<void> => {
      const name =
        kind === 'leader'
          ? await cluster.leader()
          : kind === 'worker'
            ? stream.pick(workers)
            : stream.pick(['sidecar0', 'sidecar1']);
      const target = cluster.node(name);
      expect(target.isRunning, `${name}: ${target.stderr}`).toBe(true);
      if (signal !== 'SIGSTOP') {
        await target.kill(signal);
        return void start(name);
      }
      target.signal('SIGSTOP');
      // The length of the fault, not a wait for a result. The longest outlasts a session.
      await pause(stream.pick(minutes > 0 ? [500, 2_000, 4_000, 12_000] : [1_500]));
      target.signal('SIGCONT');
    };
    const isAllWell = async (who: (found: ReadonlySet<string>) => boolean): Promise<void> => {
      const since = monotonicNow();
      await until('workers to get locks', () => who(claims.workersSince(since)));
    };
    await Promise.all(['sidecar0', 'sidecar1'].map((name) => listening(start(name))));
    for (const name of workers) start(name);
    await isAllWell((found) => found.size === workers.length);

    const faults = ['worker', 'sidecar', 'leader'].flatMap((kind) =>
      (['SIGKILL', 'SIGTERM', 'SIGSTOP'] as const).map((signal) => [kind, signal] as const),
    );
    const [endAt, counts] = [monotonicNow() + minutes * 60_000, new Map<string, number>()];
    for (let round = 0; round < faults.length || monotonicNow() < endAt; round += 1) {
      const [kind, signal] = faults[round] ?? stream.pick(faults);
      counts.set(`${kind} ${signal}`, (counts.get(`${kind} ${signal}`) ?? 0) + 1);
      await disturb(kind, signal);
      // In a long run, every third fault meets the effects of the one before.
      if (minutes === 0 || round % 3 !== 0) await isAllWell((found) => found.size >= 2);
    }
    await isAllWell((found) => found.size === workers.length);
    await Promise.all(workers.map((name) => cluster.node(name).kill()));

    const client = await cluster.connect();
    await expect.poll(async () => (await client.list()).locks).toEqual([]);
    if (minutes > 0) console.log(`${claims.byToken.size} certain holds`, counts);
    expect(claims.conflicts).toEqual([]);
  },
  (minutes + 10) * 60_000,
);
