import { nowMs } from '../clock.ts';
import { medianLine } from '../lines.ts';
import { median } from '../statistics.ts';
import { figureText } from '../text-table.ts';
import { Cluster } from './cluster.ts';
import { Fleet, sum } from './fleet.ts';
import { type Part, repeated } from './part.ts';
import { holdfastService } from './service.ts';

/** Each has 16 sessions under way. */
const connections = 16;

/** Sessions that are opened and closed at once, as fast as the cluster can. */
export const sessions: Part = (run) =>
  Cluster.with(holdfastService('holdfast', run.root), run.folder, (cluster) =>
    Fleet.with(cluster, 1, async (fleet) => {
      run.say('holdfast: opening and closing sessions');
      const { rounds, windowMs } = run.sizes;
      const measure = async (): Promise<{ readonly rate: number; readonly us: number }> => {
        const [fromMs, nodesUs] = [nowMs(), cluster.cpuUs];
        const answers = await fleet.ask('churn', { connections, fromMs, untilMs: fromMs + windowMs });
        const closed = sum(answers.map((answer) => answer.closed));
        return { rate: closed / (windowMs / 1_000), us: (cluster.cpuUs - nodesUs) / closed };
      };
      // Connects and warms up.
      await measure();
      const samples = await repeated(rounds, measure);
      const rates = samples.map(({ rate }) => rate);
      run.report({
        ...medianLine('sessions opened and closed [/s]', rates, { goal: 5_000, required: 1_000, better: 'higher' }),
        detail: `${figureText(median(samples.map(({ us }) => us)))} us at the nodes for each`,
      });
    }),
  );
