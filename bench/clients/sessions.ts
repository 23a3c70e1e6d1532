import { sum } from '../statistics.ts';
import { reportFor } from '../suite.ts';
import { ClientGroup } from './client-group.ts';
import { Cluster } from './cluster.ts';
import { type ClientsPart, type ClientsRun, forEachService, repeated } from './part.ts';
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

export const sessions: ClientsPart = {
  name: 'sessions',
  about: 'sessions that are opened and closed at once, as fast as the cluster can',
  measure: (run) => forEachService(run, 'sessions', (service) => measure(run, service)),
};

function measure(run: ClientsRun, service: Service): Promise<void> {
  const { rounds, windowMs } = run.sizes;
  return Cluster.with(service, run.folder, (cluster) =>
    ClientGroup.with(cluster, 1, async (group) => {
      run.say(`${service.name}: opening and closing sessions`);
      const sample = async (): Promise<Sample> => {
        const [nodesUs, clientsUs] = [cluster.cpuUs, group.cpuUs];
        const answers = await group.ask('churn', { connections, windowMs });
        const closed = sum(answers.map((answer) => answer.closed));
        return {
          rate: sum(answers.map((answer) => answer.closed / (answer.elapsedMs / 1_000))),
          nodesUs: (cluster.cpuUs - nodesUs) / closed,
          clientsUs: (group.cpuUs - clientsUs) / closed,
        };
      };
      // Connects, and lets V8 or the JVM compile.
      await repeated(rounds, sample);
      const samples = await repeated(rounds, sample);
      const of = (key: keyof Sample): readonly number[] => samples.map((each) => each[key]);
      const report = reportFor(run, service.name, 'sessions', 'opened and closed');
      report('sessions/s', '', ...of('rate'));
      report('CPU of the nodes for each', 'us', ...of('nodesUs'));
      report('CPU of the clients for each', 'us', ...of('clientsUs'));
    }),
  );
}
