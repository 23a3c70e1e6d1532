// Flags that the parser accepts, but that would have no effect.

import type { Command } from 'commander';
import { flagName } from '../../config/index.ts';
import { printError } from '../output/output.ts';

/** Warns of those of the flags that the user has typed. `when`: such as `without --close`. */
export function warnOfIgnoredFlags(command: Command, keys: readonly string[], when: string): void {
  const typed = keys.filter((key) => isTyped(command, key)).map(flagName);
  if (typed.length === 0) return;
  printError(`${command.name()} ignores ${typed.join(', ')} ${when}: leave ${typed.length === 1 ? 'it' : 'them'} out`);
}

/** Lets a subcommand have the flags that precede it, as in `members --endpoints db1:7400 remove c`. */
export function inheritFlags(command: Command): void {
  const { parent } = command;
  if (parent === null) return;
  for (const [key, value] of Object.entries(parent.opts()).filter(([each]) => isTyped(parent, each))) {
    if (!isTyped(command, key)) command.setOptionValueWithSource(key, value, 'cli');
    else if (command.getOptionValue(key) !== value) printError(repetitionText(flagName(key)));
  }
}

/** Makes a command and its subcommands warn of a flag that is repeated with another value. */
export function watchRepeatedFlags(command: Command): void {
  for (const option of command.options) {
    const values = new Set<unknown>();
    command.on(`option:${option.name()}`, (value: unknown) => {
      if (values.has(value) || values.add(value).size !== 2) return;
      repeatedKeys.set(command, [...repeatedFlags(command), option.attributeName()]);
      const isList = option.flags.includes(',...');
      printError(`${repetitionText(`--${option.name()}`)}${isList ? ', with commas between its items' : ''}`);
    });
  }
  for (const each of command.commands) watchRepeatedFlags(each);
}

/** The keys of the flags that `watchRepeatedFlags` has warned of. */
export const repeatedFlags = (command: Command): readonly string[] => repeatedKeys.get(command) ?? [];

const repeatedKeys = new WeakMap<Command, readonly string[]>();

const isTyped = (command: Command, key: string): boolean => command.getOptionValueSource(key) === 'cli';

const repetitionText = (flag: string): string => `${flag} is repeated, and only the last one counts: give it once`;
