import type { NodeSimulation } from '../nodes/node-simulation.ts';
import type { Sickness } from '../sickness.ts';
import type { Journal } from '../world/journal.ts';

type Budget = Readonly<Record<'moves' | 'dials', number>>;

/** What each client may spend in a run. It cannot always tell a slow cluster from a failed node, and it follows a new leader. */
const usualBudget: Budget = { moves: 15, dials: 30 };

/** Nodes whose writes stall take turns being ready, and clients follow them. */
const stalledBudget: Budget = { moves: 45, dials: 90 };

/** A client takes a node for dead that has been silent for this many intervals of pings. H5 does not apply to longer pauses. */
const silentIntervals = 2;

/**
 * If all nodes are equally sick, a change gains nothing. From now on, leadership is handed on at most once (H4), and each client
 * keeps to a budget of moves and dials (H5).
 */
export function checkRest(simulation: NodeSimulation, journal: Journal, sickness: Sickness): void {
  checkLeadership(simulation, journal);
  const { pingIntervalMs, timings } = simulation.conditions;
  const pauseMs = pauseMsOf(sickness, timings.diskStallTimeoutMs);
  if (pauseMs > silentIntervals * pingIntervalMs) return;
  checkClients(simulation, journal, sickness.kind === 'slow-disk' && pauseMs > 0 ? stalledBudget : usualBudget);
}

function checkLeadership(simulation: NodeSimulation, journal: Journal): void {
  const { cluster } = simulation;
  const { leaving } = cluster;
  const terms = new Set<number>();
  cluster.leaving = (from, to, packet) => {
    leaving(from, to, packet);
    if (packet.kind !== 'raft' || packet.message.kind !== 'timeout-now' || simulation.isOver) return;
    terms.add(packet.message.term);
    if (terms.size > 1) journal.violate('H4', `${from} hands on to ${to}, as number ${terms.size}`);
  };
}

function checkClients(simulation: NodeSimulation, journal: Journal, budget: Budget): void {
  const spent = { moves: new Map<string, number>(), dials: new Map<string, number>() };
  const spend = (client: string, what: keyof Budget, target: string): void => {
    if (simulation.isOver) return;
    const count = (spent[what].get(client) ?? 0) + 1;
    spent[what].set(client, count);
    journal.count(`${what} among equally sick nodes`, `${client} to ${target}`);
    if (count > budget[what]) journal.violate('H5', `${client} exceeds its budget of ${budget[what]} ${what}`);
  };
  simulation.onDial = (client, endpoint) => spend(client, 'dials', endpoint);
  for (const [at, gateway] of simulation.gateways.entries()) {
    let home = gateway.view?.nodeId;
    simulation.onServed.set(gateway, () => {
      const nodeId = gateway.view?.nodeId;
      if (nodeId === undefined || nodeId === home) return;
      spend(`c${at + 1}`, 'moves', nodeId);
      home = nodeId;
    });
  }
}

/** For how long a node serves nobody at a time. One with a slow disk is not ready from `diskStallTimeoutMs` on. */
function pauseMsOf(sickness: Sickness, diskStallTimeoutMs: number): number {
  if (sickness.kind === 'throttled') return sickness.waitMs;
  return sickness.kind === 'slow-disk' ? sickness.writeMs - diskStallTimeoutMs : 0;
}
