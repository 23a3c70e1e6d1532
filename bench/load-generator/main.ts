import { setImmediate as turn } from 'node:timers/promises';
import { openClient } from '../adapters/open.ts';
import { nowMs } from '../clock.ts';
import { answerCommands, endWithParent, type Handlers } from '../processes/answer-commands.ts';
import { alternatingLoop } from './alternating-loop.ts';
import { blockHalf } from './blocks.ts';
import { closedLoop } from './closed-loop.ts';
import { KeptLocks } from './kept-locks.ts';
import type { Held } from './lock-client.ts';
import { LoopDelay } from './loop-delay.ts';
import type { Answers, Commands, LoadProcessSettings } from './messages.ts';
import { Neighbour } from './neighbour.ts';
import { drain, openLoop, saturate } from './open-loop.ts';
import { pacedLoop } from './paced-loop.ts';
import { pairsLoop } from './pairs-loop.ts';
import { Profiler } from './profiler.ts';
import { timeReads } from './reads.ts';
import { TurnWatch } from './turn-watch.ts';
import { Watch } from './watch.ts';

// One process that load comes from: it opens one lock service, and executes the commands of the benchmark.

const settings: LoadProcessSettings = JSON.parse(process.argv[2] ?? '{}');

/** How many locks are asked for at once while many are gathered. */
const gatherWidth = 500;

endWithParent();

const profiler = new Profiler();
if (settings.isProfiled) await profiler.start();
const client = await openClient(settings.adapter);
const taken = new Map<string, Held>();
const kept: Held[] = [];
const keptLocks = new KeptLocks(client);
let watch: Watch | undefined;
let neighbour: Neighbour | undefined;
let turnWatch: TurnWatch | undefined;
let loopDelay: LoopDelay | undefined;

/** To ask a million handles would block the event loop for so long that it could lose them. */
const sampleOf = (all: readonly Held[]): readonly Held[] => all.filter((_, at) => at < 10_000 || at % 101 === 0);

const countLost = (): Answers['lost'] => ({
  lost: [...sampleOf(kept), ...taken.values()].filter(({ isHeld }) => isHeld === false).length,
});

const handlers: Handlers<Commands, Answers> = {
  load: (command) => closedLoop(client, command),
  pairs: (command) => pairsLoop(client, command),
  warm,
  pace: (command) => pacedLoop(client, command),
  batch: async ({ pairs, name }) => {
    const fromMs = nowMs();
    await warm({ pairs, workers: pairs, name });
    return { fromMs, untilMs: nowMs() };
  },
  startNeighbour: async ({ name }) => {
    neighbour = new Neighbour(client, name);
    return {};
  },
  stopNeighbour: async (window) => {
    if (neighbour === undefined) throw new Error('no neighbour was started');
    return await neighbour.stop(window);
  },
  read: (command) => timeReads(client, command),
  alternate: (command) => alternatingLoop(client, command),
  arrive: (command) => openLoop(client, command),
  saturate: (command) => saturate(client, command),
  drain: (command) => drain(client, command),
  keep: async (command) => {
    await keptLocks.add(command);
    return {};
  },
  audit: () => keptLocks.audit(),
  hold: gather,
  take: async ({ name }) => {
    taken.set(name, await client.acquire(name));
    return { grantedAtMs: nowMs() };
  },
  drop: async ({ name }) => {
    await taken.get(name)?.release();
    taken.delete(name);
    return {};
  },
  lost: async () => countLost(),
  blockHalf,
  watchLoop: async () => {
    loopDelay = new LoopDelay(1);
    return {};
  },
  unwatchLoop: async () => loopDelay?.stop() ?? { p99Ms: 0, maxMs: 0 },
  watch: async (command) => {
    watch = new Watch(client, command);
    return {};
  },
  since: async ({ atMs }) => ({ grantedAtMs: watch?.since(atMs) }),
  unwatch: async () => (await watch?.stop()) ?? { grants: 0, failures: 0 },
  status: () => client.status(),
  longestTurn: async () => {
    turnWatch ??= new TurnWatch();
    return { cpuMs: await turnWatch.takeLongestMs() };
  },
  backUp: async () => {
    if (client.backup === undefined) throw new Error('this service makes no backup');
    let lines = 0;
    for await (const _ of client.backup()) lines += 1;
    return { lines };
  },
  memory: measureMemory,
  profile: async () => {
    await profiler.start();
    return {};
  },
  profiled: async ({ path }) => ({ hotSpots: await profiler.stop(path) }),
  stop: async () => {
    await client.close();
    return {};
  },
};

answerCommands(handlers, 'stop');

async function warm({ pairs, workers, name, timeoutMs }: Commands['warm']): Promise<Answers['warm']> {
  let left = pairs;
  const work = async (worker: number): Promise<void> => {
    while (left > 0) {
      left -= 1;
      const own = `${name}/${worker}`;
      await (await (timeoutMs === undefined ? client.acquire(own) : client.acquireWithin(own, timeoutMs)))?.release();
    }
  };
  await Promise.all(Array.from({ length: workers }, (_, worker) => work(worker)));
  return {};
}

async function gather({ name, count }: Commands['hold']): Promise<Answers['hold']> {
  const startedAt = nowMs();
  for (let from = 0; from < count; from += gatherWidth) {
    const width = Math.min(gatherWidth, count - from);
    const names = Array.from({ length: width }, (_, at) => `${name}/${String(from + at).padStart(7, '0')}`);
    kept.push(...(await Promise.all(names.map((each) => client.acquire(each)))));
  }
  return { seconds: (nowMs() - startedAt) / 1_000 };
}

async function measureMemory(): Promise<Answers['memory']> {
  // The first collection lets finalizers run, the second collects what they released.
  for (let pass = 0; pass < 2; pass += 1) {
    globalThis.gc?.();
    await turn();
  }
  const { heapUsed, external, rss } = process.memoryUsage();
  return { heapBytes: heapUsed, usedBytes: heapUsed + external, residentBytes: rss };
}
