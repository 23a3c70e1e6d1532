/** Runs a job of node-cron in one process for each scheduled time: `holdfast/node-cron`. */

import type { TaskContext } from 'node-cron';
import {
  type AdapterTickOptions,
  type LockHandle,
  onRecorded,
  type TickOptions,
  type TickResult,
} from '../api/locks/index.ts';
import { wrongType } from '../errors.ts';
import type { HoldfastNode } from '../holdfast.ts';
import { checkJob } from './scheduled-job.ts';

/**
 * Returns a function for `cron.schedule` of node-cron 4. It runs `work` once for each scheduled time, however many
 * processes have the schedule.
 *
 * @example
 * ```ts
 * import { oncePerTick } from 'holdfast/node-cron';
 * import cron from 'node-cron';
 *
 * cron.schedule('0 3 * * *', oncePerTick(holdfast, 'report', () => work(), { at: 'end' }));
 * ```
 * @throws At once: a TypeError, RangeError or {@link InvalidNameError} for wrong arguments.
 * @throws Rejects a call of the returned function like {@link HoldfastProvider.oncePerTick}.
 */
export function oncePerTick<T>(
  provider: Pick<HoldfastNode, 'oncePerTick'>,
  name: string,
  work: (handle: LockHandle) => T | Promise<T>,
  options: TickOptions,
): (context: Pick<TaskContext, 'date'>) => Promise<TickResult<T>> {
  checkJob(name, work, options);
  return ({ date }) => provider.oncePerTick(name, date, work, options);
}

/**
 * Returns a `RunCoordinator` of node-cron, for `cron.setRunCoordinator` or the option `runCoordinator`. It elects one
 * process for each scheduled time of a task with `distributed: true`, so the task runs at most once. The task holds no
 * lock.
 *
 * @example
 * ```ts
 * import { runCoordinator } from 'holdfast/node-cron';
 * import cron from 'node-cron';
 *
 * cron.schedule('0 3 * * *', () => work(), { name: 'report', distributed: true, runCoordinator: runCoordinator(holdfast) });
 * ```
 * @throws Rejects a call of `shouldRun` with {@link TimeoutError} after the task's `distributedLease`. Then node-cron
 * logs the error and skips the run.
 */
export function runCoordinator(provider: Pick<HoldfastNode, 'oncePerTick'>): {
  /** Called by node-cron. Resolves to true in one process for each `key`. */
  shouldRun(key: string, ttlMs: number): Promise<boolean>;
} {
  return {
    async shouldRun(key, ttlMs) {
      const [, task, time] = /^(.+):(\d{4}-\d\d-\d\dT[\d:.]+Z)$/s.exec(key) ?? [];
      if (task === undefined || time === undefined) {
        throw wrongType(`expected the name and time of a task as the key of node-cron, not ${JSON.stringify(key)}`);
      }
      let isElected = false;
      const elect = (): void => {
        isElected = true;
      };
      const options: AdapterTickOptions = { at: 'start', timeout: ttlMs, [onRecorded]: elect };
      try {
        // With a prefix, so that the task can use a lock or register of its own name.
        await provider.oncePerTick(`node-cron/${task}`, new Date(time), elect, options);
      } catch (error) {
        // Once the slot is recorded, no other process will run it, whatever happens to the lock.
        if (!isElected) throw error;
      }
      return isElected;
    },
  };
}
