import { inherited } from '../../../src/backup/index.ts';
import { type CountersFact, type Fact, predecessorsMax, type RestorePart } from '../../../src/commands/index.ts';
import type { AdminRequest } from '../../../src/gateway/index.ts';
import { RandomStream } from '../../../src/testing/index.ts';
import { around, recur } from '../world/fault-plan.ts';
import { Backups } from './backups.ts';
import type { NodeSimulation } from './node-simulation.ts';

interface SimulatedBackup {
  readonly clusterId: string;
  readonly takenAt: number;
  readonly facts: readonly Fact[];
}

/** How long the operator waits for an answer, and before the next attempt. */
const answerMs = 5_000;
const againMs = 200;

const hasTokens = (facts: readonly Fact[]): boolean =>
  facts.some((fact) => fact.kind === 'counters' && fact.tokens > 0);

/**
 * Loses all disks of a cluster, and restores an older backup into a new one that has the same addresses, while the other
 * faults continue. Remote clients are not restarted. The rules for users apply to all clusters of a run together: tokens
 * and versions rise, and nobody gets a lock that an old holder still relies on.
 */
export class Disasters {
  readonly #simulation: NodeSimulation;
  readonly #stream: RandomStream;
  /** The newest last. Also those of former clusters, which can be restored again. */
  readonly #backups: SimulatedBackup[] = [];
  /** The ids of all lost clusters, the latest first. */
  readonly #lost: string[] = [];
  #isRecovering = false;

  constructor(simulation: NodeSimulation) {
    this.#simulation = simulation;
    this.#stream = new RandomStream(simulation.conditions.seed, 'disasters and backups');
  }

  get arePlanned(): boolean {
    const { faults, hasElection } = this.#simulation.conditions;
    // An observer of an election is checked by the index of the log, which begins anew.
    return faults.includes('disasters') && !hasElection;
  }

  start(): void {
    const { safetyMs, administration } = this.#simulation.conditions;
    if (!this.arePlanned) return;
    const backups = new Backups(this.#simulation);
    this.#recur(safetyMs / 20, () => this.#backUp(backups));
    this.#recur(safetyMs / 20, () => this.#backUpThroughClient(backups));
    // Changes of members need a cluster that lasts for a while.
    this.#recur(administration === undefined ? safetyMs / 5 : safetyMs, () => this.#lose());
  }

  /** Whether a new cluster is still sealed. */
  get isRestoring(): boolean {
    return this.#isRecovering;
  }

  #recur(everyMs: number, fault: () => void): void {
    recur(this.#simulation, this.#stream, { fault, every: around(everyMs) });
  }

  /** Any node is asked, also one that lags behind. */
  #backUp(backups: Backups): void {
    const { cluster } = this.#simulation;
    const nodeId = this.#aliveNode();
    const clusterId = nodeId === undefined ? undefined : cluster.runtime(nodeId).status().clusterId;
    if (nodeId === undefined || clusterId === undefined || this.#isRecovering) return;
    const consistency = this.#stream.chance(0.5) ? 'local' : 'linearizable';
    const query = { kind: 'backup', backup: this.#id(), from: 0, consistency } as const;
    backups.ofNode(nodeId, query, (facts) => {
      if (!this.#isRecovering) this.#backups.push({ clusterId, takenAt: cluster.time.now, facts });
    });
  }

  /** Promises go on during a run only if it has clients with the public interface. */
  #backUpThroughClient(backups: Backups): void {
    const simulation = this.#simulation;
    if (simulation.gateways.length === 0 || simulation.hosts.clients.length === 0) return;
    const gateway = this.#stream.pick(simulation.gateways);
    const consistency = this.#stream.chance(0.5) ? 'local' : 'linearizable';
    simulation.spawn(() => backups.ofClient(gateway, consistency));
  }

  #lose(): void {
    const simulation = this.#simulation;
    const { cluster, nodeIds, conditions } = simulation;
    // A node that is just starting does not tell its cluster yet.
    const lost = [
      ...nodeIds.map((id) => cluster.runtime(id).status().clusterId),
      ...nodeIds.map((id) => cluster.disks.get(id)?.image.identity?.clusterId),
    ].find((id) => id !== undefined);
    // A cluster that was founded by a clock that was ahead needs a backup of its own, with its first token.
    const isClockRight = !conditions.faults.some((fault) => fault === 'clocks' || fault === 'wall-clock');
    const known = this.#backups.filter(
      ({ clusterId, facts }) => isClockRight || (clusterId === lost && hasTokens(facts)),
    );
    // The oldest one may have been restored before.
    const backup = this.#stream.chance(0.5) ? known.at(-1) : known[0];
    if (backup === undefined || this.#isRecovering) return;
    this.#isRecovering = true;
    simulation.count('disasters', 'all disks are lost');
    if (lost !== undefined) this.#lost.unshift(lost);
    for (const id of nodeIds) {
      simulation.kill(id);
      cluster.disks.get(id)?.wipe();
    }
    simulation.faults.stopping.clear();
    simulation.newCluster();
    cluster.isSealed = true;
    for (const id of nodeIds) simulation.start(id);
    this.#cutOffClients();
    simulation.announce('the loss of all disks');
    this.#restore(backup);
  }

  /** Some clients do not hear of the new cluster before others use it. They must have given up their locks by then. */
  #cutOffClients(): void {
    const { clients, faults, ttlMs } = this.#simulation;
    for (const { name } of clients) if (this.#stream.chance(0.7)) faults.isolate(name, 3 * ttlMs);
  }

  #restore({ clusterId, takenAt, facts }: SimulatedBackup): void {
    const { cluster, conditions } = this.#simulation;
    const { wallAtStart, now } = cluster.time;
    const moment = { writtenMs: wallAtStart + takenAt, nowMs: wallAtStart + now };
    const opensAt = cluster.time.now + conditions.ttl;
    const restore = this.#id();
    const size = this.#stream.int(1, 4);
    const parts = Math.ceil(facts.length / size);
    const requests = Array.from({ length: parts }, (_, part): RestorePart => {
      const own = facts.slice(part * size, (part + 1) * size);
      return {
        kind: 'restore',
        restore,
        part,
        parts,
        facts: own.map((fact) =>
          fact.kind === 'counters' ? this.#withHeirs(inherited(fact, clusterId, moment)) : fact,
        ),
      };
    });
    const next = (at: number): void => {
      const request = requests[at];
      if (request !== undefined) return this.#ask(request, () => next(at + 1));
      cluster.time.at(Math.max(0, opensAt - cluster.time.now), () =>
        this.#ask({ kind: 'unseal', restore }, () => {
          this.#simulation.count('restores', clusterId);
          this.#simulation.announce('a restore');
          this.#isRecovering = false;
        }),
      );
    };
    next(0);
  }

  /** An older backup does not know the clusters since. Their clients would need a restart, and here there is none. */
  #withHeirs(counters: CountersFact): CountersFact {
    return { ...counters, succeeds: [...new Set([...this.#lost, ...counters.succeeds])].slice(0, predecessorsMax) };
  }

  /** Repeats the request at any node until it succeeds. */
  #ask(request: AdminRequest, done: () => void): void {
    const { cluster } = this.#simulation;
    const nodeId = this.#aliveNode();
    let isAnswered = false;
    const settle = (isDone: boolean): void => {
      if (isAnswered) return;
      isAnswered = true;
      if (isDone) done();
      else cluster.time.at(againMs, () => this.#ask(request, done));
    };
    cluster.time.at(answerMs, () => settle(false));
    if (nodeId !== undefined) cluster.runtime(nodeId).administer(request, ({ ok }) => settle(ok));
  }

  #aliveNode(): string | undefined {
    const { cluster, nodeIds } = this.#simulation;
    const alive = nodeIds.filter((id) => cluster.isAlive(id));
    return alive.length === 0 ? undefined : this.#stream.pick(alive);
  }

  #id(): string {
    return Array.from({ length: 4 }, () => this.#stream.u32().toString(16).padStart(8, '0')).join('');
  }
}
