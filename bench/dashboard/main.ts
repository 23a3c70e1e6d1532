// What an open dashboard costs its node, in this build and in another one. Usage: node bench/dashboard/main.ts FOLDER [SECONDS]
//
// Each kind of waits gets one node of each build. All of them run side by side. An idle node with clients uses more than the
// page adds, and varies by more. So the time during the page's questions is counted separately.
import { readdirSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { HoldfastClient } from 'holdfast';
import { ProcessCluster } from '../../test/support/process-cluster.ts';
import { until } from '../../test/support/waiting.ts';

const [locks, waiters, processes] = [5_000, 500, 10];

interface Waits {
  readonly hasOwners: boolean;
  /** The lock for which the holder of this one waits. Both are numbers. */
  readonly targetOf: (held: number) => number;
  /** How many locks it asks for at once, from that one on. Default 1. */
  readonly partsOf?: (held: number) => number;
}

const kinds: Readonly<Record<string, Waits>> = {
  'no owners': { hasOwners: false, targetOf: (held) => held + 1_001 },
  owners: { hasOwners: true, targetOf: (held) => held + 1_001 },
  'ten queues': { hasOwners: true, targetOf: (held) => 1_001 + (held % 10) },
  'chains of five': { hasOwners: true, targetOf: (held) => held + (held % 5 === 4 ? 1_001 : 1) },
  // The first ten wait longest, each for a lock whose holder is at the end of the five queues.
  'ten behind 490 requests for five locks': {
    hasOwners: true,
    targetOf: (held) => (held < 10 ? waiters - 1 - held : 1_001),
    partsOf: (held) => (held < 10 ? 1 : 5),
  },
};

interface Subject {
  readonly pid: number;
  readonly ask: (question: string) => Promise<void>;
}

async function start(release: string | undefined, waits: Waits, stack: AsyncDisposableStack): Promise<Subject> {
  const cluster = stack.use(await ProcessCluster.start(['a'], { release, flags: ['--ui', '127.0.0.1:0'] }));
  const clients = await Promise.all(Array.from({ length: processes }, () => cluster.connect()));
  await fill(clients, waits);
  const { out } = cluster.node('a');
  const { url, tokenFile, pid } = JSON.parse(await until('the page', () => out.find((line) => line.includes('"url"'))));
  const headers = { authorization: `Basic ${btoa(`:${readFileSync(tokenFile, 'utf8').trim()}`)}` };
  const ask = async (question: string): Promise<void> => {
    const response = await fetch(`${url}api/${question}`, { headers });
    const text = await response.text();
    if (!response.ok) throw new Error(`${question}: ${text}`);
  };
  return { pid, ask };
}

async function fill(clients: readonly HoldfastClient[], { hasOwners, targetOf, partsOf }: Waits): Promise<void> {
  const acquire = (task: number, first: number, count = 1, onQueued?: () => void): Promise<unknown> | undefined => {
    const client = clients[task % processes];
    const options = { owner: hasOwners ? `task-${task}` : undefined, onQueued };
    if (count === 1) return client?.acquireLock(`order/${first}`, options);
    const parts = Array.from({ length: count }, (_, at) => ({ lock: `order/${first + at}` }));
    return client?.acquireAll(parts, options);
  };
  await Promise.all(Array.from({ length: locks }, (_, at) => acquire(at, at)));
  const wait = (at: number): Promise<void> =>
    new Promise((queued, reject) => acquire(at, targetOf(at), partsOf?.(at), () => queued())?.catch(reject));
  // Ten at a time, so that the queues are in the order of the tasks.
  for (let first = 0; first < waiters; first += processes) {
    await Promise.all(Array.from({ length: processes }, (_, at) => wait(first + at)));
  }
}

/** The processor time of all threads so far, in milliseconds. */
const cpuMsOf = ({ pid }: Subject): number =>
  readdirSync(`/proc/${pid}/task`)
    .map((task) => Number.parseInt(readFileSync(`/proc/${pid}/task/${task}/schedstat`, 'utf8'), 10) / 1e6)
    .reduce((sum, ms) => sum + ms, 0);

async function cpuMsDuring(subject: Subject, work: () => Promise<unknown>): Promise<number> {
  const before = cpuMsOf(subject);
  await work();
  return cpuMsOf(subject) - before;
}

/** Asks what the first page asks, at its intervals. Returns the processor time during the questions, and altogether. */
async function keepOpen(subject: Subject, seconds: number): Promise<readonly number[]> {
  const begin = performance.now();
  let askedMs = 0;
  const allMs = await cpuMsDuring(subject, async () => {
    for (let second = 0; second < seconds; second += 1) {
      const questions = [...(second % 2 === 0 ? ['overview', 'locks'] : []), ...(second % 5 === 0 ? ['sessions'] : [])];
      for (const question of questions) askedMs += await cpuMsDuring(subject, () => subject.ask(question));
      await sleep(Math.max(0, begin + (second + 1) * 1_000 - performance.now()));
    }
  });
  return [askedMs, allMs];
}

/** The first period includes the reading of the stored events, and of the owners. */
async function measure(subject: Subject, at: number, seconds: number): Promise<readonly number[]> {
  // The garbage of the filling is collected meanwhile, and the subjects do not ask at the same moment.
  await sleep(10_000 + at * 250);
  return [...(await keepOpen(subject, seconds)), ...(await keepOpen(subject, seconds))];
}

const [other, seconds = '60'] = process.argv.slice(2);
if (other === undefined) throw new Error('usage: node bench/dashboard/main.ts FOLDER [SECONDS]');
await using stack = new AsyncDisposableStack();
const subjects: Subject[] = [];
for (const waits of Object.values(kinds)) {
  for (const release of [undefined, resolve(other)]) subjects.push(await start(release, waits, stack));
}
const results = await Promise.all(subjects.map((subject, at) => measure(subject, at, Number(seconds))));
console.log(`Processor time of the node in ms per ${seconds} s, as this build / the other one\n`);
console.log('| waits | first period: questions | all | second period: questions | all |\n|---|---|---|---|---|');
for (const [at, name] of Object.keys(kinds).entries()) {
  const [ours = [], theirs = []] = results.slice(2 * at);
  const cells = ours.map((ms, column) => {
    const base = theirs[column] ?? Number.NaN;
    return `${ms.toFixed(0)} / ${base.toFixed(0)} = ${(ms / base).toFixed(2)}`;
  });
  console.log(`| ${[name, ...cells].join(' | ')} |`);
}
