import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { RandomStream } from '../../src/testing/index.ts';
import { checkHistory, describeVerdict, parseHistory } from '../linearizability/index.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { within } from '../support/waiting.ts';
import { ContentionTracker } from './contention-tracker.ts';
import { FencedResource } from './fenced-resource.ts';
import { HistoryWriter } from './history-writer.ts';
import type { Host } from './host.ts';
import { closeHosts, type Hosts, homeOf, prepareHosts, repository } from './hosts.ts';
import { LockKindNames } from './lock-kind-names.ts';
import { LockNames } from './lock-names.ts';
import { compareJournals } from './node-journals.ts';
import { Problems } from './problems.ts';
import { Tally } from './tally.ts';
import { Worker } from './worker.ts';

/** One step of a worker. Times are in milliseconds. */
export type Step =
  | { readonly kind: 'wait'; readonly lock: number; readonly timeout: number | undefined; readonly holdMs: number }
  | { readonly kind: 'try'; readonly lock: number; readonly holdMs: number }
  | { readonly kind: 'inspect'; readonly lock: number };

/** A fault of one node for `ms`: it is killed, stopped or isolated. */
export interface ScenarioFault {
  readonly kind: 'kill' | 'freeze' | 'isolate';
  readonly node: number;
  /** The time since the end of the last fault. */
  readonly after: number;
  readonly ms: number;
}

/** A generated test for a cluster of real processes. It has only plain values, so that a failure can be printed. */
export interface Scenario {
  /** The steps of each worker. Each of three nodes has three workers, and each of two clients has two. */
  readonly steps: readonly (readonly Step[])[];
  readonly faults: readonly ScenarioFault[];
}

/** The result of a scenario. */
export interface ScenarioResult {
  /** Describes all problems. It is empty if the scenario passed. */
  readonly report: string;
  readonly acquires: number;
  readonly faults: number;
}

/** The number of workers in a scenario. */
export const workerCount = 13;

const locks = 2;
const timeoutMs = 30_000;
const closeMs = 10_000;
const ttlMs = 2_000;

/** Runs `scenario` on a new cluster. It leaves no process and no file behind. */
export async function runScenario(scenario: Scenario): Promise<ScenarioResult> {
  const { path: folder, remove } = temporaryDirectory();
  const problems = new Problems();
  const cluster = await prepareHosts({
    folder,
    root: repository,
    nodes: 3,
    network: 'proxy',
    threads: 'none',
    shim: undefined,
    losesPower: false,
    problems,
  });
  const history = new HistoryWriter(join(folder, 'history.jsonl'), ttlMs);
  const tally = new Tally();
  try {
    await perform(scenario, { cluster, history, problems, tally });
  } finally {
    await closeHosts(cluster);
    history.close();
  }
  const verdict = checkHistory(parseHistory(readFileSync(history.path, 'utf8')));
  compareJournals(folder, problems);
  remove();
  const wrong = problems.list.map(({ kind, text }) => `${kind}: ${text}`);
  const report = [...wrong, ...(verdict.passed ? [] : [describeVerdict(verdict)])].join('\n');
  return { report, acquires: tally.acquires, faults: scenario.faults.length };
}

interface RunParts {
  readonly cluster: Hosts;
  readonly history: HistoryWriter;
  readonly problems: Problems;
  readonly tally: Tally;
}

async function perform({ steps, faults }: Scenario, parts: RunParts): Promise<void> {
  const { cluster, history, problems, tally } = parts;
  const names = new LockNames(locks);
  const context = {
    history,
    names,
    resource: new FencedResource(),
    contention: new ContentionTracker(),
    tally,
    kindNames: new LockKindNames(),
  };
  const seats = cluster.hosts.flatMap((host) => Array.from({ length: host.seats }, (_, seat) => ({ host, seat })));
  const workers = seats.map(({ host, seat }) => {
    const home = homeOf(host.name, host.isNode, seat);
    return { host, worker: new Worker({ host, seat, home }, context, new RandomStream(1, home)) };
  });
  for (const host of cluster.hosts) host.start();
  if (!(await allJoin(cluster, problems))) return;
  const work = Promise.all(
    workers.map(async ({ host, worker }, at) => {
      for (const step of steps[at] ?? []) {
        await host.joined();
        await runStep(step, worker, names);
      }
    }),
  );
  for (const fault of faults) await inject(fault, cluster);
  await cluster.network.heal();
  history.healed();
  const isWhole = await allJoin(cluster, problems);
  if ((await within(timeoutMs, work)) === undefined) {
    for (const { worker } of workers) problems.add('an operation never ended', `${worker.home}: ${worker.activity}`);
  } else if (isWhole) await stopAll(cluster, problems);
}

async function runStep(step: Step, worker: Worker, names: LockNames): Promise<void> {
  const name = names.at(step.lock);
  switch (step.kind) {
    case 'wait':
      return await worker.visit({ kind: 'acquire', name, timeout: step.timeout }, step.holdMs);
    case 'try':
      return await worker.visit({ kind: 'try', name }, step.holdMs);
    case 'inspect':
      return await worker.inspect(name);
    default:
      step satisfies never;
  }
}

async function inject({ kind, node, after, ms }: ScenarioFault, { nodes, network, hosts }: Hosts): Promise<void> {
  await pause(after);
  const victim = nodes[node % nodes.length];
  if (victim === undefined) return;
  switch (kind) {
    case 'kill':
      await victim.kill();
      await pause(ms);
      return victim.start();
    case 'freeze':
      await victim.freeze();
      await pause(ms);
      return victim.thaw();
    case 'isolate':
      await network.separate([victim.name], namesExcept(victim, hosts));
      await pause(ms);
      return await network.heal();
    default:
      kind satisfies never;
  }
}

const namesExcept = (victim: Host, hosts: readonly Host[]): readonly string[] =>
  hosts.filter((host) => host !== victim).map(({ name }) => name);

async function allJoin({ hosts }: Hosts, problems: Problems): Promise<boolean> {
  const joined = await within(timeoutMs, Promise.all(hosts.map((host) => host.joined())));
  if (joined === undefined) problems.add('an operation never ended', 'not all processes have joined');
  return joined !== undefined;
}

async function stopAll({ hosts }: Hosts, problems: Problems): Promise<void> {
  const stopped = await Promise.all(hosts.map(async (host) => ({ host, isWell: await host.stop(closeMs) })));
  for (const { host, isWell } of stopped) if (!isWell) problems.add('a process did not close', host.name);
}
