import { count, someOf, toggle, UsageError } from '../options.ts';
import { peerPackagesOf } from '../subjects/peers.ts';
import { attempt, chosenParts, type Run, type Suite } from '../suite.ts';
import { connect } from './connect.ts';
import { crowd } from './crowd.ts';
import { failover } from './failover.ts';
import { idle } from './idle.ts';
import { pairs } from './pairs.ts';
import { restart } from './restart.ts';
import {
  etcdService,
  holdfastService,
  redlockService,
  type Service,
  type ServiceName,
  zookeeperService,
} from './service.ts';
import { sessions } from './sessions.ts';
import { type FaultName, faultNames, fullSizes, quickSizes, type Sizes } from './settings.ts';

interface Settings extends Sizes {
  readonly peers: boolean;
  readonly subjects: readonly ServiceName[] | undefined;
  readonly faults: readonly FaultName[];
  readonly tls: boolean;
  readonly withoutObservers: boolean;
  readonly quick: boolean;
}

const parts = [failover, restart, idle, connect, pairs, sessions, crowd];

const serviceNames: readonly ServiceName[] = ['holdfast', 'other', 'mixed', 'etcd', 'zookeeper', 'redlock-always'];

export const clientsSuite: Suite<Settings> = {
  name: 'clients',
  about: 'three standalone nodes with thousands of clients',
  parts,
  takesCompare: true,
  // Each subject has all its runs before the next one starts.
  comparison: 'medians',
  needsLinux: true,
  options: {
    peers: toggle('also etcd and ZooKeeper, and Redlock in pairs'),
    subjects: someOf(serviceNames, 'the subjects'),
    faults: someOf(faultNames, 'the faults in failover'),
    tls: toggle('Holdfast uses TLS in failover'),
    withoutObservers: toggle('idle leaves out the cluster with observers'),
    quick: toggle('only shows that the parts work'),
    clients: count('clients in failover and restart'),
    activePercent: count('how many in a hundred of them make pairs', 0),
    idleClients: count('clients in idle'),
    connectClients: count('clients in each round of connect'),
    callers: count('clients in pairs'),
    warmMs: count('load before the first sample of pairs', 0),
    sessions: count('sessions in crowd'),
    runs: count('runs of each fault, and restarts in restart'),
    otherRuns: count('runs of each fault for the other subjects'),
    rounds: count('samples of all other figures'),
    windowMs: count('the time of a sample'),
    steadyMs: count('for how long the number of connections must be steady'),
    pauseMs: count('pause between the restarts of a rolling update or a single node', 0),
    killAfterMs: count('time for each graceful stop'),
    clientsPerProcess: count('clients in one process, at most'),
  },
  defaults: {
    ...fullSizes,
    peers: false,
    subjects: undefined,
    faults: faultNames,
    tls: false,
    withoutObservers: false,
    quick: false,
  },
  defaultsFor: ({ quick }) => (quick === true ? quickSizes : {}),
  measure: async (run, settings) => {
    const chosen = chosenParts(run, parts);
    if (settings.tls && chosen.some((part) => part !== failover)) throw new UsageError('--tls needs --only failover');
    const { faults, withoutObservers } = settings;
    const all = chosenServices(run, settings);
    for (const part of chosen) {
      const services = all.filter(({ lacksSessions }) => part === pairs || lacksSessions !== true);
      await attempt(run, part.name, () =>
        part.measure({ ...run, sizes: settings, faults, withoutObservers, services }),
      );
    }
  },
};

function chosenServices(run: Run, { subjects, peers, tls }: Settings): readonly Service[] {
  const isAskedFor = {
    holdfast: true,
    other: run.otherRoot !== undefined,
    mixed: false,
    etcd: peers,
    zookeeper: peers,
    'redlock-always': peers && chosenParts(run, parts).includes(pairs),
  };
  return (subjects ?? serviceNames.filter((name) => isAskedFor[name])).map((name) => serviceNamed(run, name, tls));
}

function serviceNamed({ root, otherRoot }: Run, name: ServiceName, hasTls: boolean): Service {
  if (name === 'etcd') return etcdService(peerPackagesOf(root));
  if (name === 'zookeeper') return zookeeperService(peerPackagesOf(root));
  if (name === 'redlock-always') return redlockService(peerPackagesOf(root));
  const built = name === 'holdfast' ? root : otherRoot;
  if (built === undefined) throw new UsageError(`the subject "${name}" needs --compare`);
  return holdfastService(name, name === 'mixed' ? root : built, hasTls, built);
}
