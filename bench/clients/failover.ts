import { nowMs } from '../clock.ts';
import { median } from '../statistics.ts';
import { type Report, reportFor } from '../suite.ts';
import { figureText } from '../text-table.ts';
import { ClientGroup } from './client-group.ts';
import { Cluster } from './cluster.ts';
import { faults } from './faults.ts';
import type { Losses } from './generator/messages.ts';
import {
  type ClientsPart,
  type ClientsRun,
  countText,
  forEachService,
  processesFor,
  repeated,
  settle,
  usageDuring,
} from './part.ts';
import type { Service, ServiceName } from './service.ts';
import type { FaultName } from './settings.ts';

/** One run, from the fault until all nodes are back and the connections are steady. */
interface Outcome extends Losses {
  readonly longestWaitS: number;
  readonly pairMs: number;
  readonly seconds: number;
  readonly sessionsPerSecond: number;
  /** Processor time in percent of a core. */
  readonly nodes: number;
  readonly clients: number;
}

interface Scene {
  readonly run: ClientsRun;
  readonly name: ServiceName;
  readonly cluster: Cluster;
  readonly group: ClientGroup;
}

/** Holders, of which some are active, while the cluster loses its leader. One group serves for all faults and runs. */
export const failover: ClientsPart = {
  name: 'failover',
  about: 'lost locks and waits when the leader is killed or frozen, and in a rolling update',
  measure: (run) => forEachService(run, 'failover', (service) => measure(run, service)),
};

function measure(run: ClientsRun, service: Service): Promise<void> {
  const { name } = service;
  const { clients, activePercent, runs, otherRuns } = run.sizes;
  const active = Math.ceil((clients * activePercent) / 100);
  return Cluster.with(service, run.folder, (cluster) =>
    ClientGroup.with(cluster, 1 + processesFor(run, clients - active), async (group) => {
      const scene = { run, name, cluster, group };
      run.say(`${name}: connecting ${countText(clients)} clients`);
      await group.connectAndActivate(clients, active);
      await settle(run, cluster, clients);
      await measureCalm(scene);
      const { lost } = await group.audit();
      reportAt(scene, 'no fault')('lost locks', '', lost);
      let hasLosers = lost > 0;
      for (const fault of run.faults) {
        const all = await repeated(name === 'holdfast' || name === 'mixed' ? runs : otherRuns, async (round) => {
          if (hasLosers) await retake(scene);
          const outcome = await runOnce(scene, fault, round);
          hasLosers = outcome.lost > 0;
          return outcome;
        });
        reportOutcomes(reportAt(scene, fault), all);
      }
    }),
  );
}

const reportAt = ({ run, name }: Scene, fault: FaultName | 'no fault'): Report =>
  reportFor(run, name, 'failover', `${countText(run.sizes.clients)} clients, ${fault}`);

async function retake({ run, cluster, group }: Scene): Promise<void> {
  await group.ask('retake', {});
  await settle(run, cluster, run.sizes.clients);
}

async function measureCalm(scene: Scene): Promise<void> {
  const { run, cluster, group } = scene;
  const { rounds, windowMs } = run.sizes;
  await group.activity();
  const samples = await repeated(rounds, async () => ({
    ...(await usageDuring(windowMs, cluster, group)),
    pairMs: median((await group.activity()).pairsMs),
  }));
  const of = (key: keyof (typeof samples)[number]): readonly number[] => samples.map((sample) => sample[key]);
  const report = reportAt(scene, 'no fault');
  report('pair p50', 'ms', ...of('pairMs'));
  report('CPU of the busiest node', '% of a core', ...of('busiestNode'));
  report('CPU of all nodes', '% of a core', ...of('nodes'));
  report('CPU of all clients', '% of a core', ...of('clients'));
}

async function runOnce({ run, name, cluster, group }: Scene, fault: FaultName, round: number): Promise<Outcome> {
  await group.activity();
  const [startedAt, nodesUs, clientsUs] = [nowMs(), cluster.cpuUs, group.cpuUs];
  const elapsedS = (): number => (nowMs() - startedAt) / 1_000;
  const bringBack = await faults[fault](cluster, run.sizes);
  const steps = [`leader after ${figureText(elapsedS())} s`];
  const confirm = async (what: string): Promise<void> => {
    const undecided = await group.confirm(nowMs());
    steps.push(`${what} after ${figureText(elapsedS())} s${undecided > 0 ? ` except ${undecided}` : ''}`);
  };
  if (bringBack !== undefined) {
    await confirm('all heard');
    await bringBack();
  }
  await confirm('all heard with three nodes');
  await settle(run, cluster, run.sizes.clients);
  const seconds = elapsedS();
  const nodes = (cluster.cpuUs - nodesUs) / 1e4 / seconds;
  const clients = (group.cpuUs - clientsUs) / 1e4 / seconds;
  const { pairsMs, longestWaitMs, failures, sessions } = await group.activity();
  const losses = await group.audit();
  const facts = [
    `${losses.lost} lost`,
    `longest wait ${figureText(longestWaitMs / 1_000)} s`,
    `${failures} failed attempts`,
    ...steps,
    `steady after ${figureText(seconds)} s`,
    `open files ${cluster.nodes.map((node) => node.openFiles).join('/')}`,
  ];
  run.say(`${name}, ${fault} ${round}: ${facts.join(', ')}`);
  const [longestWaitS, pairMs, sessionsPerSecond] = [longestWaitMs / 1_000, median(pairsMs), sessions / seconds];
  return { ...losses, longestWaitS, pairMs, sessionsPerSecond, seconds, nodes, clients };
}

function reportOutcomes(report: Report, outcomes: readonly Outcome[]): void {
  const of = (key: keyof Outcome): readonly number[] => outcomes.map((outcome) => outcome[key]);
  // A median would hide a loss in fewer than half of the runs.
  const sumOf = (key: keyof Losses): number => of(key).reduce((sum, count) => sum + count, 0);
  report('runs', '', outcomes.length);
  report('runs with a loss', '', outcomes.filter(({ lost }) => lost > 0).length);
  report('lost locks', '', sumOf('lost'));
  report('losses that the holder did not notice', '', sumOf('unnoticed'));
  report('longest wait for a grant', 's', ...of('longestWaitS'));
  report('pair p50', 'ms', ...of('pairMs'));
  report('sessions opened and closed', '/s', ...of('sessionsPerSecond'));
  report('length of a run', 's', ...of('seconds'));
  report('CPU of all nodes', '% of a core', ...of('nodes'));
  report('CPU of all clients', '% of a core', ...of('clients'));
}
