import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { servedLevel } from '../../src/commands/index.ts';
import type { HoldfastProvider } from '../../src/index.ts';
import type { SimulatedCluster } from '../../src/testing/index.ts';
import { RandomStream } from '../../src/testing/random-stream.ts';
import type { TestCluster } from '../../src/testing/test-cluster.ts';
import { calls, type Situation } from './situation.ts';
import type { CallRecord, RunResult } from './verdict.ts';

export interface Build extends Pick<typeof TestCluster, 'start'> {}

const stepMs = 10;
const faultAtMs = 3_000;
const lastArrivalMs = 12_000;
/** By then every call has passed its own time limit and that of its release. */
const endMs = 30_000;

const ignore = (): void => undefined;
const logger = { debug: ignore, info: ignore, warn: ignore, error: ignore };

/** Loads `holdfast/testing` of a build since 0.5.0. Only the class of its clusters can set the speed of disks. */
export async function buildIn(root: string): Promise<Build> {
  const { createTestCluster } = await import(pathToFileURL(join(root, 'dist/src/testing/public.js')).href);
  const cluster = await createTestCluster({ nodes: 1, logger });
  await cluster.close();
  return { start: (settings) => cluster.constructor.start(settings) };
}

/** `seed` decides the elections, the time of each write and the arrivals. Requests cost no processor time. */
export async function run(build: Build, situation: Situation, seed: number): Promise<RunResult> {
  const { clients, networkDelayMs, writeMs, fault, faultMs } = situation;
  const nodeIds = ['a', 'b', 'c'];
  let diskMsOf = (_nodeId: string): number => 0;
  const prepare = (simulated: SimulatedCluster): void => {
    simulated.writeMs = (nodeId) => diskMsOf(nodeId);
  };
  // Releases up to 0.9.0 must be told the level.
  const settings = {
    level: servedLevel,
    nodeIds,
    seed,
    sessionTtl: 10_000,
    networkDelay: networkDelayMs,
    logger,
    prepare,
  };
  const cluster = await build.start({ ...settings, time: 'virtual' });
  const providers: readonly HoldfastProvider[] =
    clients === 0 ? nodeIds.map((id) => cluster.node(id)) : Array.from({ length: clients }, () => cluster.client());
  const kept = await cluster.settle(Promise.all(providers.map((provider, at) => provider.acquireLock(`kept/${at}`))));

  const callers = new Callers(situation, providers, seed);
  const disks = new RandomStream(seed, 'disks');
  let hanging: readonly string[] = [];
  diskMsOf = (id) => Math.max(disks.int(...writeMs), hanging.includes(id) ? faultAtMs + faultMs - callers.now : 0);
  callers.after(faultAtMs, () => {
    const victim = nodeIds.find((id) => (id === cluster.leader) === fault.startsWith('leader')) ?? 'a';
    if (fault.includes('disk')) hanging = fault === 'all disks hang' ? nodeIds : [victim];
    if (fault === 'leader cut off') cluster.isolate(victim);
    if (fault.endsWith('paused')) cluster.pause(victim);
    callers.after(faultMs, () => (fault.endsWith('paused') ? cluster.resume(victim) : cluster.heal()));
  });
  // A loss that the fault causes shows within a session TTL.
  while (callers.now < faultAtMs + faultMs + settings.sessionTtl || (callers.open > 0 && callers.now < endMs)) {
    callers.step();
    await cluster.advance(stepMs);
  }
  const result = { calls: structuredClone(callers.records), lostLocks: kept.filter(({ isHeld }) => !isHeld).length };
  await cluster.close();
  return result;
}

/** Callers arrive at random, whether or not earlier ones have ended. */
class Callers {
  readonly records: CallRecord[] = [];
  now = 0;
  open = 0;
  readonly #situation: Situation;
  readonly #providers: readonly HoldfastProvider[];
  readonly #stream: RandomStream;
  /** By step. */
  readonly #due: (() => void)[][] = [];
  #nextArrivalMs = 0;

  constructor(situation: Situation, providers: readonly HoldfastProvider[], seed: number) {
    this.#situation = situation;
    this.#providers = providers;
    this.#stream = new RandomStream(seed, 'arrivals');
  }

  after(ms: number, call: () => void): void {
    const step = (this.now + ms) / stepMs;
    this.#due[step] ??= [];
    this.#due[step].push(call);
  }

  step(): void {
    this.now += stepMs;
    for (const call of this.#due[this.now / stepMs]?.splice(0) ?? []) call();
    while (this.#nextArrivalMs <= Math.min(this.now, lastArrivalMs)) {
      this.#nextArrivalMs += this.#stream.exponential(1_000 / this.#situation.callsPerSecond);
      void this.#call();
    }
  }

  async #call(): Promise<void> {
    const { kinds, limit, limitMs, fault, faultMs } = this.#situation;
    const [beganAt, kind, provider] = [this.now, this.#stream.pick(kinds), this.#stream.pick(this.#providers)];
    const isDuringFault = fault !== 'none' && beganAt >= faultAtMs && beganAt < faultAtMs + faultMs;
    const record: CallRecord = { kind, isDuringFault, outcome: 'never ended', tookMs: 0 };
    const id = this.records.push(record);
    const work = (): Promise<void> => new Promise((resolve) => this.after(stepMs, resolve));
    this.open += 1;
    try {
      await calls[kind]({ provider, id, work, limit: limit === 'timeout' ? { timeout: limitMs } : this.#signal() });
      record.outcome = 'success';
    } catch (error) {
      if (!(error instanceof Error && 'code' in error && 'outcome' in error)) throw error;
      record.outcome = `${error.code} ${error.outcome}`;
    }
    record.tookMs = this.now - beganAt;
    this.open -= 1;
  }

  #signal(): { readonly signal: AbortSignal } {
    const controller = new AbortController();
    this.after(this.#situation.limitMs, () => controller.abort('too late'));
    return { signal: controller.signal };
  }
}
