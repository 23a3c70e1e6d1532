import { setTimeout as pause } from 'node:timers/promises';
import { nowMs } from '../clock.ts';
import { attempt, type Part, type Run } from '../suite.ts';
import type { ClientGroup } from './client-group.ts';
import type { Cluster } from './cluster.ts';
import type { Service } from './service.ts';
import type { Sizes } from './settings.ts';

export interface ClientsRun extends Run {
  readonly sizes: Sizes;
  readonly withoutObservers: boolean;
  readonly services: readonly Service[];
}

export interface ClientsPart extends Part {
  measure(run: ClientsRun): Promise<void>;
}

/** A service that fails does not keep the others from being measured. */
export async function forEachService(
  run: ClientsRun,
  part: string,
  measure: (service: Service) => Promise<void>,
): Promise<void> {
  for (const service of run.services) await attempt(run, `${service.name}: ${part}`, () => measure(service));
}

export const processesFor = ({ sizes }: ClientsRun, clients: number): number =>
  Math.ceil(clients / sizes.clientsPerProcess);

/**
 * Waits until the clients have their connections. Those with second connections also move now and then, so the numbers
 * never become quite steady: `part` of all connections is enough.
 */
export async function settle(
  { sizes, say }: ClientsRun,
  cluster: Cluster,
  clients: number,
  part = 0.98,
): Promise<void> {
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

export async function usageDuring(ms: number, cluster: Cluster, group: ClientGroup): Promise<Usage> {
  const [at, nodesUs, clientsUs] = [nowMs(), cluster.nodes.map((node) => node.cpuUs), group.cpuUs];
  await pause(ms);
  const percentOf = (us: number): number => us / 10 / (nowMs() - at);
  const nodes = cluster.nodes.map((node, index) => percentOf(node.cpuUs - (nodesUs[index] ?? 0)));
  return {
    busiestNode: Math.max(...nodes),
    nodes: nodes.reduce((total, each) => total + each),
    clients: percentOf(group.cpuUs - clientsUs),
  };
}

/** The results of `rounds` calls, one after the other. */
export async function repeated<T>(rounds: number, measure: (round: number) => Promise<T>): Promise<readonly T[]> {
  const results: T[] = [];
  while (results.length < rounds) results.push(await measure(results.length + 1));
  return results;
}

export const countText = (count: number): string => count.toLocaleString('en-US');
