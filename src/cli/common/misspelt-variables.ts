import { type Environment, unknownVariables } from '../../config/index.ts';
import { printError } from '../output/output.ts';

/** Prints a warning on standard error for each variable that has almost the name of a setting. */
export function warnOfMisspeltVariables(environment: Environment): void {
  for (const { isMisspelt, warning } of unknownVariables(environment)) if (isMisspelt) printError(warning);
}
