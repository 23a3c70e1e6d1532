import { expect, it } from 'vitest';
import { type CompositeHandle, LockError, type LockProvider, SemaphoreLimitError } from '../../../src/index.ts';
import { RandomStream } from '../../../src/testing/index.ts';
import type { TestCluster } from '../../../src/testing/public.ts';
import { testSeed } from '../../seed.ts';
import { start } from '../../testing/start.ts';

const names = ['s', 't'] as const;
const limits = [2, 3, 5];
/** None of them is ever the limit, so every grant has followed one. */
const maxCounts = [4, 8];
const faults = ['a client is cut off', 'the leader is cut off', 'the leader restarts'] as const;

type Held = Pick<CompositeHandle, 'isHeld' | 'release'>;

interface Call {
  readonly names: readonly string[];
  readonly permits: number;
  readonly abort: AbortController;
  /** For each name, the highest limit that may have been in force since the call began. */
  readonly highest: Map<string, number>;
}

/** Clients with `followLimit` use two semaphores, while their limits change and faults come and go. */
class Run {
  readonly #cluster: TestCluster;
  readonly #stream: RandomStream;
  readonly #count: (what: string) => void;
  readonly #clients: readonly LockProvider[];
  readonly #operator: LockProvider;
  readonly #limits = new Map<string, number>();
  readonly #open = new Set<Call>();
  readonly #held = new Map<Held, Call>();
  readonly #violations: string[] = [];

  constructor(cluster: TestCluster, stream: RandomStream, count: (what: string) => void) {
    this.#cluster = cluster;
    this.#stream = stream;
    this.#count = count;
    this.#clients = ['one', 'two', 'three'].map((name) => cluster.client(name));
    this.#operator = cluster.client('operator');
  }

  async play(): Promise<void> {
    for (const name of names) await this.#cluster.settle(this.#changeLimit(name));
    for (const fault of faults) {
      await this.#steps(60, true);
      const leader = this.#cluster.leader ?? 'a';
      if (this.#open.size > 0) this.#count(`calls while ${fault}`);
      if (fault === 'the leader restarts') await this.#cluster.kill(leader);
      else await this.#cluster.isolate(fault === 'a client is cut off' ? 'one' : leader);
      await this.#steps(10, false);
      // Calls go on while the change waits for a leader.
      if (this.#open.size > 0) this.#count(`changes of a limit while ${fault}`);
      const changed = this.#changeLimit(this.#stream.pick(names));
      await this.#steps(10, false);
      await this.#cluster.advance(this.#stream.pick([0, 3_000, 12_000]));
      await this.#cluster.heal();
      if (fault === 'the leader restarts') await this.#cluster.settle(this.#cluster.restart(leader));
      await this.#cluster.settle(changed);
    }
    await this.#cluster.until(() => {
      for (const handle of this.#held.keys()) this.#release(handle);
      return this.#open.size === 0;
    });
    await this.#cluster.advance(15_000);
    expect(this.#violations).toEqual([]);
    for (const name of names) {
      expect(await this.#cluster.settle(this.#operator.inspect(name))).toMatchObject({ holders: [], queue: [] });
    }
  }

  async #steps(steps: number, changesLimits: boolean): Promise<void> {
    const stream = this.#stream;
    for (let step = 0; step < steps; step += 1) {
      if (stream.chance(0.5)) this.#call();
      if (changesLimits && stream.chance(0.1)) await this.#cluster.settle(this.#changeLimit(stream.pick(names)));
      await this.#cluster.advance(stream.int(1, 60));
      for (const handle of this.#held.keys()) if (stream.chance(0.4)) this.#release(handle);
      if (stream.chance(0.1)) [...this.#open].at(-1)?.abort.abort();
    }
  }

  async #changeLimit(name: string): Promise<void> {
    const limit = this.#stream.pick(limits);
    for (const { highest } of this.#open) highest.set(name, Math.max(limit, highest.get(name) ?? 0));
    if (this.#open.size > 0) this.#count('changes of a limit during a call');
    // Until the answer, either limit may be in force.
    this.#limits.set(name, Math.max(limit, this.#limits.get(name) ?? 0));
    await this.#operator.changeSemaphoreLimit(name, limit);
    this.#limits.set(name, limit);
  }

  #call(): void {
    const stream = this.#stream;
    const [client, permits] = [stream.pick(this.#clients), stream.pick([1, 1, 2, 3])];
    const way = stream.pick(['acquire', 'tryAcquire', 'acquireAll'] as const);
    const abort = new AbortController();
    const call: Call = { names: way === 'acquireAll' ? names : ['s'], permits, abort, highest: new Map(this.#limits) };
    const options = { signal: abort.signal, timeout: stream.chance(0.4) ? stream.int(1, 200) : undefined };
    const semaphoreOf = (name: string) => client.createSemaphore(name, stream.pick(maxCounts), { followLimit: true });
    const result: Promise<Held | null> =
      way === 'acquireAll'
        ? client.acquireAll(
            names.map((name) => ({ semaphore: semaphoreOf(name), permits })),
            options,
          )
        : semaphoreOf('s')[way]({ ...options, permits });
    const deadline = this.#cluster.now + (options.timeout ?? Number.POSITIVE_INFINITY);
    const resolved = (handle: Held | null): void => {
      this.#count(handle === null ? 'busy' : `grants of ${way}`);
      if (handle === null) return;
      if (abort.signal.aborted || this.#cluster.now > deadline + 1) this.#violations.push(`a late grant of ${way}`);
      this.#granted(handle, call);
    };
    this.#open.add(call);
    void result.then(resolved, (error) => this.#rejected(error, call)).finally(() => this.#open.delete(call));
  }

  #granted(handle: Held, call: Call): void {
    this.#held.set(handle, call);
    for (const name of call.names) {
      const holders = [...this.#held].filter(([{ isHeld }, other]) => isHeld && other.names.includes(name));
      const permits = holders.reduce((sum, [, other]) => sum + other.permits, 0);
      if (permits > (call.highest.get(name) ?? 0)) this.#violations.push(`${permits} permits of ${name} are held`);
    }
  }

  #rejected(error: unknown, { permits, abort }: Call): void {
    const code = error instanceof LockError ? error.code : 'other';
    const expected = ['TIMEOUT', 'SESSION_EXPIRED', ...(abort.signal.aborted ? ['CANCELLED'] : [])];
    const isRight = error instanceof SemaphoreLimitError ? permits > error.actual : expected.includes(code);
    if (!isRight) this.#violations.push(String(error));
    this.#count(code);
  }

  #release(handle: Held): void {
    this.#held.delete(handle);
    // A fault may have cost the permits, or may delay the confirmation.
    handle.release().catch(() => undefined);
  }
}

it('under faults, calls with followLimit keep to changing limits, end, and leave nothing behind', async () => {
  const stream = new RandomStream(testSeed, 'followLimit');
  const counts = new Map<string, number>();

  for (let run = 0; run < 12 * Number(process.env['HOLDFAST_TEST_RUNS'] ?? 0.5); run += 1) {
    const cluster = await start({ seed: stream.int(0, 1e9), networkDelay: stream.pick([1, 5, 15]) });
    await new Run(cluster, stream, (what) => counts.set(what, (counts.get(what) ?? 0) + 1)).play();
  }

  if (process.env['HOLDFAST_TEST_COUNTS'] !== undefined) console.log(counts);
  const grants = ['acquire', 'tryAcquire', 'acquireAll'].map((way) => `grants of ${way}`);
  const others = ['busy', 'TIMEOUT', 'CANCELLED', 'SEMAPHORE_LIMIT', 'changes of a limit during a call'];
  const required = [
    ...grants,
    ...others,
    ...faults.flatMap((fault) => [`calls while ${fault}`, `changes of a limit while ${fault}`]),
  ];
  expect(required.filter((what) => !counts.has(what))).toEqual([]);
});
