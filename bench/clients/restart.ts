import { setTimeout as pause } from 'node:timers/promises';
import { nowMs } from '../clock.ts';
import { sum } from '../statistics.ts';
import { type Report, reportFor } from '../suite.ts';
import { figureText } from '../text-table.ts';
import { ClientGroup } from './client-group.ts';
import { Cluster, type ClusterNode } from './cluster.ts';
import type { Losses } from './generator/messages.ts';
import {
  type ClientsPart,
  type ClientsRun,
  countText,
  forEachService,
  processesFor,
  repeated,
  settle,
} from './part.ts';
import { isHoldfast, type Service } from './service.ts';

interface Outcome extends Losses {
  /** From the signal until the process has ended. */
  readonly stopS: number;
  /** From then until the next process is ready. */
  readonly awayS: number;
  /** From the signal until each holder has lost its lock, or has had a heartbeat acknowledged by the next process. */
  readonly servedS: number;
  /** Holders for which neither has happened in time. */
  readonly undecided: number;
  readonly longestWaitS: number;
}

/** Holders that have no other node to move to. One group serves for all runs. */
export const restart: ClientsPart = {
  name: 'restart',
  about: 'lost locks and waits when a single node is stopped or killed, and started again',
  isOnlyByName: true,
  measure: (run) => {
    const services = run.services.filter(isHoldfast).map((service) => ({ ...service, voters: 1 }));
    return forEachService({ ...run, services }, 'restart', (service) => measure(run, service));
  },
};

const endingOf = (round: number): 'stop' | 'kill' => (round % 2 === 1 ? 'stop' : 'kill');

function measure(run: ClientsRun, service: Service): Promise<void> {
  const { clients, activePercent, runs, pauseMs, killAfterMs } = run.sizes;
  const active = Math.ceil((clients * activePercent) / 100);
  return Cluster.with(service, run.folder, (cluster) =>
    ClientGroup.with(cluster, 1 + processesFor(run, clients - active), async (group) => {
      run.say(`${service.name}: connecting ${countText(clients)} clients to a single node`);
      await group.connectAndActivate(clients, active);
      const node = await cluster.leader();
      const all = await repeated(runs, async (round) => {
        await group.ask('retake', {});
        await settle(run, cluster, clients);
        await pause(pauseMs);
        const ending = endingOf(round);
        const outcome = await runOnce(node, group, () => (ending === 'stop' ? node.stop(killAfterMs) : node.kill()));
        const times = `away for ${figureText(outcome.awayS)} s, served after ${figureText(outcome.servedS)} s`;
        run.say(`${service.name}, restart ${round} (${ending}): ${outcome.lost} lost, ${times}`);
        return { ...outcome, ending };
      });
      for (const ending of new Set(all.map((outcome) => outcome.ending))) {
        const outcomes = all.filter((outcome) => outcome.ending === ending);
        reportOutcomes(reportFor(run, service.name, 'restart', `${countText(clients)} clients, ${ending}`), outcomes);
      }
    }),
  );
}

async function runOnce(node: ClusterNode, group: ClientGroup, end: () => Promise<void>): Promise<Outcome> {
  await group.activity();
  const signalledAt = nowMs();
  const elapsedS = (): number => (nowMs() - signalledAt) / 1_000;
  await end();
  const stopS = elapsedS();
  // A busy node can serve its holders before it answers the health check.
  const [readyS, served] = await Promise.all([
    node.start().then(elapsedS),
    group.confirm(nowMs()).then((undecided) => ({ undecided, servedS: elapsedS() })),
  ]);
  const losses = await group.audit();
  const { longestWaitMs } = await group.activity();
  return { ...losses, ...served, stopS, awayS: readyS - stopS, longestWaitS: longestWaitMs / 1_000 };
}

function reportOutcomes(report: Report, outcomes: readonly Outcome[]): void {
  const of = (key: keyof Outcome): readonly number[] => outcomes.map((outcome) => outcome[key]);
  report('runs', '', outcomes.length);
  report('lost locks', '', sum(of('lost')));
  report('losses that the holder did not notice', '', sum(of('unnoticed')));
  report('holders neither served nor lost', '', sum(of('undecided')));
  report('from the signal to the exit', 's', ...of('stopS'));
  report('away, from the exit until ready', 's', ...of('awayS'));
  report('from the signal until all are served', 's', ...of('servedS'));
  report('longest wait for a grant', 's', ...of('longestWaitS'));
}
