import type { AdminOutcome } from '../../../src/gateway/index.ts';
import { RandomStream } from '../../../src/testing/index.ts';
import type { NodeSimulation } from '../nodes/node-simulation.ts';
import type { Journal } from '../world/journal.ts';
import type { SickMachines } from '../world/sick-machines.ts';

interface VoterOracleDeps {
  readonly simulation: NodeSimulation;
  readonly journal: Journal;
  readonly machines: SickMachines;
  /** Nodes that are stopping or down. */
  readonly away: ReadonlySet<string>;
  readonly isStopping: (nodeId: string) => boolean;
  readonly count: (event: string) => void;
}

interface Question {
  readonly nodeId: string;
  readonly runtime: object;
  readonly at: number;
  readonly unable: readonly string[];
}

const lookEveryMs = 100;
const answerMsMax = 15_000;

/** A node has so long to catch up after a start, or after a leader that was sick. */
const catchUpMs = 2_000;

/**
 * Asks random nodes whether they can stop, and compares what nodes say about working voters with the truth.
 *
 * - W1: no node is behind that is healthy under a healthy leader, or just as slow as all others.
 * - W2: no stop is approved that needs a voter which is down, is stopping, or has a hanging disk.
 * - W3: every question is answered, and with yes if the others include a healthy majority with its leader.
 */
export class VoterOracle {
  readonly #deps: VoterOracleDeps;
  readonly #stream: RandomStream;
  /** When each node was last sick, away, or without the same healthy leader. */
  readonly #troubledAt = new Map<string, number>();
  readonly #behind = new Set<string>();
  #leader: string | undefined;
  #open: Question | undefined;
  #lookAt = 0;

  constructor(deps: VoterOracleDeps) {
    this.#deps = deps;
    this.#stream = new RandomStream(deps.simulation.conditions.seed, 'questions about stops');
  }

  check(): void {
    const { simulation, journal } = this.#deps;
    const { cluster, nodeIds } = simulation;
    const { now } = cluster.time;
    if (now < this.#lookAt) return;
    this.#lookAt = now + lookEveryMs;
    this.#noteTroubles();
    const alive = nodeIds.filter((id) => cluster.isAlive(id));
    for (const id of alive) if (cluster.runtime(id).isBehind) this.#judgeLag(id);
    const open = this.#open;
    if (open === undefined || !alive.some((id) => cluster.runtime(id) === open.runtime)) {
      if (alive.length > 0 && this.#stream.chance(0.03)) this.#ask(this.#stream.pick(alive));
    } else if (now - open.at > answerMsMax) journal.violate('W3', `${open.nodeId} does not say whether it can stop`);
  }

  #noteTroubles(): void {
    const { simulation, machines, away } = this.#deps;
    const { cluster, nodeIds } = simulation;
    const isWell = (id: string): boolean =>
      cluster.isAlive(id) && !away.has(id) && machines.sicknessOf(id) === undefined;
    const leader = cluster.leader();
    // In a transfer, a follower can hear of the election a moment before the leader does.
    const termOf = (id: string): number => cluster.runtime(id).status().term;
    const isDeposed = leader !== undefined && nodeIds.some((id) => isWell(id) && termOf(id) > termOf(leader));
    const isWellLed = leader !== undefined && leader === this.#leader && isWell(leader) && !isDeposed;
    this.#leader = leader;
    for (const id of nodeIds) if (!isWellLed || !isWell(id)) this.#troubledAt.set(id, cluster.time.now);
  }

  #isCalmSince(nodeId: string, since: number): boolean {
    return (this.#troubledAt.get(nodeId) ?? 0) < since - catchUpMs;
  }

  #judgeLag(nodeId: string): void {
    const { simulation, machines, journal, count } = this.#deps;
    const { cluster, nodeIds, conditions } = simulation;
    const sickness = machines.sicknessOf(nodeId);
    // If only some writes stall, the node that they hit is really slower than the others.
    const isUneven =
      sickness?.kind === 'slow-disk' && sickness.share < 1 && sickness.writeMs > conditions.timings.diskStallTimeoutMs;
    const isLikeAll = !isUneven && nodeIds.every((id) => machines.sicknessOf(id) !== undefined);
    if (isLikeAll || this.#isCalmSince(nodeId, cluster.time.now)) journal.violate('W1', `${nodeId} counts as behind`);
    if (sickness === undefined || this.#behind.has(nodeId)) return;
    this.#behind.add(nodeId);
    count('sick nodes that were behind');
  }

  #ask(nodeId: string): void {
    const { cluster, nodeIds } = this.#deps.simulation;
    const runtime = cluster.runtime(nodeId);
    const question = { nodeId, runtime, at: cluster.time.now, unable: nodeIds.filter((id) => this.#isUnable(id)) };
    this.#open = question;
    cluster.clock(nodeId).deliver(() => runtime.canStop((outcome) => this.#judgeAnswer(question, outcome)));
  }

  #isUnable(nodeId: string): boolean {
    const { simulation, machines, isStopping } = this.#deps;
    return (
      !simulation.cluster.isAlive(nodeId) || isStopping(nodeId) || machines.sicknessOf(nodeId)?.kind === 'hanging-disk'
    );
  }

  #judgeAnswer({ nodeId, at, unable }: Question, outcome: AdminOutcome): void {
    const { simulation, journal, count } = this.#deps;
    const { nodeIds } = simulation;
    this.#open = undefined;
    this.#noteTroubles();
    journal.note(nodeId, 'says whether it can stop', outcome);
    count(outcome.ok ? 'stops that were approved' : 'stops that were refused');
    const others = nodeIds.filter((id) => id !== nodeId);
    const able = others.filter((id) => !unable.includes(id) || !this.#isUnable(id));
    if (able.length < others.length) count('questions beside a voter that cannot store');
    if (outcome.ok) {
      if (2 * able.length <= nodeIds.length) journal.violate('W2', `${nodeId} may stop, with only ${able.join()} left`);
      return;
    }
    const calm = others.filter((id) => this.#isCalmSince(id, at));
    if (this.#isCalmSince(nodeId, at) && 2 * calm.length > nodeIds.length) {
      journal.violate('W3', `${nodeId} may not stop: ${outcome.failure.text}`);
    }
  }
}
