import { within } from '../../support/waiting.ts';
import type { Host } from '../host.ts';
import type { FaultContext, FaultResult } from './fault.ts';

const steps = [
  { name: '+60 s', ms: 60_000 },
  { name: '-60 s', ms: -60_000 },
  { name: '+1 h', ms: 3_600_000 },
] as const;

/** The largest accepted difference between the requested and the observed jump. */
const toleranceMs = 5_000;

/** Changes the time of day of one process or of all, and changes it back later. The monotonic clock stays correct. */
export async function clock({ cluster, random, history, rest }: FaultContext): Promise<FaultResult> {
  const step = random.pick(steps);
  const hosts = random.chance(0.3) ? cluster.hosts : [random.pick(cluster.hosts)];
  const [first] = hosts;
  if (first === undefined) return { what: 'clock: nobody', acted: false };
  const before = await leadOf(first);
  history.fault('clock', 'start', step.name);
  for (const { orders } of hosts) orders?.shiftWall(step.ms);
  const after = await leadOf(first);
  await rest(random.logUniform(300, 3_000));
  for (const { orders } of hosts) orders?.shiftWall(0);
  history.fault('clock', 'stop', step.name);
  const jumped = before !== undefined && after !== undefined && Math.abs(after - before - step.ms) < toleranceMs;
  return { what: `clock: ${step.name} ${hosts.length > 1 ? 'everywhere' : 'for one'}`, acted: jumped };
}

/**
 * The difference between the wall clock and the monotonic clock of a process, or undefined if it does not answer soon.
 */
async function leadOf(host: Host): Promise<number | undefined> {
  const answer = await within(1_000, host.ask({ kind: 'clock' }));
  return answer?.kind === 'clock' ? answer.wallMs - answer.monotonicMs : undefined;
}
