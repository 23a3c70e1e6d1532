import { execFile } from 'node:child_process';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { withoutSlowStarts } from '../../slow-starts.ts';
import { Fleet, type FleetOptions } from '../fleet.ts';

/** See test/README.md. */
const size = Number(process.env['HOLDFAST_TEST_PROCESSES'] ?? 6);
const isSizeGiven = process.env['HOLDFAST_TEST_PROCESSES'] !== undefined;
const voters = Math.min(5, size);

const options: FleetOptions = {
  size,
  // With five, any two voters can be replaced.
  founders: isSizeGiven ? 5 : 3,
  sessionTtl: 2_000,
  // About twenty requests a second from all together, so that a large fleet does not use up the processors.
  work: { callers: 1, locks: 1, holdMs: 1, restMsMax: size * 100, probeRestMs: size * 200 },
  timeoutMs: isSizeGiven ? 600_000 : 120_000,
};

/** Kills and restarts one process at a time, the next when the former is ready. */
async function restartAll(fleet: Fleet, emptiesDisks: boolean): Promise<void> {
  await fleet.untilGranted(10);
  const from = performance.now();
  for (const name of fleet.names) {
    await fleet.end(name, 'SIGKILL');
    if (emptiesDisks) await fleet.emptyDisk(name);
    fleet.launch(name);
    await fleet.untilReady(name);
  }
  await fleet.untilVoters(voters);
  await fleet.untilGranted(10);
  const ms = Math.round(performance.now() - from);
  if (isSizeGiven) console.log(`restarted with ${emptiesDisks ? 'empty' : 'their'} disks in ${ms} ms`);
}

/** Prints the roles of a fleet that has settled, and how long it takes to replace two voters. */
async function measure(fleet: Fleet, formedMs: number): Promise<void> {
  await fleet.until('the standbys', () => fleet.with('standby').length >= Math.min(2, size - 5));
  await fleet.until('all processes', () => fleet.record.roles.size === size);
  // A process too many would have asked for a place by then.
  await pause(10_000);
  const roles = ['voter', 'standby', 'client'].map((role) => `${fleet.with(role).length} ${role}s`);
  console.log(`${size} processes: ${roles.join(', ')}; five voters after ${formedMs} ms`);
  const killed = fleet.with('voter').slice(0, 2);
  for (const name of killed) await fleet.end(name, 'SIGKILL');
  console.log(`two voters killed: five again after ${await fleet.untilVoters(5)} ms`);
  for (const name of killed) fleet.launch(name);
  for (const name of killed) await fleet.untilReady(name);
}

it('processes with the same options become voters, standbys and clients of one cluster, also with new disks', async () => {
  await using fleet = await Fleet.start(options);
  const formedMs = await fleet.untilVoters(voters);
  if (isSizeGiven) {
    await measure(fleet, formedMs);
    await restartAll(fleet, false);
  }

  await restartAll(fleet, true);
  await fleet.killAll();

  const { overlaps, fallingTokens, clusterIds, longestIdleLock, log } = fleet.record;
  if (isSizeGiven) console.log(`at most ${longestIdleLock.ms} ms without a grant`);
  expect([...overlaps, ...fallingTokens], log).toEqual([]);
  expect(clusterIds.size, log).toBe(1);
}, 1_800_000);

it('the example examples/joining.mjs works as described and exits by itself', async () => {
  const root = fileURLToPath(new URL('../../..', import.meta.url));
  const { stdout, stderr } = await promisify(execFile)(process.execPath, ['examples/joining.mjs'], { cwd: root });

  expect(stdout).toContain('the last one has the lock: true');
  expect(withoutSlowStarts(stderr)).toBe('');
});
