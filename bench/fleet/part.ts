import { setTimeout as pause } from 'node:timers/promises';
import { nowMs } from '../clock.ts';
import { type Bounds, judged, type Line } from '../lines.ts';
import { figureText } from '../text-table.ts';
import type { Cluster } from './cluster.ts';
import type { Fleet } from './fleet.ts';
import type { Service, ServiceName } from './service.ts';
import type { FaultName, Sizes } from './settings.ts';

/** What all parts share. */
export interface Run {
  /** Where this checkout is built, and the one that it is compared with. */
  readonly root: string;
  readonly otherRoot: string | undefined;
  /** For everything that is written. */
  readonly folder: string;
  readonly sizes: Sizes;
  readonly faults: readonly FaultName[];
  readonly services: readonly Service[];
  /** Reports progress. */
  readonly say: (line: string) => void;
  /** Prints results at once, and keeps them for the final table. */
  readonly report: (...lines: readonly Line[]) => void;
}

export type Part = (run: Run) => Promise<void>;

/** Resolves to undefined if `work` fails, so that the results of other parts and subjects are not lost. */
export async function attempted<T>(run: Run, what: string, work: () => Promise<T>): Promise<T | undefined> {
  try {
    return await work();
  } catch (error) {
    console.error(error);
    process.exitCode = 1;
    run.report({ figure: what, measured: 'FAILED' });
    return undefined;
  }
}

/** The results of the services for which `measure` has succeeded. */
export async function forEachService<T>(
  run: Run,
  part: string,
  measure: (service: Service) => Promise<T>,
): Promise<ReadonlyMap<ServiceName, T>> {
  const results = new Map<ServiceName, T>();
  for (const service of run.services) {
    const result = await attempted(run, `${service.name}: ${part}`, () => measure(service));
    if (result !== undefined) results.set(service.name, result);
  }
  return results;
}

export const processesFor = ({ sizes }: Run, clients: number): number => Math.ceil(clients / sizes.clientsPerProcess);

/**
 * Waits until the clients have their connections. Those with second connections also move now and then, so the numbers
 * never become quite steady: `part` of all connections is enough.
 */
export async function settle({ sizes, say }: Run, cluster: Cluster, clients: number, part = 0.98): Promise<void> {
  const isSettled = await (cluster.hasSpares
    ? cluster.awaitSpares(clients, part)
    : cluster.settle(clients, sizes.steadyMs));
  if (!isSettled) say('the connections have not settled in time');
}

/** Processor time in percent of a core. */
export interface Usage {
  readonly busiestNode: number;
  readonly nodes: number;
  readonly clients: number;
}

export async function usageDuring(ms: number, cluster: Cluster, fleet: Fleet): Promise<Usage> {
  const [at, nodesUs, clientsUs] = [nowMs(), cluster.nodes.map((node) => node.cpuUs), fleet.cpuUs];
  await pause(ms);
  const percentOf = (us: number): number => us / 10 / (nowMs() - at);
  const nodes = cluster.nodes.map((node, index) => percentOf(node.cpuUs - (nodesUs[index] ?? 0)));
  return {
    busiestNode: Math.max(...nodes),
    nodes: nodes.reduce((total, each) => total + each),
    clients: percentOf(fleet.cpuUs - clientsUs),
  };
}

/** The results of `rounds` calls, one after the other. */
export async function repeated<T>(rounds: number, measure: (round: number) => Promise<T>): Promise<readonly T[]> {
  const results: T[] = [];
  while (results.length < rounds) results.push(await measure(results.length + 1));
  return results;
}

export function ratioLine(figure: string, [ours, theirs]: readonly [number, number], bounds?: Bounds): Line {
  const ratio = theirs > 0 ? ours / theirs : Number.NaN;
  return {
    figure,
    measured: figureText(ratio),
    ...(bounds === undefined ? {} : { target: judged(ratio, bounds) }),
    detail: `${figureText(ours)} against ${figureText(theirs)}`,
  };
}

export const countText = (count: number): string => count.toLocaleString('en-US');
