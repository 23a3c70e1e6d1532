import { nodeIdOf } from '../../../raft/index.ts';
import { assertRule } from '../violation.ts';
import { type ClusterHistory, describe } from './cluster-history.ts';
import type { FleetSimulation } from './fleet-simulation.ts';
import { Operator } from './operator.ts';
import type { RemoteClients } from './remote-clients.ts';

/** How long the fleet may take to be whole again, in virtual milliseconds. */
const recoveryMs = 900_000;

/**
 * How long one defect may last, in virtual milliseconds. Members of a lost cluster wait two minutes, and a process that was
 * refused a place asks again after up to seven and a half.
 */
const defectMs = { usual: 240_000, tooFewVoters: 660_000 } as const;

const noLeader = 'there is no leader';
const tooFewVoters = 'too few voters run';

/** How long it may then take until everybody has got a lock, in virtual milliseconds. */
const serveMs = 150_000;

/**
 * Ends the faults of one process and its disk. One whose disk hangs is restarted, as `/livez` asks. So is one that refuses data
 * which are no copy, as its log asks.
 */
export function repair(fleet: FleetSimulation, name: string): void {
  fleet.cluster.acceptMs.delete(name);
  const hangs = fleet.faults.stallMsOf(name) > 0;
  fleet.faults.stall(name, 0);
  const refusesData = fleet.processes.get(name)?.directory.refusesOriginal === true;
  if (fleet.isUp(name) && !hangs && !refusesData) return fleet.faults.resume(fleet.clocksOf(name));
  fleet.kill(name);
  fleet.start(name);
}

/** Ends all faults, and checks J7 and J8 of README.md. Processes that are gone for good stay away. */
export async function recover(fleet: FleetSimulation, clients: RemoteClients): Promise<void> {
  for (const name of fleet.names) repair(fleet, name);
  fleet.faults.heal();
  const operator = new Operator(fleet);
  const leaderlessMs = defectMs.usual + furtherWaitsMs(fleet);
  const grantsBefore = fleet.oracle.grants;
  // A new cluster that has granted nothing still gives way to a member of the former one.
  const defect = (): string | undefined =>
    defectOf(fleet) ?? (fleet.oracle.grants > grantsBefore ? undefined : 'no grant');
  let last = { text: '', since: fleet.now };
  const isWhole = (): boolean => {
    operator.act();
    const text = defect();
    if (text === undefined) return true;
    if (text !== last.text) last = { text, since: fleet.now };
    const usualMs = text === noLeader ? leaderlessMs : defectMs.usual;
    const limitMs = text.startsWith(tooFewVoters) ? defectMs.tooFewVoters : usualMs;
    assertRule(fleet.now - last.since < limitMs, 'J7', () => `for ${limitMs / 1_000} s, ${text}`);
    return false;
  };
  assertRule(await fleet.pass(recoveryMs, isWhole, 1_000), 'J7', () => `the fleet does not heal: ${defect()}`);
  fleet.journal.note('the fleet is whole');
  await requireService(fleet, clients);
}

/** Members of several lost clusters wait their two minutes one after the other: see docs/internals/membership.md. */
export function furtherWaitsMs(fleet: Pick<FleetSimulation, 'mountedClusters' | 'isViable'>): number {
  const clusters = fleet.mountedClusters;
  return clusters.some((cluster) => fleet.isViable(cluster)) ? 0 : 120_000 * Math.max(0, clusters.length - 1);
}

/** A client that is refused for good is started again, and the new one must be served. */
async function requireService(fleet: FleetSimulation, clients: RemoteClients): Promise<void> {
  const ofProcesses = fleet.names.flatMap((name) => {
    const process = fleet.processes.get(name);
    const habits = { lock: () => name, thinkMs: () => 100, holdMs: () => serveMs, limitMs: undefined };
    return process === undefined ? [] : [fleet.employ(process, habits)];
  });
  const workers = () => [...ofProcesses, ...clients.workers];
  const before = new Map(workers().map((worker) => [worker, worker.grants]));
  const unserved = () => workers().filter((worker) => worker.grants === (before.get(worker) ?? 0));
  const areServed = await fleet.pass(serveMs, () => unserved().length === 0, 500);
  assertRule(areServed, 'J8', () => {
    const texts = unserved().map(({ user, lastOutcome }) => `${user.name} (last outcome: ${lastOutcome})`);
    return `no lock and no final error for ${texts.join(', ')}`;
  });
}

/** What the fleet still lacks; undefined if it is whole. */
function defectOf(fleet: FleetSimulation): string | undefined {
  const leader = fleet.leader();
  const cluster = leader === undefined ? undefined : fleet.historyOf(leader);
  if (leader === undefined || cluster === undefined) return noLeader;
  const members = describe(cluster.committed);
  if (!cluster.isSettled) return `a change of members is not complete: ${members}`;
  const stray = fleet.names.find((name) => (fleet.historyOf(name) ?? cluster) !== cluster);
  if (stray !== undefined) return `${stray} has data of another cluster`;
  const serves = (name: string): boolean => fleet.cluster.isAlive(name) && fleet.cluster.runtime(name).isReady;
  const present = cluster.voters.filter(({ id }) => fleet.names.includes(nodeIdOf(id)));
  const absent = present.find(({ id }) => !fleet.isIntact(id, cluster) || !serves(nodeIdOf(id)));
  if (absent !== undefined) return `${nodeIdOf(absent.id)} runs, but does not use its vote: ${members}`;
  const hasAllFounders = Object.keys(fleet.founders).every((name) => fleet.names.includes(name));
  const mustBeFounders = hasAllFounders && fleet.cluster.withOnlyFoundersVote.has(leader);
  if (mustBeFounders && cluster.voters.some(({ id }) => !fleet.isFounder(nodeIdOf(id)))) {
    return `others than founders vote: ${members}`;
  }
  const intended = intendedVoters(fleet, cluster, leader);
  if (present.length < intended) return `${tooFewVoters}, ${present.length} of ${intended}: ${members}`;
  const unready = fleet.names.find((name) => fleet.processes.get(name)?.unreadiness !== undefined);
  return unready && `${unready} is not ready: ${fleet.processes.get(unready)?.unreadiness}`;
}

/** How many running voters the policy and the rule about founders allow with the processes that are left. */
function intendedVoters(fleet: FleetSimulation, cluster: ClusterHistory, leader: string): number {
  const policy = fleet.cluster.runtime(leader).status().memberPolicy;
  // Without these, the leader need not give a place to a process, or the vote of a dead one.
  if (policy?.voters !== 'auto' || !policy.replaceDead) return 0;
  const founders = fleet.names.filter((name) => fleet.isFounder(name)).length;
  const others = fleet.cluster.withOnlyFoundersVote.has(leader) ? 0 : fleet.names.length - founders;
  const mayGrow = founders >= 3 && founders + others >= 5;
  const seats = Math.max(cluster.committed.voters.length, mayGrow ? 5 : 0);
  return Math.min(seats, founders + Math.min(others, Math.floor(seats / 2)));
}
