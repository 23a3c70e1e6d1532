import { reportFor } from '../suite.ts';
import { ClientGroup } from './client-group.ts';
import { Cluster } from './cluster.ts';
import {
  type ClientsPart,
  type ClientsRun,
  countText,
  forEachService,
  processesFor,
  repeated,
  settle,
  type Usage,
  usageDuring,
} from './part.ts';
import { holdfastWithObservers, type Service } from './service.ts';

export const idle: ClientsPart = {
  name: 'idle',
  about: 'processor time and memory for holders that only send heartbeats',
  measure: async (run) => {
    const hasOurs = run.services.some(({ name }) => name === 'holdfast');
    const services =
      hasOurs && !run.withoutObservers ? [...run.services, holdfastWithObservers(run.root)] : run.services;
    await forEachService({ ...run, services }, 'idle', (service) => measure(run, service));
  },
};

function measure(run: ClientsRun, service: Service): Promise<void> {
  const { idleClients: clients, rounds, windowMs } = run.sizes;
  const name = service.observers ? `${service.name} with ${service.observers.count} observers` : service.name;
  return Cluster.with(service, run.folder, (cluster) =>
    ClientGroup.with(cluster, processesFor(run, clients), async (group) => {
      const [emptyMiB, emptyGroupMiB, emptyUs] = [cluster.residentMiB, group.residentMiB, cluster.cpuUs + group.cpuUs];
      run.say(`${name}: connecting ${countText(clients)} idle clients`);
      await group.connect(clients);
      const connectMs = (cluster.cpuUs + group.cpuUs - emptyUs) / 1_000 / clients;
      await settle(run, cluster, clients, 0.99);
      const samples = await repeated(rounds, () => usageDuring(windowMs, cluster, group));
      const KiB = ((cluster.residentMiB - emptyMiB) * 1_024) / clients;
      const clientKiB = ((group.residentMiB - emptyGroupMiB) * 1_024) / clients;
      run.say(`${name}: open files ${cluster.nodes.map((node) => node.openFiles).join('/')}`);
      const { lost } = await group.audit();
      const of = (key: keyof Usage): readonly number[] => samples.map((sample) => sample[key]);
      const usForEach = (percent: number): number => (percent * 1e4) / clients;
      const report = reportFor(run, name, 'idle', `${countText(clients)} idle clients`);
      report('CPU of the busiest node', '% of a core', ...of('busiestNode'));
      report('CPU of all nodes', '% of a core', ...of('nodes'));
      report('CPU of all clients', '% of a core', ...of('clients'));
      report('CPU of all nodes for each', 'us/s', ...of('nodes').map(usForEach));
      report('CPU of each client', 'us/s', ...of('clients').map(usForEach));
      report('CPU of both sides for each, until all hold', 'ms', connectMs);
      report('memory of all nodes for each', 'KiB', KiB);
      report('memory of each client', 'KiB', clientKiB);
      report('lost locks', '', lost);
    }),
  );
}
