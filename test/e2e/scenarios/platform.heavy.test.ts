import { describe, expect, it } from 'vitest';
import { withRepetitions } from '../../repetitions.ts';
import { monotonicNow, until } from '../../support/waiting.ts';
import { end, killAll, type RecordedFleet, recordedProcess, startFleet, type Work } from '../fleet.ts';

/** See test/README.md. */
const rounds = Number(process.env['HOLDFAST_TEST_ROUNDS'] ?? 1);
const printsFigures = process.env['HOLDFAST_TEST_ROUNDS'] !== undefined;
const timeoutMs = (rounds + 1) * 300_000;

const founders = 3;
const outageMsMax = 5_000;

/** A new cluster waits for the longest session that a former one may have had. */
const foundingWaitMs = 10_000;

/** Shorter holds mean more grants, which take most of the processor time. */
const holdMs = withRepetitions || printsFigures ? 40 : 150;

/** 32 callers have sessions that are open from the first step to the last. Each process of the fleet has two more. */
const clients = ['c0', 'c1'] as const;
const clientWork: Work = { callers: 16, locks: 4, holdMs, restMsMax: 0, probeRestMs: 250 };
const fleetWork: Work = { ...clientWork, callers: 2 };

/** Starts a fleet with the default timings, takes the steps while all callers are at work, and checks what they saw. */
async function drive(size: number, steps: (fleet: RecordedFleet) => Promise<void>, title: string): Promise<void> {
  const fleet = await startFleet({ size, founders, work: fleetWork });
  await fleet.cluster.untilReady(fleet.cluster.allIds);
  await fleet.record.untilVoters(Math.min(5, size));
  const { endpoints } = fleet.cluster;
  for (const name of clients) fleet.cluster.add(name, recordedProcess(fleet.record, name, { endpoints }, clientWork));
  await untilAllCallersGranted(fleet);

  const from = performance.now();
  await steps(fleet);
  await untilAllCallersGranted(fleet);
  await killAll(fleet);

  expectNoHarm(fleet, `${title}, ${rounds} rounds in ${Math.round((performance.now() - from) / 1_000)} s`);
}

async function untilAllCallersGranted(fleet: RecordedFleet): Promise<void> {
  const from = monotonicNow();
  const isAtWork = (name: string): boolean => fleet.record.callersSince(from, name) === clientWork.callers;
  await until('a grant for each caller', () => clients.every(isAtWork));
}

function expectNoHarm({ record, cluster }: RecordedFleet, title: string): void {
  const { holds, overlaps, fallingTokens, clusterIds, lostHandles, errors } = record;
  const { longestOutage, longestIdleLock, longestStall, firstGrantMs } = record;
  const longestClose = (some: readonly string[]): number =>
    Math.max(0, ...record.closings.filter(({ name }) => some.includes(name)).map(({ ms }) => ms));
  if (printsFigures) {
    const figures = [
      `${holds.length} grants`,
      `${overlaps.length} overlaps`,
      `longest outage of open sessions ${longestOutage.ms} ms`,
      `longest time without a holder ${longestIdleLock.ms} ms`,
      `longest delay of an event loop ${longestStall.ms} ms (${longestStall.name}, ${longestStall.processorMs} ms of processor time)`,
      `cluster ids ${[...clusterIds].join(' and ')}`,
      `${lostHandles.length} lost handles`,
      `${errors.length} failed calls`,
      `longest close() ${longestClose(cluster.ids)} ms for founders`,
      `${longestClose(cluster.allIds.slice(founders))} ms for others`,
      `first grant after ${Math.round(firstGrantMs)} ms`,
    ];
    console.log(`${title}: ${figures.join(', ')}`);
  }
  const harm = { overlaps, fallingTokens, lostHandles, errors, clusters: clusterIds.size };
  expect(harm, record.logOfFirstHarm).toEqual({
    overlaps: [],
    fallingTokens: [],
    lostHandles: [],
    errors: [],
    clusters: 1,
  });
  // Only a run that was started to measure has the machine to itself. The fleet simulator checks this limit in every run.
  for (const outage of printsFigures ? [longestOutage, longestIdleLock] : []) {
    expect(outage.ms, `${outage.text}${record.logAround(outage)}`).toBeLessThanOrEqual(outageMsMax);
  }
  expect(record.linesWith('may still be a member')).toEqual([]);
  expect(firstGrantMs).toBeGreaterThanOrEqual(foundingWaitMs);
}

async function startWithEmptyDisk(fleet: RecordedFleet, name: string): Promise<void> {
  fleet.cluster.wipe(name);
  fleet.cluster.start(name);
  await fleet.cluster.untilReady([name]);
}

async function rollingUpdates(fleet: RecordedFleet): Promise<void> {
  for (let round = 0; round < rounds; round += 1) {
    for (const name of fleet.cluster.allIds.toReversed()) {
      await end(fleet, name, 'SIGTERM');
      await startWithEmptyDisk(fleet, name);
    }
  }
}

/** Each round has two scale-downs. After one of them, the processes return with their disks, and after the other without. */
async function scaleDowns(fleet: RecordedFleet): Promise<void> {
  const others = fleet.cluster.allIds.slice(founders);
  for (let round = 0; round < rounds; round += 1) {
    for (const name of others.toReversed()) await end(fleet, name, 'SIGTERM');
    await restartFounder(fleet, `p${round % founders}`);
    await scaleUp(fleet, others, round % 2 === 0);

    await Promise.all(others.map((name) => end(fleet, name, 'SIGTERM')));
    await restartFounder(fleet, `p${(round + 1) % founders}`);
    await scaleUp(fleet, others, round % 2 === 1);
  }
}

/** The other two founders are a majority only if no process that has left still counts as a voter. */
async function restartFounder(fleet: RecordedFleet, name: string): Promise<void> {
  await end(fleet, name, 'SIGTERM');
  await fleet.record.untilGranted(20);
  await startWithEmptyDisk(fleet, name);
}

async function scaleUp(fleet: RecordedFleet, names: readonly string[], emptiesDisks: boolean): Promise<void> {
  for (const name of names) {
    if (emptiesDisks) fleet.cluster.wipe(name);
    fleet.cluster.start(name);
  }
  await fleet.cluster.untilReady(names);
  await fleet.record.untilVoters(5);
}

describe('a fleet that a platform drives stays one cluster, with one holder at a time and no lost lock', () => {
  it.for(withRepetitions ? [3, 7] : [3])(
    'in rolling updates of %i processes with empty disks, which wait only for /readyz',
    { timeout: timeoutMs },
    (size) => drive(size, rollingUpdates, `rolling updates of ${size} processes`),
  );

  it('in scale-downs from seven to three and back, one by one and all at once', { timeout: timeoutMs }, () =>
    drive(7, scaleDowns, 'scale-downs, one by one and all at once'),
  );
});
