/** Runs a job of croner in one process for each scheduled time: `holdfast/croner`. */

import type { Cron } from 'croner';
import { wrongType } from '../errors.ts';
import type { HoldfastNode } from '../holdfast.ts';
import type { LockHandle, TickOptions, TickResult } from '../locks/index.ts';

/**
 * Returns a function for `new Cron` of croner. It runs `work` once for each scheduled time, however many processes have the
 * schedule: `new Cron('0 3 * * *', { catch: true }, oncePerTick(node, 'report', writeReport, { at: 'end' }))`. Resolves and
 * rejects like `oncePerTick` of the node or client. Without croner's option `catch`, a rejection ends the process.
 */
export const oncePerTick =
  <T>(
    provider: Pick<HoldfastNode, 'oncePerTick'>,
    name: string,
    work: (handle: LockHandle) => T | Promise<T>,
    options: TickOptions,
  ): ((job: Pick<Cron, 'currentRun' | 'previousRuns'>) => Promise<TickResult<T>>) =>
  async (job) =>
    provider.oncePerTick(name, scheduledTime(job), work, options);

/** Croner tells when the job started, and its runs before a time. Version 10 ignores the milliseconds of that time. */
function scheduledTime(job: Pick<Cron, 'currentRun' | 'previousRuns'>): Date {
  const startedAt = job.currentRun()?.getTime() ?? Date.now();
  const nextSecond = (Math.floor(startedAt / 1_000) + 1) * 1_000;
  const [scheduled] = job.previousRuns(1, new Date(nextSecond));
  if (scheduled !== undefined) return scheduled;
  throw wrongType('oncePerTick needs a schedule that has had a time before now');
}
