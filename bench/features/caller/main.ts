import assert from 'node:assert/strict';
import { Holdfast } from 'holdfast';
import { answerCommands, endWithParent } from '../../processes/answer-commands.ts';
import { dieTogether } from '../../processes/children.ts';
import { median } from '../../statistics.ts';
import { many } from '../../table/many.ts';
import type { CallerAnswers, CallerCommands, CallerSettings, Way } from '../messages.ts';
import { commandRows } from './command.ts';
import { libraryRows } from './library.ts';
import { newName, type Rows } from './row.ts';
import { sidecarRows } from './sidecar.ts';

// One process with a node or a client, which times the rows that the benchmark asks for.

const settings: CallerSettings = JSON.parse(process.argv[2] ?? '{}');
const { endpoints, folder } = settings;

endWithParent();
dieTogether(() => undefined);

const node = settings.node === undefined ? undefined : await Holdfast.open(settings.node);
const provider = node ?? (await Holdfast.connect({ endpoints }));

// The frameworks are loaded only by a process that uses them.
const adapters = (): Promise<typeof import('./adapters.ts')> => import('./adapters.ts');

const openers: Readonly<Record<Way, () => Rows | Promise<Rows>>> = {
  library: () => libraryRows(provider),
  express: async () => (await adapters()).expressRows(provider, folder),
  fastify: async () => (await adapters()).fastifyRows(provider, folder),
  fetch: async () => (await adapters()).fetchRows(provider),
  nestjs: async () => (await adapters()).nestRows(provider),
  cron: async () => (await adapters()).cronRows(provider),
  sidecar: () => sidecarRows(settings),
  command: () => commandRows(provider, settings),
};

const opened = new Map<Way, Rows>();

answerCommands<CallerCommands, CallerAnswers>({
  open: async ({ way }) => {
    const rows = await openers[way]();
    opened.set(way, rows);
    return { rows: Object.keys(rows) };
  },
  time: async ({ way, row, size, repeats }) => {
    const run = opened.get(way)?.[row];
    assert.ok(run, `${way} has no row "${row}"`);
    const timesMs: number[] = [];
    while (timesMs.length < repeats) timesMs.push(await run(size));
    return { medianMs: median(timesMs) };
  },
  fill: async ({ locks }) => {
    await many(locks, 500, () => provider.createLease(`archive/${newName()}`, 'kept').tryAcquire({ ttl: 86_400_000 }));
    return {};
  },
  role: async () => ({ isFollower: (await node?.status())?.role === 'follower' }),
});
