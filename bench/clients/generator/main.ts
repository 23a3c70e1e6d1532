import { openRedlock } from '../../adapters/redlock.ts';
import { answerCommands, endWithParent } from '../../processes/answer-commands.ts';
import { type Caller, Callers } from './callers.ts';
import { Churn, openingsPerConnection } from './churn.ts';
import type { Connect } from './client.ts';
import { etcdChurn, etcdClients } from './etcd.ts';
import { Holders } from './holders.ts';
import { holdfastClients } from './holdfast.ts';
import type { LightSessions } from './light-sessions.ts';
import { type Answers, type Commands, type GeneratorSettings, ttlMs } from './messages.ts';
import { PairMaker } from './pair-maker.ts';
import { zookeeperChurn, zookeeperClients } from './zookeeper.ts';

// One process with many clients of one service. It executes the commands of the benchmark until it is killed.

const { target, endpoints, prefix }: GeneratorSettings = JSON.parse(process.argv[2] ?? '{}');

endWithParent();

async function clientsOfTarget(): Promise<Connect> {
  if (target.kind === 'holdfast') return await holdfastClients(target, endpoints);
  if (target.kind === 'redlock') return () => Promise.reject(new Error('Redlock has no sessions'));
  return (target.kind === 'etcd' ? etcdClients : zookeeperClients)(target.packages, endpoints);
}

const connect = await clientsOfTarget();

function connectCaller(): Promise<Caller> {
  if (target.kind !== 'redlock') return connect();
  const ports = endpoints.map((endpoint) => Number(endpoint.split(':')[1]));
  return openRedlock({ kind: 'redlock', packages: target.packages, ports, ttlMs });
}

const holders = new Holders(connect, prefix);
const callers = new Callers(connectCaller, prefix);
const pairs = new PairMaker();

/** Loaded when it is needed, because it brings a second copy of the library. */
let loading: Promise<LightSessions> | undefined;
const light = (): Promise<LightSessions> => {
  const tls = target.kind === 'holdfast' ? target.tls : undefined;
  loading ??= import('./light-sessions.ts').then(({ LightSessions }) => new LightSessions(endpoints, tls));
  return loading;
};

const churn = new Churn(async () => {
  if (target.kind === 'holdfast') return await (await light()).connectForChurn();
  return (target.kind === 'etcd' ? etcdChurn : zookeeperChurn)(target.packages, endpoints);
});

const done = (): Record<string, never> => ({});

answerCommands<Commands, Answers>({
  connect: ({ count, holds }) => holders.add(count, holds).then(done),
  activate: async ({ sessionsPerSecond }) => {
    // A client of ZooKeeper waits a third of a TTL for a frozen server.
    const underWayMax = target.kind === 'holdfast' ? openingsPerConnection : (sessionsPerSecond * ttlMs) / 3_000;
    await churn.keepUp(sessionsPerSecond, underWayMax);
    holders.activate(pairs);
    return {};
  },
  confirm: async ({ sinceMs }) => ({ undecided: await holders.confirm(sinceMs) }),
  activity: async () => ({ ...pairs.take(), sessions: churn.takeCount() }),
  audit: () => holders.audit(),
  retake: () => holders.retake().then(done),
  startCallers: ({ count }) => callers.start(count).then(done),
  countPairs: async () => ({ pairs: callers.countPairs() }),
  churn: (command) => churn.run(command),
  openSessions: async ({ count }) => (await light()).open(count).then(done),
  confirmSessions: async ({ sinceMs }) => (await light()).confirm(sinceMs),
});
