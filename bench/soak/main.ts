import { appendFileSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { cpus, tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { nowMs, sleepUntil } from '../clock.ts';
import { dieTogether } from '../processes/children.ts';
import { CommandProcess } from '../processes/command-process.ts';
import { cpuUsOf, openFilesOf, residentMiBOf } from '../processes/cost.ts';
import { bytesBelow } from '../processes/disk.ts';
import { freeLowPorts } from '../processes/free-ports.ts';
import type { Answers, Commands, ProcessSettings, Role } from './process/messages.ts';
import { countsTable, growthTable, type Sample, sampleText } from './report.ts';
import { Tally } from './tally.ts';

// Three nodes under a mixed load for hours: what grows?

const usage = `npm run bench:soak -- [--minutes 120] [--sample-seconds 60] [--speed 1] [--out FILE] [--snapshots DIR]

Runs three nodes with changing clients, names and leaders, and reports what grows. Needs Linux. See bench/README.md.
--speed divides the pauses of the load. --snapshots writes heap snapshots after half of the time and at the end.`;

const { values } = parseArgs({
  options: {
    minutes: { type: 'string', default: '120' },
    'sample-seconds': { type: 'string', default: '60' },
    speed: { type: 'string', default: '1' },
    out: { type: 'string' },
    snapshots: { type: 'string' },
    help: { type: 'boolean', default: false },
  },
});

type SoakProcess = CommandProcess<Commands, Answers>;

// From `.programs/bench/soak`.
const root = fileURLToPath(new URL('../../..', import.meta.url));
const mib = 2 ** 20;
const victimPauseMs = 20_000;

function positive(name: 'minutes' | 'sample-seconds' | 'speed'): number {
  const value = Number(values[name]);
  if (Number.isFinite(value) && value > 0) return value;
  throw new RangeError(`--${name} wants a number above 0, got ${values[name]}`);
}

function start(name: string, role: Role): SoakProcess {
  const settings: ProcessSettings = { root, role, speed: positive('speed') };
  return new CommandProcess(name, new URL('./process/main.js', import.meta.url), settings);
}

/** The nodes, of which `c` has a thread, and the process of the clients. */
async function startProcesses(members: Readonly<Record<string, string>>, folder: string): Promise<SoakProcess[]> {
  const nodes = Object.keys(members).map((nodeId) =>
    start(nodeId, { kind: 'node', nodeId, members, dataDir: join(folder, nodeId), thread: nodeId === 'c' }),
  );
  await Promise.all(nodes.map((node) => node.ready()));
  const clients = start('clients', { kind: 'clients', endpoints: Object.values(members) });
  await clients.ready();
  return [...nodes, clients];
}

async function keepKillingClients(endpoints: readonly string[], tally: Tally): Promise<never> {
  for (;;) {
    await tally.attempt('killed clients', async () => {
      const victim = start('victim', { kind: 'victim', endpoints });
      await victim.ready();
      await pause(Math.random() * 4_000);
      await victim.kill();
    });
    await pause(victimPauseMs / positive('speed'));
  }
}

/** Adds the counts of the process to `tally`, and moves all of that into the sample. */
async function sampleOf(child: SoakProcess, minute: number, folder: string, tally: Tally): Promise<Sample> {
  const { heapBytes, externalBytes, threads } = await child.ask('memory', {});
  const sizes = {
    heapMiB: heapBytes / mib,
    externalMiB: externalBytes / mib,
    residentMiB: residentMiBOf(child.pid),
    descriptors: openFilesOf(child.pid),
    diskMiB: child.name === 'clients' ? 0 : (await bytesBelow(join(folder, child.name))) / mib,
  };
  tally.addAll(await child.ask('counts', {}));
  return { minute, process: child.name, ...sizes, threads, cpuSeconds: cpuUsOf(child.pid) / 1e6, counts: tally.take() };
}

async function writeSnapshots(processes: readonly SoakProcess[], when: string): Promise<void> {
  if (values.snapshots === undefined) return;
  mkdirSync(values.snapshots, { recursive: true });
  for (const child of processes)
    await child.ask('snapshot', { prefix: resolve(values.snapshots, `${child.name}-${when}`) });
}

async function soak(): Promise<void> {
  if (process.platform !== 'linux') throw new Error('this benchmark reads /proc, so it needs Linux');
  const [minutes, intervalMs] = [positive('minutes'), positive('sample-seconds') * 1_000];
  const out = values.out ?? join(root, '.bench/results', `soak-${Date.now()}.jsonl`);
  mkdirSync(dirname(out), { recursive: true });
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-bench-'));
  dieTogether(() => rmSync(folder, { recursive: true, force: true }));
  const members = Object.fromEntries((await freeLowPorts(3)).map((port, at) => ['abc'[at], `127.0.0.1:${port}`]));
  const processes = await startProcesses(members, folder);
  console.log(`Node.js ${process.version}, ${cpus().length} processors, samples in ${out}`);

  const tally = new Tally();
  void keepKillingClients(Object.values(members), tally);
  const samples: Sample[] = [];
  const [startedAt, rounds] = [nowMs(), Math.ceil((minutes * 60_000) / intervalMs)];
  for (let round = 1; round <= rounds && processes.every(({ isAlive }) => isAlive); round += 1) {
    await sleepUntil(startedAt + round * intervalMs);
    for (const child of processes) {
      await tally.attempt('samples', async () => {
        const sample = await sampleOf(child, (round * intervalMs) / 60_000, folder, tally);
        samples.push(sample);
        appendFileSync(out, `${JSON.stringify(sample)}\n`);
        console.log(sampleText(sample));
      });
    }
    if (round === Math.floor(rounds / 2)) await writeSnapshots(processes, 'half');
  }

  const measuredMinutes = samples.at(-1)?.minute ?? 0;
  console.log(`\n${countsTable(samples, measuredMinutes)}\n\n${growthTable(samples, measuredMinutes)}`);
  const ended = processes.find(({ isAlive }) => !isAlive);
  if (ended !== undefined) throw new Error(`the process ${ended.name} ended during the soak`);
  await writeSnapshots(processes, 'end');
}

if (values.help) {
  console.log(usage);
} else {
  await soak();
  // The load never ends by itself.
  process.exit(0);
}
