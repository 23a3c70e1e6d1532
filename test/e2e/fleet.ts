import { fileURLToPath } from 'node:url';
import { expect, onTestFailed, onTestFinished } from 'vitest';
import { ProcessCluster } from '../support/process-cluster.ts';
import { autoJoinOptions } from '../support/program.ts';
import { Subprocess } from '../support/subprocess.ts';
import { pollMsMax, within } from '../support/waiting.ts';
import { FleetRecord } from './fleet-record.ts';

const script = fileURLToPath(new URL('./programs/joining.mjs', import.meta.url));

/** What the callers of one process do. The processes compete for the same locks. */
export interface Work {
  readonly callers: number;
  readonly locks: number;
  readonly holdMs: number;
  /** A caller rests for a random time up to this after each release. */
  readonly restMsMax: number;
  /** The pause between two requests for a free lock, which measure outages. */
  readonly probeRestMs: number;
}

export interface FleetOptions {
  /** The number of processes, which are called p0, p1 and so on. The first ones are the founders. */
  readonly size: number;
  readonly founders: number;
  readonly work: Work;
  readonly sessionTtl?: number;
}

/** Processes with `join: 'auto'`, and what they have reported. */
export interface RecordedFleet {
  readonly cluster: ProcessCluster;
  readonly record: FleetRecord;
}

/** Starts all processes, and does not wait for them. They end with the test, whose failure prints their log. */
export async function startFleet({ size, founders, work, sessionTtl }: FleetOptions): Promise<RecordedFleet> {
  const names = Array.from({ length: size }, (_, at) => `p${at}`);
  const record = new FleetRecord();
  const cluster = await ProcessCluster.prepare(names.slice(0, founders), {
    joining: names.slice(founders),
    health: true,
    program: (launch) => recordedProcess(record, launch.nodeId, { ...autoJoinOptions(launch), sessionTtl }, work),
  });
  onTestFinished(() => cluster.stop());
  onTestFailed(() => console.error(record.log));
  for (const name of names) cluster.start(name);
  return { cluster, record };
}

/** Starts a process that does this work. With `endpoints` among its options, it is a client. */
export function recordedProcess(record: FleetRecord, name: string, options: object, work: Work): Subprocess {
  const args = [script, JSON.stringify(options), JSON.stringify(work), name];
  const onLine = (text: string): void => record.add(name, JSON.parse(text));
  const subprocess = new Subprocess(args, { stdio: ['pipe', 'pipe', 'inherit'], onLine });
  record.started(name);
  record.note(name, 'starts');
  void subprocess.end().then((ending) => {
    if (subprocess.child.killed) record.note(name, 'has ended');
    else record.add(name, { kind: 'error', text: `ended by itself with ${ending}` });
  });
  return subprocess;
}

/** Records the signal, sends it, and waits for the end of the process. After SIGTERM, its exit code must be 0. */
export async function end({ cluster, record }: RecordedFleet, name: string, signal: NodeJS.Signals): Promise<void> {
  expect([...cluster.running.keys()]).toContain(name);
  record.ending(name);
  record.note(name, `gets ${signal}`);
  const ending = await within(pollMsMax, cluster.node(name).kill(signal));
  expect(ending, `the end of ${name}`).toBe(signal === 'SIGTERM' ? 0 : signal);
}

/** Kills all processes. The record is complete afterwards. */
export async function killAll(fleet: RecordedFleet): Promise<void> {
  await Promise.all([...fleet.cluster.running.keys()].map((name) => end(fleet, name, 'SIGKILL')));
}
