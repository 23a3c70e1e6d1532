import { reportFor } from '../suite.ts';
import { Cluster } from './cluster.ts';
import { Fleet } from './fleet.ts';
import {
  countText,
  type FleetPart,
  type FleetRun,
  forEachService,
  processesFor,
  repeated,
  settle,
  type Usage,
  usageDuring,
} from './part.ts';
import { holdfastWithObservers, type Service } from './service.ts';

export const idle: FleetPart = {
  name: 'idle',
  about: 'processor time and memory for holders that only send heartbeats',
  measure: async (run) => {
    const hasOurs = run.services.some(({ name }) => name === 'holdfast');
    const services =
      hasOurs && !run.withoutObservers ? [...run.services, holdfastWithObservers(run.root)] : run.services;
    await forEachService({ ...run, services }, 'idle', (service) => measure(run, service));
  },
};

function measure(run: FleetRun, service: Service): Promise<void> {
  const { idleClients: clients, rounds, windowMs } = run.sizes;
  const name = service.observers ? `${service.name} with ${service.observers.count} observers` : service.name;
  return Cluster.with(service, run.folder, (cluster) =>
    Fleet.with(cluster, processesFor(run, clients), async (fleet) => {
      const [emptyMiB, emptyFleetMiB, emptyUs] = [cluster.residentMiB, fleet.residentMiB, cluster.cpuUs + fleet.cpuUs];
      run.say(`${name}: connecting ${countText(clients)} idle clients`);
      await fleet.connect(clients, true);
      const connectMs = (cluster.cpuUs + fleet.cpuUs - emptyUs) / 1_000 / clients;
      await settle(run, cluster, clients, 0.99);
      const samples = await repeated(rounds, () => usageDuring(windowMs, cluster, fleet));
      const KiB = ((cluster.residentMiB - emptyMiB) * 1_024) / clients;
      const clientKiB = ((fleet.residentMiB - emptyFleetMiB) * 1_024) / clients;
      run.say(`${name}: open files ${cluster.nodes.map((node) => node.openFiles).join('/')}`);
      const { lost } = await fleet.audit();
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
