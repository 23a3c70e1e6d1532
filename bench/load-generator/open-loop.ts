import { setTimeout as pause } from 'node:timers/promises';
import { nowMs } from '../clock.ts';
import { type ArrivalReport, Arrivals, labelOf } from './arrivals.ts';
import type { Held, LockClient } from './lock-client.ts';
import type { Answers, Commands } from './messages.ts';

const tickMs = 2;

/** The timeout of calls that are not meant to reach it. */
const patienceMs = 30_000;

/** A service without a backlog completes a pair in this time. */
const quickPairMs = 100;

/** Begins the calls of a plan, and then gives the last of them their time. Releases may still be open afterwards. */
export async function openLoop(client: LockClient, command: Commands['arrive']): Promise<ArrivalReport> {
  const acquire = limitedAcquire(client, command);
  const arrivals = new Arrivals(command);
  let [begun, waiting] = [0, 0];
  const call = async (): Promise<void> => {
    begun += 1;
    waiting += 1;
    const held = await acquire(`${command.name}/${begun}`).catch((error) => arrivals.failed(labelOf(error)));
    waiting -= 1;
    if (held === undefined) return;
    arrivals.succeeded(nowMs());
    await held.release().catch((error) => arrivals.failed(`release: ${labelOf(error)}`));
  };
  for (let atMs = nowMs(); ; atMs = nowMs()) {
    for (let left = arrivals.take(atMs); left > 0; left -= 1) void call();
    if (atMs >= arrivals.untilMs) break;
    await pause(tickMs);
  }
  const giveUpAt = nowMs() + 2 * command.timeoutMs;
  while (waiting > 0 && nowMs() < giveUpAt) await pause(tickMs);
  for (let left = waiting; left > 0; left -= 1) arrivals.failed('not ended');
  return arrivals.report();
}

/**
 * The capacity for the calls of `openLoop`. Rejects if one fails. The time lasts until the last pair has ended, because
 * the pairs of a slow service end in waves, of which a fixed window would catch one more or less.
 */
export async function saturate(client: LockClient, command: Commands['saturate']): Promise<Answers['saturate']> {
  const { untilMs, workers, name } = command;
  const fromMs = nowMs();
  let pairs = 0;
  const work = async (): Promise<void> => {
    do {
      pairs += 1;
      await (await client.acquireWithin(`${name}/${pairs}`, patienceMs)).release();
    } while (nowMs() < untilMs);
  };
  await Promise.all(Array.from({ length: workers }, work));
  return { perSecond: (1_000 * pairs) / (nowMs() - fromMs), pairs };
}

export async function drain(client: LockClient, { name, untilMs }: Commands['drain']): Promise<Answers['drain']> {
  for (let [turn, askedAt] = [0, nowMs()]; askedAt < untilMs; [turn, askedAt] = [turn + 1, nowMs()]) {
    try {
      await (await client.acquireWithin(`${name}/${turn}`, Math.ceil(untilMs - askedAt))).release();
      if (nowMs() - askedAt < quickPairMs) return { isDrained: true };
    } catch {
      await pause(quickPairMs);
    }
  }
  return { isDrained: false };
}

function limitedAcquire(client: LockClient, { limit, timeoutMs }: Commands['arrive']): (name: string) => Promise<Held> {
  if (limit === 'timeout') return (name) => client.acquireWithin(name, timeoutMs);
  const { acquireUntil } = client;
  if (acquireUntil === undefined) throw new Error('this service takes no signal');
  return (name) => acquireUntil(name, AbortSignal.timeout(timeoutMs));
}
