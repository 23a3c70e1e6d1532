import { openRedlock } from '../../adapters/redlock.ts';
import { answerCommands, endWithParent } from '../../processes/answer-commands.ts';
import { type Caller, Callers } from './callers.ts';
import type { Connect } from './client.ts';
import { etcdClients } from './etcd.ts';
import { Holders } from './holders.ts';
import { holdfastClients } from './holdfast.ts';
import { type Answers, type Commands, type GeneratorSettings, ttlMs } from './messages.ts';
import { zookeeperClients } from './zookeeper.ts';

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

const done = (): Record<string, never> => ({});

answerCommands<Commands, Answers>({
  connect: ({ count }) => holders.add(count).then(done),
  audit: () => holders.audit(),
  startCallers: ({ count }) => callers.start(count).then(done),
  countPairs: async () => ({ pairs: callers.countPairs() }),
});
