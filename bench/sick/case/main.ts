import { loadavg } from 'node:os';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { setTimeout as pause } from 'node:timers/promises';
import { nowMs, until } from '../../clock.ts';
import { CpuGroup } from '../cpu-group.ts';
import { leaderFigures, userFigures } from '../figures.ts';
import { type CaseSettings, isHoldfast } from '../settings.ts';
import { Clients } from './clients.ts';
import { faults } from './faults.ts';
import { History } from './history.ts';
import { dials, nodeIds, raiseBridge } from './network.ts';
import { prepareNodes } from './nodes.ts';

// Runs one case and prints its row. This is the first process of new namespaces, so the kernel removes its children,
// mounts and network when it ends.

if (process.pid !== 1) throw new Error('a case needs namespaces of its own: use npm run bench -- sick');
process.stdin.once('end', () => process.exit(1)).resume();

const startMsMax = 90_000;

/** The clients open their spare connections meanwhile. */
const warmMs = 2_500;

const settings: CaseSettings = JSON.parse(process.argv[2] ?? '{}');
const { subject, fault, place } = settings;
const history = new History(settings.logFile);

await raiseBridge();
const nodes = await prepareNodes(settings);
for (const node of nodes) node.on('line', (line) => history.onNodeLine(node.id, line)).start();
await until('all nodes to join', () => nodes.every(({ joins }) => joins > 0), startMsMax);
const clients = new Clients(settings, history);
await until('all clients to hold their locks', () => clients.areHolding, startMsMax);
if (isHoldfast(subject)) await clients.addRival();
await pause(warmMs);

// Of the followers, the one with more clients.
const [sick] = nodes
  .filter(({ id }) => (id === history.leader) === (place !== 'follower'))
  .sort((a, b) => (clients.countAt(b.id) ?? 0) - (clients.countAt(a.id) ?? 0));
if (sick === undefined || history.leader === undefined) throw new Error('no node has logged its election');
const before = { clients: clients.countAt(sick.id), dials: dials() };
const effect = await faults[fault](sick, settings, nodes);
const fromMs = nowMs();
history.log('bench', `onset of ${fault} at ${place === 'all' ? 'all nodes' : sick.id}`);
const loopDelay = monitorEventLoopDelay({ resolution: 50 });
loopDelay.enable();
await pause(settings.seconds * 1_000);

const window = { fromMs, untilMs: nowMs() };
history.log('bench', 'end');
// The application beside a sick node shares its faults, but a full pool does not keep it from using locks.
const excused = place === 'all' || fault === 'full-pool' ? undefined : sick.id;
const row: Record<string, string> = {
  ...userFigures(
    history.userEvents.filter(({ user }) => user !== excused),
    window,
  ),
  dials: String(dials() - before.dials),
  'at node': `${before.clients} > ${clients.countAt(sick.id)}`,
  ...leaderFigures(history.nodeEvents, window),
  'lag [ms]': Math.max(0, loopDelay.max / 1e6 - 50).toFixed(0),
  load: loadavg()[0]?.toFixed(1) ?? '-',
};
if (before.clients === undefined) Object.assign(row, { moves: '-', 'at node': '-' });

const hits = await effect?.count();
// The followers of ZooKeeper connect to their leader, so it needs no outgoing connection.
const isImmune = subject === 'zookeeper' && fault === 'no-outgoing' && place === 'leader';
if (hits === 0 && !isImmune) throw new Error(`the fault had no effect: 0 ${effect?.unit}`);
const ended = nodes.filter((node) => node.hasEndedByItself).map(({ id }) => `${id} has exited`);
row['effect'] = [effect === undefined ? '-' : `${hits} ${effect.unit}`, ...ended].join(', ');
new CpuGroup(settings.group).lift();

if (!isHoldfast(subject)) {
  const unnoticed = await clients.unnoticedLosses(nodeIds.filter((id) => id !== excused));
  Object.assign(row, { lost: String(Number(row['lost']) + unnoticed), overlaps: '-', moves: '-', handovers: '-' });
}
process.stdout.write(JSON.stringify(row), () => process.exit(0));
