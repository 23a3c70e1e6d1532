import { nowMs, sleepUntil } from '../clock.ts';
import { type Latency, latencyOf } from '../statistics.ts';
import type { LockClient } from './lock-client.ts';
import type { Commands } from './messages.ts';

const timeoutMs = 5_000;

/** Makes one pair at a time, at a low rate. The gaps vary, so that calls do not fall into step with a service's timers. */
export async function pacedLoop(client: LockClient, { name, pairs, gapMs }: Commands['pace']): Promise<Latency> {
  const times: number[] = [];
  while (times.length < pairs) {
    const askedAt = nowMs();
    await (await client.acquireWithin(name, timeoutMs)).release();
    times.push(nowMs() - askedAt);
    await sleepUntil(askedAt + gapMs * (0.5 + Math.random()));
  }
  return latencyOf(times);
}
