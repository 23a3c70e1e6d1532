import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { constants, networkInterfaces, setPriority } from 'node:os';
import { setTimeout as pause } from 'node:timers/promises';
import { nowMs } from '../clock.ts';
import { cpuUsOf } from '../processes/cost.ts';
import { latencyOf, median } from '../statistics.ts';
import { type Run, reportFor } from '../suite.ts';
import { startCable } from './cable.ts';
import { connectToEcho, roundTripOf } from './echo.ts';

// Each TCP packet for 127.0.0.1 leaves through the device `near`, and comes back through `far` half a round trip later.
// So all services get the same delay without any setting, and TCP's own handshakes and windows take their real time.

/** They let packets from and to 127.0.0.1 pass other devices than `lo`. */
const kernelSettings = { 'all/route_localnet': 1, 'all/accept_local': 1, 'all/rp_filter': 0, 'far/rp_filter': 0 };

const ipCommands = [
  'link set dev lo up',
  // Without ARP, a device sends to its own hardware address, so both ends have the same one.
  'link set dev near address 02:00:00:00:00:01 arp off txqueuelen 10000 up',
  'link set dev far address 02:00:00:00:00:01 arp off up',
  // CUBIC is the default of Linux. The figures should not depend on what this machine has chosen.
  'route add 127.0.0.1 dev near src 127.0.0.1 table 1 congctl cubic',
  // `iif lo` matches outgoing packets. This rule must come before the one for local addresses, which has priority 0.
  'rule add priority 1 iif lo ipproto tcp table 1',
  'rule add priority 2 table local',
  'rule del priority 0',
];

const idleSamples = 51;
const sampleGapMs = 200;

/** Runs `work` with a delay on loopback, and adds the measured delay and its cost to the figures. */
export async function withDelay(run: Run, roundTripMs: number, work: () => Promise<void>): Promise<void> {
  const cablePid = await delayLoopback(roundTripMs / 2, run.folder);
  const report = reportFor(run, 'measured', 'network', `set to ${roundTripMs} ms`);
  const echo = await connectToEcho();
  const idle: number[] = [];
  while (idle.length < idleSamples) idle.push(await roundTripOf(echo));
  report('round trip p50 before the run', 'ms', median(idle));

  const startedAt = nowMs();
  const done = new AbortController();
  const [samples] = await Promise.all([sampleUntil(done.signal, echo), work().finally(() => done.abort())]);
  echo.end();
  const { p50, p99 } = latencyOf(samples);
  report('round trip p50 during the run', 'ms', p50);
  report('round trip p99 during the run', 'ms', p99);
  report('CPU time of the delay', '% of a processor', (100 * cpuUsOf(cablePid)) / 1_000 / (nowMs() - startedAt));
}

/** Returns the id of the process that delays the packets. */
async function delayLoopback(delayMs: number, folder: string): Promise<number> {
  if (Object.keys(networkInterfaces()).length > 0) throw new Error('the delay needs an unused network namespace');
  const pid = await startCable(delayMs, folder);
  // Otherwise a service that keeps the processors busy would get a slower network.
  setPriority(pid, constants.priority.PRIORITY_HIGHEST);
  for (const [name, value] of Object.entries(kernelSettings)) {
    writeFileSync(`/proc/sys/net/ipv4/conf/${name}`, `${value}`);
  }
  execFileSync('ip', ['-batch', '-'], { input: `${ipCommands.join('\n')}\n` });
  return pid;
}

async function sampleUntil(signal: AbortSignal, echo: Socket): Promise<readonly number[]> {
  const samples: number[] = [];
  while (!signal.aborted) {
    samples.push(await roundTripOf(echo));
    await pause(sampleGapMs);
  }
  return samples;
}
