import { libraryAt } from '../adapters/holdfast.ts';
import { nowMs } from '../clock.ts';
import { sum } from '../statistics.ts';
import { reportFor } from '../suite.ts';
import { figureText } from '../text-table.ts';
import { Cluster } from './cluster.ts';
import { faults } from './faults.ts';
import { Fleet } from './fleet.ts';
import type { SessionsReport } from './generator/messages.ts';
import { countText, type FleetPart, type FleetRun, repeated, usageDuring } from './part.ts';
import { makeWait, timeQueries } from './queries.ts';
import { holdfastService } from './service.ts';

const sessionsPerProcess = 50_000;

/** Very many light sessions and that of an operator, through a killed leader. */
export const crowd: FleetPart = {
  name: 'crowd',
  about: 'very many sessions on few connections through a killed leader, and the time of queries',
  measure,
};

function measure(run: FleetRun): Promise<void> {
  const { sessions, rounds, windowMs } = run.sizes;
  const title = `${countText(sessions)} sessions`;
  const report = reportFor(run, 'holdfast', 'crowd', title);
  return Cluster.with(holdfastService('holdfast', run.root), run.folder, (cluster) =>
    Fleet.with(cluster, Math.ceil(sessions / sessionsPerProcess), async (fleet) => {
      await using operator = await (await libraryAt(run.root)).Holdfast.connect({ endpoints: cluster.endpoints });
      const shown = await makeWait(operator);
      run.say(`holdfast: opening ${title}`);
      const [startedAt, emptyMiB] = [nowMs(), cluster.residentMiB];
      await fleet.askShares('openSessions', sessions - 1, (count) => ({ count }));
      run.say(`holdfast: opened them in ${figureText((nowMs() - startedAt) / 1_000)} s`);
      await confirm(fleet);
      // Four seconds by default, which is a multiple of the heartbeat interval.
      const { busiestNode, nodes, clients } = await usageDuring(windowMs * 1.2, cluster, fleet);
      report('CPU of the busiest node', '% of a core', busiestNode);
      report('CPU of all nodes', '% of a core', nodes);
      report('CPU of all clients', '% of a core', clients);
      report('memory of all nodes for each', 'KiB', ((cluster.residentMiB - emptyMiB) * 1_024) / sessions);
      const reports = await repeated(rounds, (round) => killLeader(run, { cluster, fleet, round }));
      const { ended: lightEnded = 0, undecided = 0 } = reports.at(-1) ?? {};
      report('expired in all kills of the leader', '', lightEnded + (shown.isHeld ? 0 : 1));
      report('not heard after the last kill', '', undecided);
      report('oldest heartbeat', 's', ...reports.map(({ longestGapMs }) => longestGapMs / 1_000));
      await timeQueries(run, cluster, operator, report);
    }),
  );
}

async function confirm(fleet: Fleet): Promise<SessionsReport> {
  const all = await fleet.ask('confirmSessions', { sinceMs: nowMs() });
  return {
    ended: sum(all.map(({ ended }) => ended)),
    undecided: sum(all.map(({ undecided }) => undecided)),
    longestGapMs: Math.max(...all.map(({ longestGapMs }) => longestGapMs)),
  };
}

async function killLeader(
  run: FleetRun,
  { cluster, fleet, round }: { readonly cluster: Cluster; readonly fleet: Fleet; readonly round: number },
): Promise<SessionsReport> {
  const restart = await faults.kill(cluster, run.sizes);
  const without = await confirm(fleet);
  await restart?.();
  const last = await confirm(fleet);
  const longestGapMs = Math.max(without.longestGapMs, last.longestGapMs);
  run.say(
    `holdfast, kill ${round}: ${last.ended} expired so far, oldest heartbeat ${figureText(longestGapMs / 1_000)} s`,
  );
  return { ...last, longestGapMs };
}
