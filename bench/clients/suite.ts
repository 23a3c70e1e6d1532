import { count, someOf, toggle, UsageError } from '../options.ts';
import { peerPackagesOf } from '../subjects/peers.ts';
import { attempt, chosenParts, type Run, type Suite } from '../suite.ts';
import { idle } from './idle.ts';
import { pairs } from './pairs.ts';
import {
  etcdService,
  holdfastService,
  redlockService,
  type Service,
  type ServiceName,
  zookeeperService,
} from './service.ts';
import { fullSizes, quickSizes, type Sizes } from './settings.ts';

interface Settings extends Sizes {
  readonly peers: boolean;
  readonly subjects: readonly ServiceName[] | undefined;
  readonly withoutObservers: boolean;
  readonly quick: boolean;
}

const parts = [idle, pairs];

const serviceNames: readonly ServiceName[] = ['holdfast', 'other', 'etcd', 'zookeeper', 'redlock-always'];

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
    withoutObservers: toggle('idle leaves out the cluster with observers'),
    quick: toggle('only shows that the parts work'),
    idleClients: count('clients in idle'),
    callers: count('clients in pairs'),
    warmMs: count('load before the first sample of pairs', 0),
    rounds: count('samples of each figure'),
    windowMs: count('the time of a sample'),
    steadyMs: count('for how long the number of connections must be steady'),
    clientsPerProcess: count('clients in one process, at most'),
  },
  defaults: {
    ...fullSizes,
    peers: false,
    subjects: undefined,
    withoutObservers: false,
    quick: false,
  },
  defaultsFor: ({ quick }) => (quick === true ? quickSizes : {}),
  measure: async (run, settings) => {
    const chosen = chosenParts(run, parts);
    const { withoutObservers } = settings;
    const all = chosenServices(run, settings);
    for (const part of chosen) {
      const services = all.filter(({ lacksSessions }) => part === pairs || lacksSessions !== true);
      await attempt(run, part.name, () => part.measure({ ...run, sizes: settings, withoutObservers, services }));
    }
  },
};

function chosenServices(run: Run, { subjects, peers }: Settings): readonly Service[] {
  const isAskedFor = {
    holdfast: true,
    other: run.otherRoot !== undefined,
    etcd: peers,
    zookeeper: peers,
    'redlock-always': peers && chosenParts(run, parts).includes(pairs),
  };
  return (subjects ?? serviceNames.filter((name) => isAskedFor[name])).map((name) => serviceNamed(run, name));
}

function serviceNamed({ root, otherRoot }: Run, name: ServiceName): Service {
  if (name === 'etcd') return etcdService(peerPackagesOf(root));
  if (name === 'zookeeper') return zookeeperService(peerPackagesOf(root));
  if (name === 'redlock-always') return redlockService(peerPackagesOf(root));
  const built = name === 'holdfast' ? root : otherRoot;
  if (built === undefined) throw new UsageError(`the subject "${name}" needs --compare`);
  return holdfastService(name, built);
}
