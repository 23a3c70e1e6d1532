import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { partitionsMax } from '../../../../src/commands/index.ts';
import { createTestCluster, type TestCluster } from '../../../../src/testing/public.ts';
import { runs } from '../../../linearizability/runs.ts';
import { Crew, failing, logger, type Stint, stopped } from '../crew.ts';

/** See test/README.md. */
const isFull = process.env['HOLDFAST_TEST_SIZE'] === 'full';
const settings = { numRuns: isFull ? 150 : runs(16), endOnFailure: true };
const ttlMs = 3_000;

const clusterFor = (seed: number): Promise<TestCluster> =>
  createTestCluster({ nodes: 1, seed, sessionTtl: ttlMs, networkDelay: 1 + (seed % 3), logger });

/** How often the cases of a property were reached. */
class Counts {
  readonly #counts = new Map<string, number>();

  add(name: string, count = 1): void {
    this.#counts.set(name, (this.#counts.get(name) ?? 0) + count);
  }

  expectAll(...names: readonly string[]): void {
    if (isFull) console.log(Object.fromEntries(this.#counts));
    expect(names.filter((name) => (this.#counts.get(name) ?? 0) === 0)).toEqual([]);
  }
}

it('a worker that crashes and restarts at any times never has more than one share', async () => {
  const counts = new Counts();
  const lifeMs = fc.oneof(fc.nat(60), fc.nat(1_000), fc.nat(3 * ttlMs));
  const anyLives = fc.array(fc.tuple(lifeMs, fc.nat(700)), { minLength: 3, maxLength: 10 });
  const [anyCount, anySize] = [fc.integer({ min: 1, max: 40 }), fc.integer({ min: 1, max: 5 })];
  const property = fc.property(fc.nat(), anyCount, anySize, anyLives, async (seed, count, size, lives) => {
    await using cluster = await clusterFor(seed);
    const crew = new Crew('p', count);
    const healthy = Array.from({ length: size }, (_, at) => `h${at}`);
    for (const name of healthy) void crew.join(name, cluster.client(name));
    await cluster.advance(300);
    let shortMs = 0;
    const watch = async (ms: number): Promise<void> => {
      for (let left = ms; left > 0; left -= 50) {
        await cluster.advance(Math.min(left, 50));
        const isShort = crew.servedBy(...healthy) < count - Math.ceil(count / (size + 1));
        shortMs = isShort ? shortMs + Math.min(left, 50) : 0;
        // A partition that moves is without an owner for some messages.
        expect(shortMs).toBeLessThanOrEqual(50);
      }
    };
    for (const [run, [life, pause]] of lives.entries()) {
      void crew.join(`bad-${run}`, cluster.client(`bad-${run}`));
      await watch(life);
      cluster.pause(`bad-${run}`);
      counts.add(crew.servedBy(`bad-${run}`) > 0 ? 'dies with a share' : 'dies without one');
      await watch(pause);
    }
    await watch(ttlMs + 500);
    expect([crew.isBalanced(...healthy), crew.violations]).toEqual([true, []]);
  });
  await fc.assert(property, settings);
  counts.expectAll('dies with a share', 'dies without one');
}, 600_000);

const kinds = ['join', 'join of a failing worker', 'leave', 'crash', 'pause', 'crash loop', 'poison'] as const;

/** Workers to which anything can happen. */
class Troubled {
  readonly crew: Crew;
  /** The workers that run. */
  readonly live: string[] = [];
  /** Those of them whose `own` fails. */
  readonly broken = new Set<string>();
  /** The partitions that fail at all workers. */
  readonly poisoned = new Set<number>();
  readonly #cluster: TestCluster;
  readonly #count: number;
  #started = 0;

  constructor(cluster: TestCluster, count: number) {
    this.#cluster = cluster;
    this.#count = count;
    this.crew = new Crew('p', count);
  }

  join(): string {
    this.#started += 1;
    const name = `worker-${this.#started}`;
    const client = this.#cluster.client(name);
    const work = ({ partition, stop }: Stint) =>
      this.broken.has(name) || this.poisoned.has(partition.index) ? failing() : stopped(stop);
    void this.crew.join(name, client, work);
    this.live.push(name);
    return name;
  }

  end(name: string, how: 'leave' | 'crash'): void {
    this.live.splice(this.live.indexOf(name), 1);
    if (how === 'crash') this.#cluster.pause(name);
    else this.crew.leave(name).catch(() => undefined);
  }

  async suffer(kind: (typeof kinds)[number], pick: number): Promise<void> {
    const cluster = this.#cluster;
    const victim = this.live[pick % this.live.length];
    if (kind === 'join' || victim === undefined) this.join();
    else if (kind === 'join of a failing worker') this.broken.add(this.join());
    else if (kind === 'poison') this.poisoned.add(pick % this.#count);
    else if (kind === 'leave' || kind === 'crash') this.end(victim, kind);
    else if (kind === 'pause') {
      cluster.pause(victim);
      await cluster.advance(pick % (2 * ttlMs));
      cluster.resume(victim);
    } else {
      for (let run = 0; run < 4; run += 1) {
        const name = this.join();
        await cluster.advance(pick % 800);
        this.end(name, 'crash');
      }
    }
  }
}

it('after any faults, healthy workers serve all that can be served, and end balanced and silent', async () => {
  const counts = new Counts();
  const step = fc.tuple(fc.constantFrom(...kinds), fc.nat(), fc.oneof(fc.nat(40), fc.nat(3_000)));
  const steps = fc.array(step, { minLength: 6, maxLength: 14 });
  const property = fc.property(fc.nat(), fc.integer({ min: 1, max: 24 }), steps, async (seed, count, faults) => {
    await using cluster = await clusterFor(seed);
    const group = new Troubled(cluster, count);
    const { crew, live, broken, poisoned } = group;
    for (const [kind, pick, ms] of faults) {
      await group.suffer(kind, pick);
      await cluster.advance(ms);
      counts.add(kind);
    }
    group.join();
    await cluster.advance(2 * ttlMs);

    const healthy = live.filter((name) => !broken.has(name));
    await cluster.until(() => crew.servedBy(...live) >= count - poisoned.size, 30_000);
    const shareMax = Math.ceil(count / live.length);
    counts.add('stand-in', crew.sharesOf(...healthy).filter((share) => share > shareMax).length);
    broken.clear();
    poisoned.clear();
    await cluster.until(() => crew.isBalanced(...live), 120_000);
    await cluster.until(silence(cluster), 120_000);
    expect([crew.isBalanced(...live), crew.violations]).toEqual([true, []]);
  });
  await fc.assert(property, settings);
  counts.expectAll(...kinds, 'stand-in');
}, 600_000);

/** A condition that holds when nothing was written to the log for ten seconds. */
function silence(cluster: TestCluster): () => boolean {
  let last = { index: -1, at: 0 };
  return () => {
    const index = cluster.node('a').status().appliedIndex;
    if (index !== last.index) last = { index, at: cluster.now };
    return cluster.now - last.at >= 10_000;
  };
}

it('workers whose claims fill the metadata admit a newcomer at once, keep a crash loop out, and stand in', async () => {
  await using cluster = await clusterFor(0);
  const crew = new Crew('p', partitionsMax);
  const join = async (name: string, ms: number): Promise<void> => {
    void crew.join(name, cluster.client(name));
    await cluster.advance(ms);
  };
  await join('h1', 200);
  const { holders } = await cluster.settle(cluster.node('a').inspect('p'));
  expect(holders[0]?.metadata).toBe('~'.repeat(1_024));
  for (const name of ['h2', 'h3']) await join(name, 200);
  expect(crew.isBalanced('h1', 'h2', 'h3')).toBe(true);

  const served: number[] = [];
  for (let run = 0; run < 6; run += 1) {
    await join(`bad-${run}`, 1_000);
    cluster.pause(`bad-${run}`);
    served.push(crew.servedBy('h1', 'h2', 'h3'));
  }
  expect([Math.min(...served), served.at(-1)]).toEqual([3_072, 4_096]);

  const [frozen = 0] = crew.sharesOf('h3');
  cluster.pause('h3');
  void crew.leave('h1');
  await cluster.advance(1_500);
  expect([crew.servedBy('h2'), crew.violations]).toEqual([partitionsMax - frozen, []]);
}, 600_000);
