// biome-ignore-all lint/complexity/noArguments: surplus arguments get a warning, and must not be declared.

/** Runs a job of node-cron in one process for each scheduled time: `holdfast/node-cron`. */

import type { TaskContext } from 'node-cron';
import {
  type AdapterTickOptions,
  type LockHandle,
  onRecorded,
  type TickOptions,
  type TickResult,
} from '../api/locks/index.ts';
import { ConnectionError, TimeoutError, wrongType } from '../errors.ts';
import type { HoldfastNode } from '../holdfast.ts';
import { warnOfSurplus } from '../platform/index.ts';
import { checkJob } from './application/scheduled-job.ts';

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
 * @throws Synchronously: a TypeError, RangeError or {@link InvalidNameError} for invalid arguments.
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
 * @throws Rejects a call of `shouldRun` with {@link TimeoutError} after the task's `distributedLease`, and for a background
 * task after 4 seconds at the latest. Then node-cron logs the error and skips the run.
 */
export function runCoordinator(provider: Pick<HoldfastNode, 'oncePerTick'>): {
  /** Called by node-cron. Resolves to true in one process for each `key`. */
  shouldRun(key: string, ttlMs: number): Promise<boolean>;
} {
  warnOfSurplus('runCoordinator', arguments, 1, 'for options, use oncePerTick');
  return {
    async shouldRun(key, ttlMs) {
      const [, task, time] = /^(.+):(\d{4}-\d\d-\d\dT[\d:.]+Z)$/s.exec(key) ?? [];
      if (task === undefined || time === undefined) {
        throw wrongType(`expected the name and time of a task as the key of node-cron, not ${JSON.stringify(key)}`);
      }
      const { turnMs, recordMs } = isAskedByInlineTask() ? inlineLimits : backgroundLimits;
      // With a prefix, so that the task can use a lock or register of its own name.
      return await elect(provider, `node-cron/${task}`, new Date(time), { turnMs: Math.min(ttlMs, turnMs), recordMs });
    },
  };
}

/** How long an election may take, in milliseconds: until the lock is granted, and until the slot is recorded. */
interface Limits {
  readonly turnMs: number;
  readonly recordMs: number;
}

/** An inline task runs whenever the answer comes. */
const inlineLimits: Limits = { turnMs: Number.POSITIVE_INFINITY, recordMs: Number.POSITIVE_INFINITY };

/** The child process of a background task waits 5 seconds for the answer, whatever its `distributedLease`. */
const backgroundLimits: Limits = { turnMs: 4_000, recordMs: 4_500 };

/** How long the answer waits for the release of the lock, in milliseconds. */
const releaseMs = 250;

/**
 * Both kinds of task pass the same arguments, so only the stack tells them apart: an inline task asks from node-cron's method
 * `runCoordinated`, and a background task by a message. Without that name, the limits that are safe for both apply.
 * `getTasks()` would not do, because node-cron has one list for `import` and another for `require`.
 */
const isAskedByInlineTask = (): boolean => /\brunCoordinated\b/.test(String(new Error().stack));

/** Resolves to true if this process has recorded the slot in time. No other will run it then, whatever happens to the lock. */
function elect(
  provider: Pick<HoldfastNode, 'oncePerTick'>,
  name: string,
  slot: Date,
  { turnMs, recordMs }: Limits,
): Promise<boolean> {
  return new Promise((resolve, reject) => {
    let record: 'none' | 'in time' | 'late' = 'none';
    let timer: NodeJS.Timeout | undefined;
    const recorded = (waitedMs: number): boolean => {
      record = waitedMs <= recordMs ? 'in time' : 'late';
      if (record === 'in time') timer = setTimeout(resolve, releaseMs, true);
      return record === 'in time';
    };
    const ended = (): void => {
      if (record !== 'late') return resolve(record === 'in time');
      const cause = new ConnectionError('the cluster has not answered in time');
      reject(new TimeoutError(`job ${JSON.stringify(name)} could not begin within ${recordMs} ms`, { cause }));
    };
    const options: AdapterTickOptions = { at: 'start', timeout: turnMs, [onRecorded]: recorded };
    provider
      .oncePerTick(name, slot, () => undefined, options)
      .then(ended, (error: unknown) => (record === 'in time' ? resolve(true) : reject(error)))
      .finally(() => clearTimeout(timer));
  });
}
