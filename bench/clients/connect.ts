import { nowMs } from '../clock.ts';
import { reportFor } from '../suite.ts';
import { ClientGroup } from './client-group.ts';
import { Cluster } from './cluster.ts';
import {
  type ClientsPart,
  type ClientsRun,
  forEachService,
  processesFor,
  repeated,
  settle,
  usageDuring,
} from './part.ts';
import { holdfastService, type Service } from './service.ts';

/** Processor time of all nodes for each client, in milliseconds. */
interface ConnectCost {
  /** Until `connect` has resolved for all. */
  readonly connected: number;
  /** Until the connections are steady, so with second connections and moves. */
  readonly steady: number;
}

/** Clients that connect, and open no session. Only for Holdfast: the others open one with each connection. */
export const connect: ClientsPart = {
  name: 'connect',
  about: 'processor time for each client that connects, without and with TLS',
  measure: measureAll,
};

async function measureAll(run: ClientsRun): Promise<void> {
  const roots = { holdfast: run.root, other: run.otherRoot };
  for (const hasTls of [false, true]) {
    const services = run.services.flatMap(({ name }) => {
      const root = name === 'holdfast' || name === 'other' ? roots[name] : undefined;
      return root === undefined ? [] : [holdfastService(name, root, hasTls)];
    });
    const title = hasTls ? 'a client with TLS' : 'a client';
    await forEachService({ ...run, services }, 'connect', (service) => measure(run, service, title));
  }
}

function measure(run: ClientsRun, service: Service, title: string): Promise<void> {
  const { connectClients: clients, rounds } = run.sizes;
  return Cluster.with(service, run.folder, async (cluster) => {
    run.say(`${service.name}: the cost of ${title}`);
    // V8 compiles the code of the nodes meanwhile.
    await ClientGroup.with(cluster, processesFor(run, clients), (group) => group.connect(clients, false));
    const samples = await repeated(rounds, () =>
      ClientGroup.with(cluster, processesFor(run, clients), (group) => measureOnce(run, cluster, group)),
    );
    const of = (key: keyof (typeof samples)[number]): readonly number[] => samples.map((sample) => sample[key]);
    const report = reportFor(run, service.name, 'connect', title);
    report('CPU of the nodes until connected', 'ms', ...of('connected'));
    report('CPU of the nodes until steady', 'ms', ...of('steady'));
    report('the same with the idle cost', 'ms', ...of('grossMs'));
    report('CPU of the client until connected', 'ms', ...of('clientMs'));
  });
}

/** The idle cost is subtracted. It rises evenly from that of no clients to that of all while they connect. */
async function measureOnce(
  run: ClientsRun,
  cluster: Cluster,
  group: ClientGroup,
): Promise<ConnectCost & { readonly grossMs: number; readonly clientMs: number }> {
  const { connectClients: clients, windowMs } = run.sizes;
  const read = (): { readonly atMs: number; readonly usedMs: number } => ({
    atMs: nowMs(),
    usedMs: cluster.cpuUs / 1_000,
  });
  // The connections of the round before are still being closed.
  await cluster.settle(clients, run.sizes.steadyMs / 5);
  const emptyShare = (await usageDuring(windowMs / 4, cluster, group)).nodes / 100;
  const [start, clientsUs] = [read(), group.cpuUs];
  await group.connect(clients, false);
  const [connected, clientMs] = [read(), (group.cpuUs - clientsUs) / 1_000 / clients];
  await settle(run, cluster, clients, 0.99);
  const steady = read();
  // Two seconds by default, which is a multiple of the interval of pings.
  const fullShare = (await usageDuring(windowMs * 0.6, cluster, group)).nodes / 100;
  const firstMs = connected.usedMs - start.usedMs - ((emptyShare + fullShare) / 2) * (connected.atMs - start.atMs);
  const laterMs = steady.usedMs - connected.usedMs - fullShare * (steady.atMs - connected.atMs);
  const grossMs = (steady.usedMs - start.usedMs) / clients;
  return { connected: firstMs / clients, steady: (firstMs + laterMs) / clients, grossMs, clientMs };
}
