import { medianLine } from '../lines.ts';
import { median } from '../statistics.ts';
import { figureText } from '../text-table.ts';
import { Cluster } from './cluster.ts';
import { Fleet } from './fleet.ts';
import {
  countText,
  forEachService,
  type Part,
  processesFor,
  type Run,
  ratioLine,
  repeated,
  settle,
  type Usage,
  usageDuring,
} from './part.ts';
import { holdfastWithObservers, type Service } from './service.ts';

/** Holders that only send heartbeats. */
export const idle: Part = async (run) => {
  const results = await forEachService(run, 'idle', (service) => measure(run, service));
  const ours = results.get('holdfast');
  if (ours === undefined) return;
  for (const [name, theirs] of results) {
    if (name === 'holdfast') continue;
    const bounds = name === 'other' ? { goal: 0.3, required: 0.6 } : undefined;
    run.report(
      ratioLine(`relative to ${name}, idle: busiest node`, [ours.busiestNode, theirs.busiestNode], bounds),
      ratioLine(`relative to ${name}, idle: all nodes`, [ours.nodes, theirs.nodes]),
    );
  }
  const { busiestNode } = await measure(run, holdfastWithObservers(run.root));
  run.report(ratioLine('relative to no observers, idle: busiest node', [busiestNode, ours.busiestNode]));
};

function measure(run: Run, service: Service): Promise<Omit<Usage, 'clients'>> {
  const { idleClients: clients, rounds, windowMs } = run.sizes;
  const name = service.observers ? `${service.name} with ${service.observers.count} observers` : service.name;
  return Cluster.with(service, run.folder, (cluster) =>
    Fleet.with(cluster, processesFor(run, clients), async (fleet) => {
      const emptyMiB = cluster.residentMiB;
      run.say(`${name}: connecting ${countText(clients)} idle clients`);
      await fleet.connect(clients, true);
      await settle(run, cluster, clients, 0.99);
      const samples = await repeated(rounds, () => usageDuring(windowMs, cluster, fleet));
      const KiB = ((cluster.residentMiB - emptyMiB) * 1_024) / clients;
      const sizes = cluster.nodes.map((node) => figureText(node.residentMiB)).join('/');
      const files = cluster.nodes.map((node) => node.openFiles).join('/');
      const { lost } = await fleet.audit();
      const of = (key: keyof Usage): readonly number[] => samples.map((sample) => sample[key]);
      const title = `${name}, ${countText(clients)} idle clients`;
      run.report(
        { ...medianLine(`${title}: busiest node [% of a core]`, of('busiestNode')), detail: `${lost} locks lost` },
        { ...medianLine(`${title}: all nodes [% of a core]`, of('nodes')), detail: `open files ${files}` },
        medianLine(`${title}: clients [% of a core]`, of('clients')),
        { ...medianLine(`${title}: memory of all nodes for each [KiB]`, [KiB]), detail: `${sizes} MiB` },
      );
      return { busiestNode: median(of('busiestNode')), nodes: median(of('nodes')) };
    }),
  );
}
