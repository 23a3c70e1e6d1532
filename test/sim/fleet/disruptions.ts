import { nodeIdOf } from '../../../raft/index.ts';
import type { Hold } from '../../../src/session/index.ts';
import { RandomStream, simulatedTimings } from '../../../src/testing/index.ts';
import { acquireParams } from '../../acquire-params.ts';
import { assertRule } from '../violation.ts';
import { type ClusterHistory, describe } from './cluster-history.ts';
import type { Disruption } from './fleet-conditions.ts';
import { closeTimeoutMs } from './fleet-process.ts';
import type { FleetSimulation } from './fleet-simulation.ts';
import { namesOnMachineOf, replaceByForce } from './machines.ts';
import { RemoteClient } from './remote-clients.ts';

/** How long processes may take until they are ready, and a majority until it grants, in virtual milliseconds. */
const readyMs = 60_000;

/** How long a leader may take to notice silent voters and to take their votes, in election timeouts. */
const repairTimeouts = 5;

/** How long a fleet may take to give votes to its standbys, in virtual milliseconds. */
const growthMs = 20_000;

/** Kills processes of a healthy fleet as a platform does, and checks the rules B1 to B5 of README.md. */
export class Disruptions {
  readonly #fleet: FleetSimulation;
  readonly #stream: RandomStream;

  constructor(fleet: FleetSimulation) {
    this.#fleet = fleet;
    this.#stream = new RandomStream(fleet.options.seed, 'disruptions of a fleet');
  }

  async perform(disruption: Disruption): Promise<void> {
    const [cluster] = this.#fleet.histories;
    if (cluster === undefined) return;
    await this.#untilAllAreReady();
    if (disruption === 'evictions') await this.#evict(cluster);
    else if (disruption === 'machine-loss') await this.#loseMachine(cluster);
    else if (disruption === 'short-pause') await this.#pauseOthers(cluster);
    else await this.#stopBesideDead(cluster);
    await this.#untilAllAreReady();
  }

  /** All that are no founders are deleted by force. Then founders are evicted under a budget of one unready founder. */
  async #evict(cluster: ClusterHistory): Promise<void> {
    const fleet = this.#fleet;
    const { timings = simulatedTimings } = fleet.options;
    const founders = Object.keys(fleet.founders);
    const others = fleet.names.filter((name) => !fleet.isFounder(name));
    if (others.length > 0 && fleet.isViable(cluster, ...others)) {
      fleet.journal.count('forced deletions', others.join(' '));
      replaceByForce(fleet, others);
      if (this.#stream.chance(0.5)) this.#restart(founders);
      await this.#untilAllAreReady();
      await fleet.pass(repairTimeouts * timings.electionTimeoutMs);
    }
    for (let left = this.#stream.int(1, 2); left > 0; left -= 1) {
      await this.#untilReady(founders);
      const founder = this.#stream.pick(founders);
      fleet.journal.count('evictions under a budget', founder);
      fleet.processes.get(founder)?.stop();
      await fleet.pass(closeTimeoutMs, () => fleet.processes.get(founder)?.isAlive !== true);
      const hasMajority = cluster.hasMajority((id) => fleet.isIntact(id, cluster) && fleet.isUp(nodeIdOf(id)));
      assertRule(hasMajority, 'B1', () => `no majority runs without ${founder}: ${describe(cluster.committed)}`);
      await this.#requireGrant();
      this.#restart([founder]);
    }
  }

  /** One of five voters dies, which the fleet can spare. Then a founder stops, and soon afterwards a voter that is none. */
  async #stopBesideDead(cluster: ClusterHistory): Promise<void> {
    const fleet = this.#fleet;
    const { electionTimeoutMs } = fleet.options.timings ?? simulatedTimings;
    const voters = (): readonly string[] => cluster.voters.map(({ id }) => nodeIdOf(id));
    while (fleet.names.length < 5) fleet.add();
    await fleet.pass(growthMs, () => voters().length >= 5);
    const [dead, leaving] = voters().filter((name) => !fleet.isFounder(name));
    if (dead === undefined || voters().length < 5 || !voters().every((name) => fleet.isUp(name))) return;
    fleet.kill(dead);
    fleet.retire(dead);
    await fleet.pass(2 * repairTimeouts * electionTimeoutMs);
    const leader = fleet.leader() ?? '';
    const founders = voters().filter((name) => fleet.isFounder(name));
    const founder = founders.includes(leader) && this.#stream.chance(0.4) ? leader : this.#stream.pick(founders);
    const process = fleet.processes.get(founder);
    const hadVote = voters().includes(dead);
    // Without `drain`, a follower can be gone before the leader has asked it. It then counts as missing.
    const isDrained = this.#stream.chance(0.7);
    if (isDrained) process?.drain();
    else process?.stop();
    await fleet.pass(2 * electionTimeoutMs, () => !voters().includes(dead), 10);
    assertRule(!voters().includes(dead), 'B4', () => `${dead} still votes: ${describe(cluster.committed)}`);
    if (hadVote && process?.isAlive === true) {
      fleet.journal.count(`votes taken before a ${founder === leader ? 'leader' : 'follower'} stops`, dead);
    }
    if (isDrained) process?.stop();
    await fleet.pass(this.#stream.between(0, electionTimeoutMs));
    if (leaving !== undefined) fleet.processes.get(leaving)?.stop();
    await fleet.pass(closeTimeoutMs);
    if (leaving !== undefined) replaceByForce(fleet, [leaving]);
    await this.#requireGrant();
    this.#restart([founder]);
    fleet.add();
  }

  /** The two voters that are no founders hold locks, and are paused together for less than their sessions last. */
  async #pauseOthers(cluster: ClusterHistory): Promise<void> {
    const fleet = this.#fleet;
    const voters = (): readonly string[] => cluster.voters.map(({ id }) => nodeIdOf(id));
    while (fleet.names.length < 5) fleet.add();
    await fleet.pass(growthMs, () => voters().length >= 5);
    const names = voters().filter((name) => !fleet.isFounder(name) && name !== fleet.leader());
    if (names.length < 2 || !voters().every((name) => fleet.isUp(name))) return;
    const processes = names.flatMap((name) => fleet.processes.get(name) ?? []);
    const holds: Hold[] = [];
    for (const { pool, name } of processes) {
      const params = acquireParams({ name: `kept by ${name}`, waits: true, limitMs: undefined });
      pool.acquire(params, (outcome) => outcome.kind === 'granted' && holds.push(outcome.hold));
    }
    await fleet.pass(readyMs, () => holds.length === names.length);
    await fleet.pass(this.#stream.between(2_000, 4_000));
    const clocks = names.flatMap((name) => fleet.clocksOf(name));
    fleet.faults.halt('pause', clocks);
    await fleet.pass(this.#stream.between(3_500, 6_000));
    const wereDemoted = names.some((name) => !voters().includes(name));
    fleet.faults.resume(clocks);
    await fleet.pass(fleet.options.ttlMs);
    for (const hold of holds) {
      assertRule(hold.isHeld, 'B5', () => `after a short pause, ${hold.loss?.message}`);
      if (wereDemoted) fleet.journal.count('locks kept by voters that a short pause has demoted');
      hold.release(() => undefined);
    }
  }

  async #loseMachine(cluster: ClusterHistory): Promise<void> {
    const fleet = this.#fleet;
    const founder = this.#stream.pick(Object.keys(fleet.founders));
    const names = namesOnMachineOf(fleet, founder);
    fleet.journal.count('machines lost while only founders vote', names.join(' '));
    fleet.kill(founder);
    fleet.wipe(founder);
    replaceByForce(
      fleet,
      names.filter((name) => name !== founder),
    );
    assertRule(fleet.isViable(cluster), 'B2', () => `no majority has its data: ${describe(cluster.committed)}`);
    await this.#requireGrant();
    fleet.start(founder);
  }

  #restart(names: readonly string[]): void {
    for (const name of names) this.#fleet.kill(name);
    for (const name of names) this.#fleet.start(name);
  }

  async #requireGrant(): Promise<void> {
    const fleet = this.#fleet;
    const client = new RemoteClient(fleet, 'newcomer', fleet.options.ttlMs);
    const lock = `lock of ${fleet.now}`;
    const worker = fleet.employ(client, { lock: () => lock, thinkMs: () => 100, holdMs: () => 0, limitMs: undefined });
    assertRule(await fleet.pass(readyMs, () => worker.grants > 0), 'B3', () => 'a new client gets no lock');
    client.kill();
  }

  async #untilAllAreReady(): Promise<void> {
    await this.#untilReady(this.#fleet.names);
  }

  async #untilReady(names: readonly string[]): Promise<void> {
    const fleet = this.#fleet;
    const unready = (): readonly string[] => names.filter((name) => fleet.processes.get(name)?.isReady !== true);
    assertRule(
      await fleet.pass(readyMs, () => unready().length === 0),
      'B3',
      () => `not ready: ${unready().join(' ')}`,
    );
  }
}
