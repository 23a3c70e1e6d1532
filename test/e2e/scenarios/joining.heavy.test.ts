import { execFile } from 'node:child_process';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { withoutSlowStarts } from '../../slow-starts.ts';
import { pollMsMax, until } from '../../support/waiting.ts';
import { end, type FleetOptions, killAll, type RecordedFleet, startFleet } from '../fleet.ts';

/** See test/README.md. */
const size = Number(process.env['HOLDFAST_TEST_PROCESSES'] ?? 6);
const isSizeGiven = process.env['HOLDFAST_TEST_PROCESSES'] !== undefined;
const voters = Math.min(5, size);
const withinMs = isSizeGiven ? 600_000 : pollMsMax;

const options: FleetOptions = {
  size,
  // With five, any two voters can be replaced.
  founders: isSizeGiven ? 5 : 3,
  sessionTtl: 2_000,
  // About twenty requests a second from all together, so that a large fleet does not use up the processors.
  work: { callers: 1, locks: 1, holdMs: 1, restMsMax: size * 100, probeRestMs: size * 200 },
};

/** Kills and restarts one process at a time, the next when the former is ready. */
async function restartAll(fleet: RecordedFleet, emptiesDisks: boolean): Promise<void> {
  await fleet.record.untilGranted(10, withinMs);
  const from = performance.now();
  for (const name of fleet.cluster.allIds) {
    await end(fleet, name, 'SIGKILL');
    if (emptiesDisks) fleet.cluster.wipe(name);
    fleet.cluster.start(name);
    await fleet.cluster.untilReady([name], withinMs);
  }
  await fleet.record.untilVoters(voters, withinMs);
  await fleet.record.untilGranted(10, withinMs);
  const ms = Math.round(performance.now() - from);
  if (isSizeGiven) console.log(`restarted with ${emptiesDisks ? 'empty' : 'their'} disks in ${ms} ms`);
}

/** Prints the roles of a fleet that has settled, and how long it takes to replace two voters. */
async function measure(fleet: RecordedFleet, formedMs: number): Promise<void> {
  await until('the standbys', () => fleet.record.with('standby').length >= Math.min(2, size - 5), withinMs);
  await until('all processes', () => fleet.record.roles.size === size, withinMs);
  // A process too many would have asked for a place by then.
  await pause(10_000);
  const roles = ['voter', 'standby', 'client'].map((role) => `${fleet.record.with(role).length} ${role}s`);
  console.log(`${size} processes: ${roles.join(', ')}; five voters after ${formedMs} ms`);
  const killed = fleet.record.with('voter').slice(0, 2);
  for (const name of killed) await end(fleet, name, 'SIGKILL');
  console.log(`two voters killed: five again after ${await fleet.record.untilVoters(5, withinMs)} ms`);
  for (const name of killed) fleet.cluster.start(name);
  await fleet.cluster.untilReady(killed, withinMs);
}

it('processes with the same options become voters, standbys and clients of one cluster, also with new disks', async () => {
  const fleet = await startFleet(options);
  const formedMs = await fleet.record.untilVoters(voters, withinMs);
  if (isSizeGiven) {
    await measure(fleet, formedMs);
    await restartAll(fleet, false);
  }

  await restartAll(fleet, true);
  await killAll(fleet);

  const { overlaps, fallingTokens, clusterIds, longestIdleLock } = fleet.record;
  if (isSizeGiven) console.log(`at most ${longestIdleLock.ms} ms without a grant`);
  expect([...overlaps, ...fallingTokens]).toEqual([]);
  expect(clusterIds.size).toBe(1);
}, 1_800_000);

it('the example examples/joining.mjs works as described and exits by itself', async () => {
  const root = fileURLToPath(new URL('../../..', import.meta.url));
  const { stdout, stderr } = await promisify(execFile)(process.execPath, ['examples/joining.mjs'], { cwd: root });

  expect(stdout).toContain('the last one has the lock: true');
  expect(withoutSlowStarts(stderr)).toBe('');
});
