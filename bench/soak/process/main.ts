import { setTimeout as pause } from 'node:timers/promises';
import type { HoldfastClient, HoldfastProvider } from 'holdfast';
import { libraryAt } from '../../adapters/holdfast.ts';
import { answerCommands, endWithParent } from '../../processes/answer-commands.ts';
import { Tally } from '../tally.ts';
import {
  type Activity,
  activities,
  currentName,
  currentPartitions,
  newName,
  pair,
  untilAborted,
} from './activities.ts';
import { measureMemory, writeSnapshots } from './heaps.ts';
import type { Answers, Commands, ProcessSettings } from './messages.ts';

// One process of the soak. It works at its own pace from its start, and answers questions about its memory.

const { root, role, speed }: ProcessSettings = JSON.parse(process.argv[2] ?? '{}');

const victimHolds = 400;

endWithParent();

const { Holdfast } = await libraryAt(root);
const tally = new Tally();

const connect = (endpoints: readonly string[], sessionTtl?: number): Promise<HoldfastClient> =>
  Holdfast.connect({ endpoints, label: newName('client'), sessionTtl });

function repeatAll(provider: HoldfastProvider, all: Readonly<Record<string, Activity>>): void {
  const repeat = async (what: string, { pauseMs, run }: Activity): Promise<never> => {
    for (;;) {
      await pause((Math.random() * 2 * pauseMs) / speed);
      await tally.attempt(what, () => run(provider, tally));
    }
  };
  for (const [what, activity] of Object.entries(all)) void repeat(what, activity);
}

/** Closes with one lock held and one request waiting. A stay of some seconds lets the client open its second connection. */
async function visit(endpoints: readonly string[], stayMs: number): Promise<void> {
  await using client = await connect(endpoints);
  await pair(client);
  const lock = client.createLock(newName('visit'));
  await lock.acquire({ timeout: 20_000 });
  lock.acquire().catch(() => undefined);
  await pause(stayMs);
}

/** Resolves when the client has its locks. Nothing that it begins ever ends. */
async function holdAndWait(client: HoldfastClient): Promise<void> {
  const names = Array.from({ length: victimHolds }, () => newName('lost'));
  const endless = [
    ...names.slice(0, 10).map((name) => client.acquireLock(name).then(() => client.acquireLock(name))),
    client.acquireLock(currentName('hot', 10_000)),
    client.singleFlight(currentName('flight', 2_000), () => new Promise(() => undefined)),
    currentPartitions(client).run({ own: (_, stop) => untilAborted(stop) }),
    client.events({ prefix: newName('unused') }).next(),
  ];
  void Promise.allSettled(endless);
  await Promise.all(names.slice(10).map((name) => client.acquireLock(name)));
}

if (role.kind === 'node') {
  const { nodeId, members, dataDir, thread } = role;
  repeatAll(await Holdfast.open({ nodeId, members, listen: members[nodeId], dataDir, thread }), activities);
} else if (role.kind === 'clients') {
  repeatAll(await connect(role.endpoints), {
    ...activities,
    'short visits of clients': { pauseMs: 2_000, run: () => visit(role.endpoints, 50) },
    'long visits of clients': { pauseMs: 2_000, run: () => visit(role.endpoints, 8_000) },
    'leader transfers': { pauseMs: 30_000, run: (client) => client.transferLeader() },
  });
} else {
  await holdAndWait(await connect(role.endpoints, 3_000));
}

answerCommands<Commands, Answers>({
  memory: measureMemory,
  counts: async () => tally.take(),
  snapshot: ({ prefix }) => writeSnapshots(prefix).then(() => ({})),
});
