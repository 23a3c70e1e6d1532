import { type Environment, unknownVariables } from '../../config/index.ts';
import { printError } from '../output/output.ts';

/** Prints a warning on standard error for each variable that has almost the name of a setting, or that of one of the `flags`. */
export function warnOfMisspeltVariables(environment: Environment, flags: readonly string[] = []): void {
  for (const { meant, warning } of unknownVariables(environment, flags)) if (meant !== undefined) printError(warning);
}
