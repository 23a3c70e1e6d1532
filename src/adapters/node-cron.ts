/** Runs a job of node-cron in one process for each scheduled time: `holdfast/node-cron`. */

import type { TaskContext } from 'node-cron';
import type { HoldfastNode } from '../holdfast.ts';
import type { LockHandle, TickOptions, TickResult } from '../locks/index.ts';

/**
 * Returns a function for `cron.schedule` of node-cron 4. It runs `work` once for each scheduled time, however many processes
 * have the schedule: `cron.schedule('0 3 * * *', oncePerTick(node, 'report', writeReport, { at: 'end' }))`. Resolves and
 * rejects like `oncePerTick` of the node or client.
 */
export const oncePerTick =
  <T>(
    provider: Pick<HoldfastNode, 'oncePerTick'>,
    name: string,
    work: (handle: LockHandle) => T | Promise<T>,
    options: TickOptions,
  ): ((context: Pick<TaskContext, 'date'>) => Promise<TickResult<T>>) =>
  ({ date }) =>
    provider.oncePerTick(name, date, work, options);
