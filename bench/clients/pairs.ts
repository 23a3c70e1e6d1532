import { setTimeout as pause } from 'node:timers/promises';
import { nowMs } from '../clock.ts';
import { sum } from '../statistics.ts';
import { reportFor } from '../suite.ts';
import { ClientGroup } from './client-group.ts';
import { Cluster } from './cluster.ts';
import { type ClientsPart, type ClientsRun, countText, forEachService, processesFor, repeated } from './part.ts';
import type { Service } from './service.ts';

interface Sample {
  /** Pairs a second. */
  readonly rate: number;
  /** Processor time for each, in microseconds. */
  readonly nodesUs: number;
  readonly clientsUs: number;
}

/** Unlike callers that share a client, these cannot share messages. */
export const pairs: ClientsPart = {
  name: 'pairs',
  about: 'throughput and processor time of callers that each have a client of their own',
  measure: (run) => forEachService(run, 'pairs', (service) => measure(run, service)),
};

function measure(run: ClientsRun, service: Service): Promise<void> {
  const { callers, warmMs, rounds, windowMs } = run.sizes;
  return Cluster.with(service, run.folder, (cluster) =>
    ClientGroup.with(cluster, processesFor(run, callers), async (group) => {
      run.say(`${service.name}: connecting ${countText(callers)} callers`);
      await group.askShares('startCallers', callers, (count) => ({ count }));
      await pause(warmMs);
      run.say(`${service.name}: warmed up with ${countText(await pairsOf(group))} pairs`);
      const samples = await repeated(rounds, () => sampleDuring(windowMs, cluster, group));
      const of = (key: keyof Sample): readonly number[] => samples.map((sample) => sample[key]);
      const report = reportFor(run, service.name, 'pairs', `${countText(callers)} clients`);
      report('pairs/s', '', ...of('rate'));
      report('CPU of the nodes for a pair', 'us', ...of('nodesUs'));
      report('CPU of the clients for a pair', 'us', ...of('clientsUs'));
    }),
  );
}

const pairsOf = async (group: ClientGroup): Promise<number> =>
  sum((await group.ask('countPairs', {})).map((answer) => answer.pairs));

async function sampleDuring(ms: number, cluster: Cluster, group: ClientGroup): Promise<Sample> {
  const before = await pairsOf(group);
  const [startedAt, nodesUs, clientsUs] = [nowMs(), cluster.cpuUs, group.cpuUs];
  await pause(ms);
  const count = (await pairsOf(group)) - before;
  return {
    rate: (count * 1_000) / (nowMs() - startedAt),
    nodesUs: (cluster.cpuUs - nodesUs) / count,
    clientsUs: (group.cpuUs - clientsUs) / count,
  };
}
