import { setImmediate as turn } from 'node:timers/promises';
import { openClient } from '../adapters/open.ts';
import { nowMs, sleepUntil } from '../clock.ts';
import type { Reply } from '../processes/command-process.ts';
import { alternatingLoop } from './alternating-loop.ts';
import { blockHalf, blockUntil } from './blocks.ts';
import { closedLoop } from './closed-loop.ts';
import type { Held } from './lock-client.ts';
import { LoopDelay } from './loop-delay.ts';
import type { Answers, CommandKind, Commands, LoadProcessSettings, Message } from './messages.ts';
import { openLoop } from './open-loop.ts';
import { Profiler } from './profiler.ts';
import { Watch } from './watch.ts';

// One process that load comes from: it opens one lock service, and executes the commands of the benchmark.

const settings: LoadProcessSettings = JSON.parse(process.argv[2] ?? '{}');

/** How many locks are asked for at once while many are gathered. */
const gatherWidth = 500;

const tell = (reply: Reply): void => {
  if (process.connected) process.send?.(reply);
};

// A bench that was killed must not leave its load generators behind.
const orphaned = (): never => process.exit(1);
process.once('disconnect', orphaned);

const profiler = new Profiler();
if (settings.isProfiled) await profiler.start();
const client = await openClient(settings.adapter);
const taken = new Map<string, Held>();
const kept: Held[] = [];
let watch: Watch | undefined;
let loopDelay: LoopDelay | undefined;

/** To ask a million handles would block the event loop for so long that it could lose them. */
const sampleOf = (all: readonly Held[]): readonly Held[] => all.filter((_, at) => at < 10_000 || at % 101 === 0);

const countLost = (): Answers['lost'] => ({
  lost: [...sampleOf(kept), ...taken.values()].filter(({ isHeld }) => isHeld === false).length,
});

type Handlers = { readonly [K in CommandKind]: (command: Commands[K]) => Promise<Answers[K]> };

const handlers: Handlers = {
  load: (command) => closedLoop(client, command),
  warm,
  alternate: (command) => alternatingLoop(client, command),
  open: (command) => openLoop(client, command),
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
  block: async ({ fromMs, untilMs }) => {
    await sleepUntil(fromMs);
    blockUntil(untilMs);
    return countLost();
  },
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

process.on('message', (message: Message) => {
  // A failed answer is reported; nothing else can reject.
  answer(message).catch((error: unknown) => {
    tell({ kind: 'failed', id: message.id, text: error instanceof Error ? (error.stack ?? '') : String(error) });
  });
});
tell({ kind: 'ready', atMs: nowMs() });

async function answer<K extends CommandKind>({ id, kind, command }: Message<K>): Promise<void> {
  const answered = await handlers[kind](command);
  tell({ kind: 'answer', id, answer: answered });
  if (kind !== 'stop') return;
  process.off('disconnect', orphaned);
  process.disconnect();
}

async function warm({ pairs, workers, name }: Commands['warm']): Promise<Answers['warm']> {
  let left = pairs;
  const work = async (worker: number): Promise<void> => {
    while (left > 0) {
      left -= 1;
      await (await client.acquire(`${name}/${worker}`)).release();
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
  return { usedBytes: heapUsed + external, residentBytes: rss };
}
