import { libraryAt } from '../adapters/holdfast.ts';
import { nowMs } from '../clock.ts';
import { sum } from '../statistics.ts';
import { reportFor } from '../suite.ts';
import { figureText } from '../text-table.ts';
import { ClientGroup } from './client-group.ts';
import { Cluster } from './cluster.ts';
import { faults } from './faults.ts';
import type { SessionsReport } from './generator/messages.ts';
import { type ClientsPart, type ClientsRun, countText, repeated, usageDuring } from './part.ts';
import { makeWait, timeQueries } from './queries.ts';
import { holdfastService } from './service.ts';

const sessionsPerProcess = 50_000;

/** Very many light sessions and that of an operator, through a killed leader. */
export const crowd: ClientsPart = {
  name: 'crowd',
  about: 'very many sessions on few connections through a killed leader, and the time of queries',
  measure,
};

function measure(run: ClientsRun): Promise<void> {
  const { sessions, rounds, windowMs } = run.sizes;
  const title = `${countText(sessions)} sessions`;
  const report = reportFor(run, 'holdfast', 'crowd', title);
  return Cluster.with(holdfastService('holdfast', run.root), run.folder, (cluster) =>
    ClientGroup.with(cluster, Math.ceil(sessions / sessionsPerProcess), async (group) => {
      await using operator = await (await libraryAt(run.root)).Holdfast.connect({ endpoints: cluster.endpoints });
      const shown = await makeWait(operator);
      run.say(`holdfast: opening ${title}`);
      const [startedAt, emptyMiB] = [nowMs(), cluster.residentMiB];
      await group.askShares('openSessions', sessions - 1, (count) => ({ count }));
      run.say(`holdfast: opened them in ${figureText((nowMs() - startedAt) / 1_000)} s`);
      await confirm(group);
      // Four seconds by default, which is a multiple of the heartbeat interval.
      const { busiestNode, nodes, clients } = await usageDuring(windowMs * 1.2, cluster, group);
      report('CPU of the busiest node', '% of a core', busiestNode);
      report('CPU of all nodes', '% of a core', nodes);
      report('CPU of all clients', '% of a core', clients);
      report('memory of all nodes for each', 'KiB', ((cluster.residentMiB - emptyMiB) * 1_024) / sessions);
      const reports = await repeated(rounds, (round) => killLeader(run, { cluster, group, round }));
      const { ended: lightEnded = 0, undecided = 0 } = reports.at(-1) ?? {};
      report('expired in all kills of the leader', '', lightEnded + (shown.isHeld ? 0 : 1));
      report('not heard after the last kill', '', undecided);
      report('oldest heartbeat', 's', ...reports.map(({ longestGapMs }) => longestGapMs / 1_000));
      await timeQueries(run, cluster, operator, report);
    }),
  );
}

async function confirm(group: ClientGroup): Promise<SessionsReport> {
  const all = await group.ask('confirmSessions', { sinceMs: nowMs() });
  return {
    ended: sum(all.map(({ ended }) => ended)),
    undecided: sum(all.map(({ undecided }) => undecided)),
    longestGapMs: Math.max(...all.map(({ longestGapMs }) => longestGapMs)),
  };
}

async function killLeader(
  run: ClientsRun,
  { cluster, group, round }: { readonly cluster: Cluster; readonly group: ClientGroup; readonly round: number },
): Promise<SessionsReport> {
  const restart = await faults.kill(cluster, run.sizes);
  const without = await confirm(group);
  await restart?.();
  const last = await confirm(group);
  const longestGapMs = Math.max(without.longestGapMs, last.longestGapMs);
  run.say(
    `holdfast, kill ${round}: ${last.ended} expired so far, oldest heartbeat ${figureText(longestGapMs / 1_000)} s`,
  );
  return { ...last, longestGapMs };
}
