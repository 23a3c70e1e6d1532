import { medianLine } from '../lines.ts';
import { median } from '../statistics.ts';
import { figureText } from '../text-table.ts';
import { Cluster } from './cluster.ts';
import { Fleet, sum } from './fleet.ts';
import { forEachService, type Part, type Run, ratioLine, repeated } from './part.ts';
import type { Service } from './service.ts';

/** Each has 16 sessions under way. */
const connections = 16;

interface Sample {
  /** Sessions a second. */
  readonly rate: number;
  /** Processor time for each, in microseconds. */
  readonly nodesUs: number;
  readonly clientsUs: number;
}

/** Sessions that are opened and closed at once, as fast as the cluster can. */
export const sessions: Part = async (run) => {
  const rates = await forEachService(run, 'sessions', (service) => measure(run, service));
  const ours = rates.get('holdfast');
  for (const [name, theirs] of rates) {
    if (ours !== undefined && name !== 'holdfast') {
      run.report(ratioLine(`relative to ${name}: sessions opened and closed`, [ours, theirs]));
    }
  }
};

/** Resolves to the median rate. */
function measure(run: Run, service: Service): Promise<number> {
  const { rounds, windowMs } = run.sizes;
  return Cluster.with(service, run.folder, (cluster) =>
    Fleet.with(cluster, 1, async (fleet) => {
      run.say(`${service.name}: opening and closing sessions`);
      const sample = async (): Promise<Sample> => {
        const [nodesUs, clientsUs] = [cluster.cpuUs, fleet.cpuUs];
        const answers = await fleet.ask('churn', { connections, windowMs });
        const closed = sum(answers.map((answer) => answer.closed));
        return {
          rate: sum(answers.map((answer) => answer.closed / (answer.elapsedMs / 1_000))),
          nodesUs: (cluster.cpuUs - nodesUs) / closed,
          clientsUs: (fleet.cpuUs - clientsUs) / closed,
        };
      };
      // Connects, and lets V8 or the JVM compile.
      await repeated(rounds, sample);
      const samples = await repeated(rounds, sample);
      const of = (key: keyof Sample): readonly number[] => samples.map((each) => each[key]);
      const bounds =
        service.name === 'holdfast' ? ({ goal: 5_000, required: 1_000, better: 'higher' } as const) : undefined;
      run.report({
        ...medianLine(`${service.name}: sessions opened and closed [/s]`, of('rate'), bounds),
        detail: `for each, ${figureText(median(of('nodesUs')))} us at the nodes and ${figureText(median(of('clientsUs')))} at the clients`,
      });
      return median(of('rate'));
    }),
  );
}
