import { RandomStream } from '../../../src/testing/index.ts';
import { connectionsPerCrowdedClient } from '../crowd.ts';
import { NodeNemesis } from '../nodes/nemesis.ts';
import { NodeSimulation } from '../nodes/node-simulation.ts';
import { Recovery } from '../nodes/recovery.ts';
import type { Worker } from '../nodes/worker.ts';
import type { Journal } from '../world/journal.ts';
import type { SickMachines } from '../world/sick-machines.ts';
import { Disturbances } from './disturbances.ts';
import { Probe } from './probe.ts';
import { checkRest } from './rest-oracle.ts';
import { ServiceOracle, type ServiceRule } from './service-oracle.ts';
import type { SickConditions } from './sick-conditions.ts';
import { VoterOracle } from './voter-oracle.ts';

/** Pauses between pairs. A busy client goes to the leader, and an idle one has only its heartbeats to judge by. */
const pausesMs = { busy: 350, calm: 2_000, idle: 12_000 };

/** The figures of G19: how long each answer may take at a node with so many connections. */
const toleratedAnswers = [
  { connectionsMin: 257, ms: 900 },
  { connectionsMin: 513, ms: 1_800 },
  { connectionsMin: 1_025, ms: 2_600 },
] as const;

/** A healthy cluster gets sick, stays so while its service is judged, and recovers. */
export class SickRun {
  readonly simulation: NodeSimulation;
  readonly journal: Journal;
  readonly #conditions: SickConditions;
  readonly #stream: RandomStream;
  readonly #nemesis: NodeNemesis;
  readonly #machines: SickMachines;
  readonly #disturbances: Disturbances;
  readonly #oracle: ServiceOracle;
  readonly #voters: VoterOracle;
  readonly #probes = new Map<Worker, Probe>();
  /** New clients that no node has served yet, and when they began. Users wait for that before their first call. */
  readonly #connecting = new Map<string, number>();
  readonly #infected = new Set<string>();
  #leader: string | undefined;

  constructor(conditions: SickConditions, rules: readonly ServiceRule[]) {
    const simulation = new NodeSimulation(conditions.cluster);
    const { time, journal } = simulation;
    this.simulation = simulation;
    this.journal = journal;
    this.#conditions = conditions;
    this.#stream = new RandomStream(conditions.cluster.seed, 'probes');
    this.#nemesis = new NodeNemesis(simulation);
    this.#machines = simulation.faults.sickMachines;
    this.#disturbances = new Disturbances(simulation);
    const count = (event: string): void => this.simulation.count(event);
    this.#oracle = new ServiceOracle({ time, journal, rules, ttlMs: conditions.cluster.ttl, count });
    this.#voters = new VoterOracle({
      simulation,
      journal,
      count,
      machines: this.#machines,
      away: this.#disturbances.away,
      isStopping: (nodeId) => this.#disturbances.isStopping(nodeId),
    });
    simulation.onDial = (client, endpoint) => journal.note(client, `dials ${endpoint}`);
  }

  async run(): Promise<void> {
    const { simulation, journal } = this;
    const { healthyMs, sickMs, role } = this.#conditions;
    simulation.cluster.untilReady();
    await simulation.leadership.awaitRest();
    this.#watchFor(healthyMs);
    if (role === 'all') this.#infectAll();
    else this.#infectOne();
    this.#watchFor(sickMs);
    if (journal.violations.size > 0) return;
    this.#connecting.clear();
    for (const probe of this.#probes.values()) probe.stop();
    this.#nemesis.stop();
    simulation.endWork();
    await new Recovery(simulation, this.#nemesis).check();
  }

  #infectAll(): void {
    for (const nodeId of this.simulation.nodeIds) this.#infect(nodeId);
    checkRest(this.simulation, this.journal, this.#conditions.sickness);
  }

  #infectOne(): void {
    const { cluster, gateways } = this.simulation;
    const { role, disturbances, newcomersAfterMs } = this.#conditions;
    const leader = cluster.untilReady();
    const sick = role === 'leader' ? leader : this.#stream.pick(cluster.followers());
    for (const { view } of gateways)
      if (view?.nodeId === sick) this.simulation.count('clients at a node that gets sick');
    this.#infect(sick);
    this.#oracle.disturbed();
    this.#excuseLateTransfer(sick);
    for (const { kind, afterMs } of disturbances) {
      cluster.time.at(afterMs, () => {
        this.#oracle.disturbed();
        this.#disturbances.cause(kind, sick);
      });
    }
    for (const afterMs of newcomersAfterMs) {
      cluster.time.at(afterMs, () => this.#addNewcomer(`new${gateways.length + 1}`));
    }
  }

  /** A leader that loses a tenth of its packets is often quick for seconds, so chance decides when it counts as slow. */
  #excuseLateTransfer(sick: string): void {
    const { cluster } = this.simulation;
    const { sickness } = this.#conditions;
    if (sickness.kind !== 'loss' || sickness.share > 0.1) return;
    const { logged } = cluster;
    let excusedTerm = 0;
    cluster.logged = (who, text, context) => {
      logged(who, text, context);
      if (who !== sick || !/hands leadership to .*, because it has slow links/.test(text)) return;
      const { term } = cluster.runtime(sick).status();
      if (term > excusedTerm) this.#oracle.mayHandOnLate();
      excusedTerm = term;
    };
  }

  #addNewcomer(name: string): void {
    this.#connecting.set(name, this.simulation.cluster.time.now);
    const gateway = this.simulation.connect(name, 1);
    this.simulation.onServed.set(gateway, () => {
      const worker = this.simulation.workers.get(name);
      if (worker === undefined || !gateway.isConnected || !this.#connecting.delete(name)) return;
      const isAtSickNode = gateway.view !== undefined && this.#infected.has(gateway.view.nodeId);
      this.#startProbe(worker, isAtSickNode && ['throttled', 'loss'].includes(this.#conditions.sickness.kind));
    });
  }

  #infect(nodeId: string): void {
    const { sickness, sickMs } = this.#conditions;
    this.journal.note(nodeId, 'GETS SICK', sickness);
    this.#infected.add(nodeId);
    this.#machines.infect(nodeId, sickness, sickMs);
  }

  #watchFor(ms: number): void {
    const { workers, nodeIds } = this.simulation;
    this.simulation.run(ms, () => {
      for (const [name, worker] of workers) {
        const since = this.#connecting.get(name);
        if (since !== undefined) this.#oracle.stillConnects(name, since);
        else if (!this.#probes.has(worker) && !this.#isOpening(worker)) this.#startProbe(worker);
      }
      const healthy = nodeIds.filter((nodeId) => this.#isHealthy(nodeId));
      if (2 * healthy.length <= nodeIds.length || this.#disturbances.isRigged) this.#oracle.lacksMajority();
      this.#oracle.checkPairs();
      this.#voters.check();
      this.#noteLeader();
      return false;
    });
  }

  #noteLeader(): void {
    const leader = this.simulation.cluster.leader();
    if (leader === this.#leader) return;
    this.#leader = leader;
    this.journal.note(leader ?? 'none', 'LEADS');
    const isSick = leader !== undefined && this.#machines.sicknessOf(leader) !== undefined;
    if (isSick && this.#conditions.role !== 'all') this.simulation.count('elections of the sick node');
  }

  #startProbe(worker: Worker, isFirstPairSlower = false): void {
    const { busy, calm, idle } = pausesMs;
    const pauseMs = this.#stream.pick([worker.isRemote ? busy : calm, calm, calm, idle]);
    const isHealthy = (): boolean => this.#isHealthy(worker.name);
    const probe = new Probe(worker, {
      oracle: this.#oracle,
      stream: this.#stream,
      id: this.#probes.size,
      pauseMs,
      isFirstPairSlower,
      isHealthy,
      toleratedMs: () => this.#toleratedMsOf(worker.name),
    });
    this.journal.note(worker.name, 'begins to work', { pauseMs, hasThread: worker.thread !== undefined });
    this.#probes.set(worker, probe);
    probe.start();
  }

  /** A client of a throttled node with hundreds of connections stays there if its pauses are short. */
  #toleratedMsOf(client: string): number | undefined {
    const { sickness, cluster } = this.#conditions;
    const nodeId = this.simulation.gatewayOf(client)?.view?.nodeId ?? '';
    if (sickness.kind !== 'throttled' || !cluster.isCrowded || !this.#infected.has(nodeId)) return undefined;
    const connections = this.simulation.gateways.length * connectionsPerCrowdedClient;
    return toleratedAnswers.findLast(({ connectionsMin }) => connections >= connectionsMin)?.ms;
  }

  /** An application cannot call its node before that has opened its data. */
  #isOpening({ name, isRemote, isAlive }: Worker): boolean {
    return !isRemote && isAlive && this.simulation.cluster.runtime(name).status().clusterId === undefined;
  }

  #isHealthy(host: string): boolean {
    return !this.#infected.has(host) && !this.#disturbances.away.has(host);
  }
}
