import type { Member, Surface } from '../api-surface/surface.ts';

/** These all have the calls of one class. */
const providers = [
  'FleetProvider',
  'HoldfastClient',
  'HoldfastNode',
  'HoldfastProvider',
  'LockOperations',
  'LockProvider',
  'WatchedProvider',
];

/** The asynchronous calls and types without a scenario, and why they need none. */
export const withoutScenario: Readonly<Record<string, string>> = {
  'provider.reload': 'reads local files',
  'provider.whenFailed': 'only waits',
  ClusterEvents: 'is what provider.events returns',
  Leaders: 'is what Election.observe returns',
  'typeof oncePerTick.call': 'passes a slot of node-cron to provider.oncePerTick',
  'typeof oncePerTick of ./croner.call': 'passes a slot of croner to provider.oncePerTick',
  'typeof withLock.call': 'calls acquireLock and release around a handler of Express',
  'typeof withLock of ./fetch.call': 'calls acquireLock and release around a handler of the Fetch standard',
  'typeof fenceTransaction.call': "reaches only the user's database",
  'typeof runCoordinator().shouldRun': 'passes a slot of node-cron to provider.oncePerTick',
  'typeof Holdfast': 'opens real sockets and files, which the simulated world does not have',
  'typeof resetDataDir': 'changes local files',
  'typeof serveUi': 'opens a local port',
  UiServer: 'closes that port',
  'MetricsRegister.registerMetric(1)': 'reads local counters',
  'typeof createTestCluster': 'is the simulation itself',
  TestCluster: 'is the simulation itself',
};

/** A call can reach the cluster only if it returns a promise or an asynchronous iterator. */
const isAsynchronous = (member: Member): boolean =>
  'calls' in member &&
  member.calls.some(({ gives }) => gives.some((type) => /(Promise|Async\w+)<|^(ClusterEvents|Leaders)$/.test(type)));

/** The asynchronous calls of the public interface, as `Type.method`. */
export function publicCalls({ types }: Surface): readonly string[] {
  const calls = Object.entries(types).flatMap(([type, { members = {} }]) =>
    Object.entries(members).flatMap(([name, member]) =>
      isAsynchronous(member) ? [`${providers.includes(type) ? 'provider' : type}.${name}`] : [],
    ),
  );
  return [...new Set(calls)];
}
