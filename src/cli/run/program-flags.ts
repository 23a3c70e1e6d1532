import type { Command } from 'commander';
import { usageFailure } from '../output/exit-codes.ts';

/**
 * Without `--`, the parser would take a flag of the program for one of `command`, such as `--shared` or `-h`. So the words
 * are checked before it reads them.
 */
export function guardProgramFlags(root: Command, command: Command): void {
  root.hook('preSubcommand', (_root, chosen) => {
    const words = root.args.slice(1);
    if (chosen !== command || words.includes('--')) return;
    command.showHelpAfterError(`(put -- before the program, and see holdfast ${command.name()} --help)`);
    refuseFlagAfterProgram(command, words);
  });
}

function refuseFlagAfterProgram(command: Command, words: readonly string[]): void {
  const options = command.createHelp().visibleOptions(command);
  // The first operand is a name, and the second the program.
  let operands = 0;
  for (let at = 0; at < words.length; at += 1) {
    const [flag, value] = words[at]?.split('=') ?? [];
    const option = options.find(({ short, long }) => flag === short || flag === long);
    if (option === undefined) operands += 1;
    else if (operands >= 2)
      throw usageFailure(`${flag} follows the program, but is also a flag of holdfast: ${remedy}`);
    else if (option.required && value === undefined) at += 1;
  }
}

const remedy = 'put the flags for holdfast first, and -- before the program';
