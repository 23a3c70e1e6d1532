import { checkName } from '../api/arguments.ts';
import { checkTickOptions, type TickOptions } from '../api/locks/index.ts';
import { wrongType } from '../errors.ts';

/** Throws for wrong arguments when a job is made. At its first tick, perhaps at night, the scheduler could hide the error. */
export function checkJob(name: string, work: unknown, options: TickOptions): void {
  checkName(name);
  if (typeof work !== 'function') throw wrongType('oncePerTick(provider, name, work): work must be a function');
  checkTickOptions(options);
}
