/**
 * The command `holdfast`. This folder turns flags, variables and files into calls of the library, prints the results, and
 * supervises the programs that run under a lock.
 */

import { CommanderError } from 'commander';
import { exitCodeFor, exitCodes, messageFor } from './output/exit-codes.ts';
import { printError } from './output/output.ts';
import { program } from './program.ts';

/** Runs the command that the arguments of this process name, and returns the exit code of the program. */
export async function runProgram(): Promise<number> {
  let code = 0;
  try {
    await program((given) => {
      code = given;
    }).parseAsync();
    return code;
  } catch (error) {
    // Commander has already printed the help, the version or the error in the arguments.
    if (error instanceof CommanderError) return error.exitCode === 0 ? 0 : exitCodes.usage;
    printError(messageFor(error));
    return exitCodeFor(error);
  }
}
