import { setImmediate as turn } from 'node:timers/promises';
import { openClient } from '../adapters/open.ts';
import { nowMs } from '../clock.ts';
import { answerCommands, endWithParent, type Handlers } from '../processes/answer-commands.ts';
import { alternatingLoop } from './alternating-loop.ts';
import { closedLoop } from './closed-loop.ts';
import type { Held } from './lock-client.ts';
import type { Answers, Commands, LoadProcessSettings } from './messages.ts';
import { pacedLoop } from './paced-loop.ts';
import { pairsLoop } from './pairs-loop.ts';
import { Profiler } from './profiler.ts';
import { Watch } from './watch.ts';

// One process that load comes from: it opens one lock service, and executes the commands of the benchmark.

const settings: LoadProcessSettings = JSON.parse(process.argv[2] ?? '{}');

endWithParent();

const profiler = new Profiler();
const client = await openClient(settings.adapter);
const taken = new Map<string, Held>();
let watch: Watch | undefined;

const handlers: Handlers<Commands, Answers> = {
  load: (command) => closedLoop(client, command),
  pairs: (command) => pairsLoop(client, command),
  warm,
  pace: (command) => pacedLoop(client, command),
  alternate: (command) => alternatingLoop(client, command),
  take: async ({ name }) => {
    taken.set(name, await client.acquire(name));
    return { grantedAtMs: nowMs() };
  },
  drop: async ({ name }) => {
    await taken.get(name)?.release();
    taken.delete(name);
    return {};
  },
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

async function measureMemory(): Promise<Answers['memory']> {
  // The first collection lets finalizers run, the second collects what they released.
  for (let pass = 0; pass < 2; pass += 1) {
    globalThis.gc?.();
    await turn();
  }
  const { heapUsed, external, rss } = process.memoryUsage();
  return { heapBytes: heapUsed, usedBytes: heapUsed + external, residentBytes: rss };
}
