import { RandomStream } from '../../../src/testing/index.ts';
import { crowdedSpreadMsPerClient } from '../crowd.ts';
import { AbsenceChecker } from '../disconnects/absence-checker.ts';
import type { SeedResult } from '../layer.ts';
import type { SeedOptions } from '../layers.ts';
import { followLevelPlan } from '../level-plan.ts';
import { assertRule, Violation } from '../violation.ts';
import { ResettingProxy } from '../world/resetting-proxy.ts';
import { serveWithBareMajority } from './bare-majority.ts';
import { ClusterWatch } from './cluster-watch.ts';
import { disconnectFirstWaiter } from './disconnected-waiter.ts';
import { Disruptions } from './disruptions.ts';
import { excuseMixedFounders } from './exceptions.ts';
import { applyDelays, conditionsOf, type FleetConditions } from './fleet-conditions.ts';
import { FleetFaults } from './fleet-faults.ts';
import { FleetSimulation } from './fleet-simulation.ts';
import { MemberCounts } from './member-counts.ts';
import { Platform } from './platform.ts';
import { recover } from './recovery.ts';
import { RemoteClients } from './remote-clients.ts';

export { expectedFleetEvents } from './counts.ts';
export { fleetFaults } from './fleet-conditions.ts';

/** How long the first cluster may take to grant a lock, in virtual milliseconds. */
const foundingMs = 60_000;

/** Runs a fleet of processes with `join: 'auto'` through the phases of README.md. */
export function simulateFleet(seed: number, options: SeedOptions): SeedResult {
  const drawn = conditionsOf(seed, options.without);
  const conditions = { ...drawn, faultsMs: options.safetyMs ?? drawn.faultsMs };
  const fleet = new FleetSimulation(conditions.fleet);
  const clients = new RemoteClients(fleet, conditions.hasThreads);
  let failure: SeedResult['failure'];
  try {
    runPhases(fleet, clients, conditions);
  } catch (error) {
    failure = failureOf(error instanceof Error ? error : new Error(String(error)), { fleet, clients, conditions });
  }
  const { oracle, journal, now } = fleet;
  const { steps } = fleet.cluster.time;
  const hash = `${steps}/${oracle.grants}/${oracle.clusterIds.join('/')}`;
  return { seed, steps, virtualMs: now, counts: [...journal.counts], failure, hash };
}

function runPhases(fleet: FleetSimulation, clients: RemoteClients, conditions: FleetConditions): void {
  applyDelays(fleet, conditions);
  const proxy = new ResettingProxy(fleet.cluster);
  new AbsenceChecker(fleet.cluster, {
    heartbeatIntervalMs: fleet.options.timings?.heartbeatIntervalMs,
    count: (event) => fleet.journal.count(event),
    starves: (text) => {
      fleet.oracle.violation ??= new Violation('L11', text);
    },
  });
  if (conditions.isCrowded) fleet.cluster.loadLimits = { spreadMsPerClient: crowdedSpreadMsPerClient };
  fleet.discover = () => fleet.names.map((name) => `${name}:7400`);
  fleet.listeners.push(new MemberCounts(fleet));
  new ClusterWatch(fleet);
  fleet.watch(() => excuseMixedFounders(fleet));
  for (let count = 0; count < conditions.clients; count += 1) clients.add();
  startAll(fleet);
  if (!conditions.isFoundedUnderFaults) {
    const isFounded = fleet.run(foundingMs, () => fleet.oracle.grants > 0);
    assertRule(isFounded, 'F7', () => 'a new fleet grants no lock');
  }
  const endRaises = followLevelPlan(fleet.cluster, {
    seed: fleet.options.seed,
    withinMs: conditions.faultsMs,
    count: (event) => fleet.journal.count(event),
  });
  if (conditions.operations.length > 0) {
    const platform = new Platform(fleet, conditions);
    for (const operation of conditions.operations) platform.perform(operation);
    platform.end();
  }
  const disruptions = new Disruptions(fleet);
  for (const disruption of conditions.disruptions) disruptions.perform(disruption);
  const faults = new FleetFaults(fleet, conditions, () => clients.names);
  const endPauses = clients.pauseSides();
  const resets = new RandomStream(fleet.options.seed, 'resets of clients');
  const endResets = conditions.hasDisconnects ? proxy.resetAtRandom(resets, 5_000) : undefined;
  fleet.run(conditions.faultsMs, undefined, 1_000);
  endResets?.();
  endPauses();
  endRaises();
  faults.end();
  if (conditions.faults.includes('bare-majority')) serveWithBareMajority(fleet);
  recover(fleet, clients);
  if (conditions.hasDisconnects) disconnectFirstWaiter(fleet, proxy);
}

function startAll(fleet: FleetSimulation): void {
  const stream = new RandomStream(fleet.options.seed, 'start of a fleet');
  for (const name of fleet.names) {
    fleet.run(stream.exponential(300));
    fleet.start(name);
  }
}

interface Run {
  readonly fleet: FleetSimulation;
  readonly clients: RemoteClients;
  readonly conditions: FleetConditions;
}

function failureOf(error: Error, { fleet, clients, conditions }: Run): SeedResult['failure'] {
  const isViolation = error instanceof Violation;
  const report = [
    ...fleet.journal.story,
    '',
    ...fleet.table,
    ...clients.table,
    '',
    `conditions: ${JSON.stringify(conditions, (_, value) => (typeof value === 'number' ? +value.toFixed(1) : value))}`,
    `after ${(fleet.now / 1_000).toFixed(3)} s: ${isViolation ? error.message : error.stack}`,
    `repeat: npm run sim -- --layer fleet --seed ${fleet.options.seed}`,
  ];
  return { rule: isViolation ? error.rule : error.name, message: error.message, report: report.join('\n') };
}
