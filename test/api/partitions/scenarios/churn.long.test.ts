import { expect, it } from 'vitest';
import { RandomStream } from '../../../../src/testing/index.ts';
import type { TestCluster } from '../../../../src/testing/public.ts';
import { testSeed } from '../../../seed.ts';
import { start } from '../../../testing/start.ts';
import { Crew } from '../crew.ts';

/** See test/README.md. */
const isFull = process.env['HOLDFAST_TEST_SIZE'] === 'full';
const [count, size, changes] = isFull ? [1_024, 50, 30] : [100, 8, 12];
const ttlMs = 2_000;

/** Workers on clients of their own. */
class Group {
  readonly cluster: TestCluster;
  readonly crew = new Crew('p', count);
  /** Those that can work. */
  readonly live: string[] = [];
  #started = 0;

  static async start(seed: number): Promise<Group> {
    const group = new Group(await start({ seed, sessionTtl: ttlMs, networkDelay: 1 }));
    for (let worker = 0; worker < size; worker += 1) group.join();
    await group.balance();
    return group;
  }

  private constructor(cluster: TestCluster) {
    this.cluster = cluster;
  }

  join(): void {
    this.#started += 1;
    const name = `w${this.#started}`;
    this.live.push(name);
    void this.crew.join(name, this.cluster.client(name));
  }

  remove(name: string): void {
    this.live.splice(this.live.indexOf(name), 1);
  }

  async balance(): Promise<void> {
    for (let ms = 0; ms < 20_000 && !this.crew.isBalanced(...this.live); ms += 50) await this.cluster.advance(50);
    await this.cluster.advance(50);
    expect(this.crew.isBalanced(...this.live)).toBe(true);
  }

  /** Returns the moves after a change, and the fewest that could have restored the balance. */
  async measure(change: () => unknown): Promise<readonly [number, number]> {
    const { crew, live } = this;
    const [before, moves] = [[...crew.latest.values()].map(({ worker }) => worker), crew.moves.length];
    change();
    await this.balance();
    const had = live.map((name) => before.filter((worker) => worker === name).length).sort((a, b) => b - a);
    const shareAt = (at: number): number => Math.floor(count / live.length) + (at < count % live.length ? 1 : 0);
    const kept = had.reduce((sum, share, at) => sum + Math.min(share, shareAt(at)), 0);
    return [crew.moves.length - moves, count - kept];
  }
}

it(`${size} workers balance ${count} partitions after joins, leaves, crashes, pauses and cuts, with few moves`, async () => {
  const group = await Group.start(1);
  const { cluster, crew, live } = group;
  const stream = new RandomStream(testSeed, 'churn');
  const kinds = ['join', 'leave', 'join', 'crash', 'pause', 'cut'] as const;
  const measured: (readonly [number, number])[] = [];

  for (let change = 0; change < changes; change += 1) {
    const kind = kinds[change % kinds.length];
    const victim = stream.pick(live);
    const begin = (): unknown => {
      if (kind === 'join') return group.join();
      group.remove(victim);
      if (kind === 'leave') return crew.leave(victim);
      // For the cluster, a crash is a pause without an end.
      return kind === 'cut' ? cluster.isolate(victim) : cluster.pause(victim);
    };
    measured.push(await group.measure(begin));
    if (kind !== 'pause' && kind !== 'cut') continue;
    live.push(victim);
    measured.push(await group.measure(() => (kind === 'cut' ? cluster.heal() : cluster.resume(victim))));
  }
  await cluster.advance(ttlMs);
  const index = cluster.node('a').status().appliedIndex;
  await cluster.advance(isFull ? 60_000 : 10_000);
  const written = cluster.node('a').status().appliedIndex - index;

  const worst = Math.max(...measured.map(([moves, least]) => moves / least));
  const sum = (at: 0 | 1): number => measured.reduce((total, pair) => total + pair[at], 0);
  if (isFull) console.log({ changes: measured.length, moves: sum(0), least: sum(1), worst, written });
  expect(crew.violations).toEqual([]);
  expect(worst).toBeLessThanOrEqual(1.2);
  expect(written).toBe(0);
}, 600_000);

it('no partition moves between two running workers in a rolling restart, however leaves and joins overlap', async () => {
  const group = await Group.start(2);
  const { cluster, crew, live } = group;

  // From a join well before the leave to one well after it, in steps of a message delay.
  for (let gapMs = -24; gapMs <= 24; gapMs += isFull ? 2 : 3) {
    const [old = ''] = live;
    const running = live.slice(1);
    crew.moves.length = 0;
    const leave = (): unknown => crew.leave(old);
    const [first, second] = gapMs < 0 ? [() => group.join(), leave] : [leave, () => group.join()];
    group.remove(old);
    first();
    await cluster.advance(Math.abs(gapMs));
    second();
    await group.balance();

    expect([gapMs, crew.moves.filter((pair) => pair.every((worker) => running.includes(worker)))]).toEqual([gapMs, []]);
  }
  expect(crew.violations).toEqual([]);
}, 600_000);
