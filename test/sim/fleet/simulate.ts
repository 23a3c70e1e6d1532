import { RandomStream } from '../../../src/testing/index.ts';
import { crowdedSpreadMsPerClient } from '../crowd.ts';
import { AbsenceChecker } from '../disconnects/absence-checker.ts';
import type { Layer, SeedOptions, SeedResult } from '../layer.ts';
import { assertRule, Violation } from '../violation.ts';
import { Workloads } from '../workloads/workloads.ts';
import { expectDiallingToEnd } from '../world/dialling.ts';
import { runWorld } from '../world/run-world.ts';
import { serveWithBareMajority } from './bare-majority.ts';
import { ClusterWatch } from './cluster-watch.ts';
import { expectedFleetEvents } from './counts.ts';
import { disconnectFirstWaiter } from './disconnected-waiter.ts';
import { Disruptions } from './disruptions.ts';
import { excuseMixedFounders } from './exceptions.ts';
import { applyDelays, conditionsOf, type FleetConditions, fleetFaults } from './fleet-conditions.ts';
import { FleetFaults } from './fleet-faults.ts';
import { FleetSimulation } from './fleet-simulation.ts';
import { MemberCounts } from './member-counts.ts';
import { Platform } from './platform.ts';
import { recover } from './recovery.ts';
import { RemoteClients } from './remote-clients.ts';

/** How long the first cluster may take to grant a lock, in virtual milliseconds. */
const foundingMs = 60_000;

export const fleetLayer: Layer = {
  name: 'fleet',
  faults: fleetFaults,
  coverage: {
    seedsMin: 100,
    frequent: [],
    rare: expectedFleetEvents,
    // Only one or two seeds in a hundred have the first two. The third is rarer still, because other faults disturb the return.
    seedsMinOf: { 'abandoned learners removed': 500, 'copies set aside': 500, 'whole fleets returned': 2_000 },
  },
  run: simulateFleet,
  faultsMsOf: (seed, { safetyMs, without = [] }) => safetyMs ?? conditionsOf(seed, without).faultsMs,
};

/** Runs a fleet of processes with `join: 'auto'` through the phases of README.md. */
export function simulateFleet(seed: number, options: SeedOptions): Promise<SeedResult> {
  const drawn = conditionsOf(seed, options.without ?? []);
  const conditions = { ...drawn, faultsMs: options.safetyMs ?? drawn.faultsMs };
  const fleet = new FleetSimulation(conditions.fleet);
  return runWorld(fleet, { layer: 'fleet', options, conditions }, () => runPhases(fleet, conditions));
}

async function runPhases(fleet: FleetSimulation, conditions: FleetConditions): Promise<void> {
  applyDelays(fleet, conditions);
  const clients = new RemoteClients(fleet, fleet.has('threads'));
  new AbsenceChecker(fleet.cluster, {
    heartbeatIntervalMs: fleet.options.timings?.heartbeatIntervalMs,
    count: (event) => fleet.journal.count(event),
    starves: (text) => fleet.journal.fail(new Violation('L11', text)),
  });
  if (conditions.isCrowded) fleet.cluster.loadLimits = { spreadMsPerClient: crowdedSpreadMsPerClient };
  fleet.discover = () => fleet.names.map((name) => `${name}:7400`);
  fleet.listeners.push(new MemberCounts(fleet));
  new ClusterWatch(fleet);
  fleet.watch(() => excuseMixedFounders(fleet));
  for (let count = 0; count < conditions.clients; count += 1) clients.add();
  await startAll(fleet);
  if (!conditions.isFoundedUnderFaults) {
    const isFounded = await fleet.pass(foundingMs, () => fleet.oracle.grants > 0);
    assertRule(isFounded, 'J7', () => 'a new fleet grants no lock');
  }
  const workloads = new Workloads(fleet, {
    ttlMsMax: 40_000,
    areUnrelated: (one, other) => fleet.oracle.areUnrelated(one, other),
  });
  if (conditions.operations.length > 0) await new Platform(fleet, conditions).operate();
  const disruptions = new Disruptions(fleet);
  for (const disruption of conditions.disruptions) await disruptions.perform(disruption);
  new FleetFaults(fleet, conditions);
  await fleet.pass(conditions.faultsMs, undefined, 1_000);
  fleet.faults.end();
  if (fleet.has('bare-majority')) await serveWithBareMajority(fleet);
  await recover(fleet, clients);
  workloads.stop();
  await workloads.expectEnds();
  await expectDiallingToEnd(fleet);
  workloads.check();
  if (fleet.has('disconnects')) disconnectFirstWaiter(fleet);
}

async function startAll(fleet: FleetSimulation): Promise<void> {
  const stream = new RandomStream(fleet.options.seed, 'start of a fleet');
  for (const name of fleet.names) {
    await fleet.pass(stream.exponential(300));
    fleet.start(name);
  }
}
