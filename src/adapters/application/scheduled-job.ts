import { checkName } from '../../api/arguments.ts';
import { checkTickOptions, checkWork, type TickOptions } from '../../api/locks/index.ts';
import { wrongType } from '../../errors.ts';

/**
 * Throws for invalid arguments when a job is made. At its first tick, perhaps at night, the scheduler could hide the
 * error.
 */
export function checkJob(name: string, work: unknown, options: TickOptions): void {
  checkName(name);
  if (typeof work !== 'function') throw wrongType('oncePerTick(provider, name, work): work must be a function');
  checkWork(work, 'the work of oncePerTick');
  checkTickOptions(options);
}

/** What to tell the user after a manual call whose slot was done. */
export const manualCallText: string =
  'a manual call of a scheduled job did nothing, because it stands for the latest scheduled time, which is done; ' +
  'to run the job again, call its work under the lock of the same name';

/**
 * Tells manual calls of one job from those of its scheduler, which calls once for each slot, and only for slots after its own
 * start. Use the answer for warnings only: a late timer can look like a manual call.
 */
export class ManualCalls {
  #latest: number;

  /** `startedAt`: when the job was made, in milliseconds since 1970. */
  constructor(startedAt: number) {
    // A job that starts within the second of a slot can still be called for it.
    this.#latest = startedAt - 1_000;
  }

  /** Must be called once for each call of the job. */
  isManual(slot: number): boolean {
    const isOld = slot <= this.#latest;
    this.#latest = Math.max(slot, this.#latest);
    return isOld;
  }
}
