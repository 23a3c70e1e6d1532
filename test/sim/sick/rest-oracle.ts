import type { NodeSimulation } from '../nodes/node-simulation.ts';
import type { Sickness } from '../sickness.ts';
import type { Journal } from '../world/journal.ts';
import { settleMs } from './sick-conditions.ts';

const watchMs = 100;

/** Nodes that stand still for this many milliseconds, each at its own moments, can differ for seconds by chance. */
const unevenMsMin = 500;

/** Away, and home again. */
const unluckyMovesMax = 2;

/** How often a client may leave a node whose write has stalled. In a run, each node has dozens of such writes. */
const stallMovesMax = 2;

/** After such a move, it needs a new spare link, whose node may have stalled too. */
const dialsPerStallMove = 4;

/** How often it may find a stalled write when it dials that node to go back. The pauses double, from two seconds. */
const stalledReturnsMax = 5;

/** For how long it then avoids the node, less the time that a move can take. */
const avoidedMs = 29_000;

/** Within this many intervals of pings after a move, a client opens its next spare link. It waits while a write stalls. */
const nextSpareIntervals = { usual: 2, slowDisk: 4 } as const;

/** A client takes a node for dead that has been silent for this many intervals of pings. */
const silentIntervals = 2;

/** After this many intervals of pings without a result, locks are about to be lost. */
const lastResortIntervals = 6;

/**
 * If all nodes are equally sick, a change gains nothing. From now on, leadership is handed on at most once (H4), and no client
 * moves or opens a connection (H5). If the nodes are too slow to keep a leader, clients must search: to them, a node without
 * a leader looks like one that is cut off. And busy clients follow a new leader.
 */
export function checkRest(
  simulation: NodeSimulation,
  journal: Journal,
  sickness: Sickness,
  longestPairMs: () => number,
): void {
  const { pingIntervalMs, timings } = simulation.conditions;
  checkLeadership(simulation, journal, sickness);
  if (pauseMsOf(sickness, timings.diskStallTimeoutMs) <= silentIntervals * pingIntervalMs)
    checkClients(simulation, journal, sickness, longestPairMs);
}

function checkLeadership(simulation: NodeSimulation, journal: Journal, sickness: Sickness): void {
  const { cluster } = simulation;
  const { leaving, logged } = cluster;
  const { timings } = simulation.conditions;
  let forcesElections =
    sickness.kind === 'slow-disk' && sickness.writeMs >= timings.diskStallTimeoutMs + timings.electionTimeoutMs;
  cluster.logged = (who, text, context) => {
    logged(who, text, context);
    // Somewhat shorter writes do so now and then.
    forcesElections ||= sickness.kind === 'slow-disk' && text.includes('has stopped leading: it waits for its disk');
  };
  const transfers = new Set<number | 'from an avoiding node'>();
  const avoids = (nodeId: string): boolean => cluster.avoidingLeadership.has(nodeId);
  cluster.leaving = (from, to, packet) => {
    leaving(from, to, packet);
    if (packet.kind !== 'raft' || packet.message.kind !== 'timeout-now' || simulation.isOver) return;
    // If disks force leaders to step down, a node that avoids leadership can win again and again, and may hand it on each time.
    transfers.add(forcesElections && avoids(from) && !avoids(to) ? 'from an avoiding node' : packet.message.term);
    if (transfers.size > 1) journal.violate('H4', `${from} hands on to ${to}, as number ${transfers.size}`);
  };
}

function checkClients(
  simulation: NodeSimulation,
  journal: Journal,
  sickness: Sickness,
  longestPairMs: () => number,
): void {
  const { cluster, gateways } = simulation;
  const { pingIntervalMs } = simulation.conditions;
  /** The one client that may have found its node worse than another by chance. */
  let unlucky: string | undefined;
  let unluckyMoves = 0;
  let unluckyDials = 0;
  const stalls = new Stalls(simulation);
  const isLeaderSettled = leaderWatchOf(simulation);
  const mustRest = (): boolean => !simulation.isOver && isLeaderSettled();
  const watchLeader = (): void => {
    isLeaderSettled();
    stalls.watch();
    if (!simulation.isOver) cluster.time.at(watchMs, watchLeader);
  };
  watchLeader();
  // Among five nodes, both nodes of a client can be the sick minority. To keep its locks then (H1), it must try the leader.
  const triedLeader = new Set<string>();
  const isLastResort = (client: string, endpoint: string): boolean =>
    simulation.nodeIds.length > 3 &&
    !triedLeader.has(client) &&
    endpoint.startsWith(`${cluster.leader()}:`) &&
    longestPairMs() + watchMs >= lastResortIntervals * pingIntervalMs;
  /** By `client endpoint`: until when a pause of the leader can keep that dial waiting, so that it is repeated once. */
  const unansweredUntil = new Map<string, number>();
  const returns = new Returns();
  const nextSpareMs = nextSpareIntervals[sickness.kind === 'slow-disk' ? 'slowDisk' : 'usual'] * pingIntervalMs;
  /** By client: until when its next dial still belongs to a move that it made before it had to rest. */
  const nextSpareUntil = new Map<string, number>();
  simulation.onDial = (client, endpoint) => {
    journal.note(client, `dials ${endpoint}`);
    const { now } = cluster.time;
    const endsEarlierMove = now < (nextSpareUntil.get(client) ?? 0);
    nextSpareUntil.delete(client);
    const isUnanswered = now < (unansweredUntil.get(`${client} ${endpoint}`) ?? 0);
    unansweredUntil.delete(`${client} ${endpoint}`);
    if (!mustRest() || endsEarlierMove) return;
    const isStalled = sickness.kind === 'slow-disk' && stalls.isStalled(endpoint);
    if (returns.allowsDial(client, endpoint, isStalled) || stalls.allowsDial(client)) return;
    // It needs a new spare link after each move, and another one to try its former node.
    if (client === unlucky && ++unluckyDials <= 2 * unluckyMovesMax) return;
    if (isLastResort(client, endpoint)) {
      triedLeader.add(client);
      if (sickness.kind === 'throttled') unansweredUntil.set(`${client} ${endpoint}`, now + sickness.waitMs);
    } else if (!isUnanswered) journal.violate('H5', `${client} dials ${endpoint}`);
  };
  for (const [at, gateway] of gateways.entries()) {
    let home = gateway.view?.nodeId;
    simulation.onServed.set(gateway, () => {
      const nodeId = gateway.view?.nodeId;
      const client = `c${at + 1}`;
      if (nodeId === home) return;
      if (!mustRest()) nextSpareUntil.set(client, cluster.time.now + nextSpareMs);
      const mayLeave = !mustRest() || (sickness.kind === 'slow-disk' && stalls.allowsMove(client, home, nodeId));
      const isReturn = returns.moved(client, home, nodeId, mayLeave) && !stalls.isAvoided(client, nodeId);
      if (!isReturn && !mayLeave) {
        if (unevenMsOf(sickness) >= unevenMsMin) unlucky ??= client;
        unluckyMoves += 1;
        if (client !== unlucky || unluckyMoves > unluckyMovesMax) journal.violate('H5', `${client} leaves ${home}`);
      }
      home = nodeId;
    });
  }
}

/** Returns a function that looks at the cluster, and says whether it has had the same leader for `settleMs`. */
function leaderWatchOf({ cluster }: NodeSimulation): () => boolean {
  let former = cluster.leader();
  let searchesUntil = 0;
  return () => {
    const leader = cluster.leader();
    if (leader === undefined || leader !== former) searchesUntil = cluster.time.now + settleMs;
    former = leader;
    return cluster.time.now >= searchesUntil;
  };
}

/**
 * A node is not ready while a write exceeds `diskStallTimeoutMs`. Equally slow disks do that at different moments. Until the
 * write ends, such a disk looks like one that hangs, so a client may leave for a node that is ready.
 */
class Stalls {
  readonly #simulation: NodeSimulation;
  readonly #stalledAt = new Map<string | undefined, number>();
  readonly #readyAt = new Map<string | undefined, number>();
  readonly #moves = new Map<string, number>();
  readonly #dialsLeft = new Map<string, number>();
  /** By `client node`. */
  readonly #leftAt = new Map<string, number>();

  constructor(simulation: NodeSimulation) {
    this.#simulation = simulation;
  }

  watch(): void {
    const { cluster, nodeIds } = this.#simulation;
    if (this.#simulation.isOver) return;
    for (const nodeId of nodeIds) {
      const runtime = cluster.runtime(nodeId);
      if (runtime.isReady) this.#readyAt.set(nodeId, cluster.time.now);
      else if (runtime.isConnected) this.#stalledAt.set(nodeId, cluster.time.now);
    }
  }

  allowsMove(client: string, from: string | undefined, to: string | undefined): boolean {
    this.watch();
    // A write can end while the client attaches its sessions.
    const since = this.#simulation.cluster.time.now - 2 * watchMs;
    const moves = this.#moves.get(client) ?? 0;
    const isBetter = (this.#stalledAt.get(from) ?? 0) > since && (this.#readyAt.get(to) ?? 0) > since;
    if (!isBetter || moves >= stallMovesMax) return false;
    this.#moves.set(client, moves + 1);
    this.#dialsLeft.set(client, dialsPerStallMove);
    this.#leftAt.set(`${client} ${from}`, this.#simulation.cluster.time.now);
    this.#simulation.count('moves from a stalled write among slow disks');
    return true;
  }

  allowsDial(client: string): boolean {
    const left = this.#dialsLeft.get(client) ?? 0;
    this.#dialsLeft.set(client, left - 1);
    return left > 0;
  }

  isStalled(endpoint: string): boolean {
    const runtime = this.#simulation.cluster.runtime(nodeAt(endpoint));
    return !runtime.isReady && runtime.isConnected;
  }

  isAvoided(client: string, nodeId: string | undefined): boolean {
    const leftAt = this.#leftAt.get(`${client} ${nodeId}`);
    return leftAt !== undefined && this.#simulation.cluster.time.now < leftAt + avoidedMs;
  }
}

/**
 * A client that leaves a node for a good reason avoids that node for half a minute or more, and goes back only then. For that
 * it needs one dial to the node, one move, and one dial for its next spare link.
 */
class Returns {
  /** As `client node`. */
  readonly #moves = new Set<string>();
  readonly #dials = new Set<string>();
  readonly #needsSpare = new Set<string>();
  readonly #stalledDials: string[] = [];

  /** A dial that finds the node with a stalled write is of no use, and is repeated. */
  allowsDial(client: string, endpoint: string, isStalled: boolean): boolean {
    const dial = `${client} ${nodeAt(endpoint)}`;
    const mayRepeat = this.#stalledDials.filter((each) => each === dial).length < stalledReturnsMax;
    if (isStalled && mayRepeat && this.#dials.has(dial)) {
      this.#stalledDials.push(dial);
      return true;
    }
    return this.#dials.delete(dial) || this.#needsSpare.delete(client);
  }

  /** Returns whether the client has gone back. */
  moved(client: string, from: string | undefined, to: string | undefined, hasReason: boolean): boolean {
    if (hasReason) for (const allowed of [this.#moves, this.#dials]) allowed.add(`${client} ${from}`);
    this.#dials.delete(`${client} ${to}`);
    const isReturn = this.#moves.delete(`${client} ${to}`);
    if (isReturn && !hasReason) this.#needsSpare.add(client);
    return isReturn;
  }
}

const nodeAt = (endpoint: string): string => endpoint.split(':')[0] ?? '';

/** For how long a node serves nobody at a time. One with a slow disk is not ready from `diskStallTimeoutMs` on. */
function pauseMsOf(sickness: Sickness, diskStallTimeoutMs: number): number {
  return unevenMsOf(sickness) - (sickness.kind === 'slow-disk' ? diskStallTimeoutMs : 0);
}

/** For how long one node can stand still while another does not. */
function unevenMsOf(sickness: Sickness): number {
  if (sickness.kind === 'throttled') return sickness.waitMs;
  return sickness.kind === 'slow-disk' ? sickness.writeMs : 0;
}
