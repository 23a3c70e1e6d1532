import { nowMs } from '../clock.ts';
import { medianLine } from '../lines.ts';
import { median } from '../statistics.ts';
import { figureText } from '../text-table.ts';
import { Cluster } from './cluster.ts';
import { Fleet } from './fleet.ts';
import { forEachService, type Part, processesFor, type Run, ratioLine, repeated, settle, usageDuring } from './part.ts';
import { holdfastService, type Service } from './service.ts';

/** Processor time of all nodes for each client, in milliseconds. */
interface ConnectCost {
  /** Until `connect` has resolved for all. */
  readonly connected: number;
  /** Until the connections are steady, so with second connections and moves. */
  readonly steady: number;
}

const stages = { connected: 'until connected', steady: 'until steady' } as const;

/** Clients that connect, and open no session. Only for Holdfast: the others open one with each connection. */
export const connect: Part = async (run) => {
  const roots = { holdfast: run.root, other: run.otherRoot };
  for (const hasTls of [false, true]) {
    const services = run.services.flatMap(({ name }) => {
      const root = name === 'holdfast' || name === 'other' ? roots[name] : undefined;
      return root === undefined ? [] : [holdfastService(name, root, hasTls)];
    });
    const title = hasTls ? 'connect with TLS' : 'connect';
    const results = await forEachService({ ...run, services }, title, (service) => measure(run, service, title));
    const [ours, theirs] = [results.get('holdfast'), results.get('other')];
    if (ours === undefined || theirs === undefined) continue;
    for (const key of ['connected', 'steady'] as const) {
      const figure = `relative to other, ${title}: nodes, ${stages[key]}`;
      run.report(ratioLine(figure, [ours[key], theirs[key]], { goal: 0.3, required: 0.7 }));
    }
  }
};

function measure(run: Run, service: Service, title: string): Promise<ConnectCost> {
  const { connectClients: clients, rounds } = run.sizes;
  return Cluster.with(service, run.folder, async (cluster) => {
    run.say(`${service.name}: ${title}`);
    // V8 compiles the code of the nodes meanwhile.
    await Fleet.with(cluster, processesFor(run, clients), (fleet) => fleet.connect(clients, false));
    const samples = await repeated(rounds, () =>
      Fleet.with(cluster, processesFor(run, clients), (fleet) => measureOnce(run, cluster, fleet)),
    );
    const of = (key: keyof (typeof samples)[number]): readonly number[] => samples.map((sample) => sample[key]);
    run.report(
      {
        ...medianLine(`${service.name}, ${title}: nodes, ${stages.connected} [ms]`, of('connected')),
        detail: `clients ${figureText(median(of('clientMs')))} ms`,
      },
      {
        ...medianLine(`${service.name}, ${title}: nodes, ${stages.steady} [ms]`, of('steady')),
        detail: `${figureText(median(of('grossMs')))} ms with the idle cost`,
      },
    );
    return { connected: median(of('connected')), steady: median(of('steady')) };
  });
}

/** The idle cost is subtracted. It rises evenly from that of no clients to that of all while they connect. */
async function measureOnce(
  run: Run,
  cluster: Cluster,
  fleet: Fleet,
): Promise<ConnectCost & { readonly grossMs: number; readonly clientMs: number }> {
  const { connectClients: clients, windowMs } = run.sizes;
  const read = (): { readonly atMs: number; readonly usedMs: number } => ({
    atMs: nowMs(),
    usedMs: cluster.cpuUs / 1_000,
  });
  // The connections of the round before are still being closed.
  await cluster.settle(clients, run.sizes.steadyMs / 5);
  const emptyShare = (await usageDuring(windowMs / 4, cluster, fleet)).nodes / 100;
  const [start, clientsUs] = [read(), fleet.cpuUs];
  await fleet.connect(clients, false);
  const [connected, clientMs] = [read(), (fleet.cpuUs - clientsUs) / 1_000 / clients];
  await settle(run, cluster, clients, 0.99);
  const steady = read();
  // Two seconds by default, which is a multiple of the interval of pings.
  const fullShare = (await usageDuring(windowMs * 0.6, cluster, fleet)).nodes / 100;
  const firstMs = connected.usedMs - start.usedMs - ((emptyShare + fullShare) / 2) * (connected.atMs - start.atMs);
  const laterMs = steady.usedMs - connected.usedMs - fullShare * (steady.atMs - connected.atMs);
  const grossMs = (steady.usedMs - start.usedMs) / clients;
  return { connected: firstMs / clients, steady: (firstMs + laterMs) / clients, grossMs, clientMs };
}
