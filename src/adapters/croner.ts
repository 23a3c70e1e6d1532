/** Runs a job of croner in one process for each scheduled time: `holdfast/croner`. */

import type { Cron } from 'croner';
import type { LockHandle, TickOptions, TickResult } from '../api/locks/index.ts';
import { LockError, partiesTextOf, ShuttingDownError, wrongType } from '../errors.ts';
import type { HoldfastNode } from '../holdfast.ts';
import { errorsIn, fieldOf, messageOf } from '../platform/index.ts';
import { checkJob, ManualCalls, manualCallText } from './application/scheduled-job.ts';
import { warn } from './application/warning.ts';

/**
 * Returns a function for `new Cron` of croner. It runs `work` once for each scheduled time, however many processes have
 * the schedule.
 *
 * @example
 * ```ts
 * import { Cron } from 'croner';
 * import { oncePerTick } from 'holdfast/croner';
 *
 * new Cron('0 3 * * *', { catch: true }, oncePerTick(holdfast, 'report', () => work(), { at: 'end' }));
 * ```
 * @throws Synchronously: a TypeError, RangeError or {@link InvalidNameError} for invalid arguments.
 * @throws Rejects a call of the returned function like {@link HoldfastProvider.oncePerTick}. Without croner's option
 * `catch`, that ends the process.
 */
export function oncePerTick<T>(
  provider: Pick<HoldfastNode, 'oncePerTick'>,
  name: string,
  work: (handle: LockHandle) => T | Promise<T>,
  options: TickOptions,
): {
  // Croner passes its context, and its types accept no callback with a result.
  (job: Pick<Cron, 'currentRun' | 'previousRuns'>, context: unknown): void;
  (job: Pick<Cron, 'currentRun' | 'previousRuns'>): Promise<TickResult<T>>;
} {
  checkJob(name, work, options);
  const madeAt = Date.now();
  const callsOf = new WeakMap<Job, ManualCalls>();
  return async (job: Job): Promise<TickResult<T>> => {
    try {
      const slot = slotOf(job);
      // With an interval, a slot can be long before the call.
      const calls = callsOf.getOrInsertComputed(job, () => new ManualCalls(intervalMsOf(job) > 1_000 ? 0 : madeAt));
      const isManual = calls.isManual(slot);
      const result = await provider.oncePerTick(name, new Date(slot), work, options);
      if (isManual && !result.ran) warn(manualCallText, { job: name });
      return result;
    } catch (error) {
      const shown = optionOf(job, 'catch') === true ? errorsIn(error).find(mustShow) : undefined;
      if (shown !== undefined) warn(`a job failed: ${messageOf(shown)}${partiesTextOf(shown)}`, { job: name });
      throw error;
    }
  };
}

type Job = Pick<Cron, 'currentRun' | 'previousRuns'>;

/** With `catch: true`, croner discards errors. Those of Holdfast must still show, above all a lost lock. */
const mustShow = (error: unknown): boolean =>
  error instanceof LockError ? !(error instanceof ShuttingDownError) : fieldOf(error, 'code') === 'INVALID_ARGUMENT';

const optionOf = (job: Job, name: keyof Cron['options']): unknown => fieldOf(fieldOf(job, 'options'), name);

const intervalMsOf = (job: Job): number => Number(optionOf(job, 'interval') ?? 0) * 1_000;

/**
 * Each process counts croner's `interval` from its own start, so their times differ. They agree on periods of that length
 * since 1970, in each of which every process is called at most once.
 */
function slotOf(job: Job): number {
  const intervalMs = intervalMsOf(job);
  const startedAt = job.currentRun()?.getTime() ?? Date.now();
  const scheduled = scheduledTime(job, startedAt) ?? beforeFirstRun(job, startedAt, intervalMs);
  if (scheduled === undefined) throw wrongType('oncePerTick needs a schedule with at least one time in the past');
  return intervalMs > 1_000 ? scheduled - (scheduled % intervalMs) : scheduled;
}

/** Croner tells the runs of a job before a time. Version 10 ignores the milliseconds of that time. */
function scheduledTime(job: Job, startedAt: number): number | undefined {
  const nextSecond = (Math.floor(startedAt / 1_000) + 1) * 1_000;
  return job.previousRuns(1, new Date(nextSecond))[0]?.getTime();
}

/**
 * With an interval, croner looks back by that interval, less a second. So each run has the slot of the time before it, and
 * the first run after `startAt` has none. Its own time is the slot of the second run, so it takes the period before.
 */
function beforeFirstRun(job: Job, startedAt: number, intervalMs: number): number | undefined {
  const first = intervalMs > 1_000 ? scheduledTime(job, startedAt + intervalMs - 1_000) : undefined;
  return first === undefined ? undefined : first - intervalMs;
}
