import { nowMs } from '../clock.ts';
import { latencyOf } from '../statistics.ts';
import type { LockClient, PreparedRead } from './lock-client.ts';
import type { Answers, Commands } from './messages.ts';

/** Times all reads at once, and then one at a time. Rejects if one fails or has a wrong answer. */
export async function timeReads({ prepareRead }: LockClient, command: Commands['read']): Promise<Answers['read']> {
  const { kind, name, count, windowMs } = command;
  if (prepareRead === undefined) throw new Error(`this service has no ${kind}`);
  const check = async ({ read }: PreparedRead): Promise<void> => {
    if (!(await read())) throw new Error(`${kind} did not find what was stored below ${name}`);
  };
  const single = await prepareRead(kind, `${name}/single`);
  const many = await Promise.all(Array.from({ length: count }, (_, at) => prepareRead(kind, `${name}/${at}`)));

  const startedAt = nowMs();
  await Promise.all(many.map(check));
  const atOnceMs = nowMs() - startedAt;

  const times: number[] = [];
  const untilMs = nowMs() + windowMs;
  do {
    const askedAt = nowMs();
    await check(single);
    times.push(nowMs() - askedAt);
  } while (nowMs() < untilMs);

  await Promise.all([single, ...many].map(({ held }) => held?.release()));
  return { atOnceMs, single: latencyOf(times) };
}
