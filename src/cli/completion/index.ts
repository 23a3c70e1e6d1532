/** Completion scripts for bash, zsh and fish, generated from the commands and flags of the program. */

import type { Command } from 'commander';
import { bashScript } from './bash.ts';
import { treeOf } from './command-tree.ts';
import { fishScript } from './fish.ts';
import type { Shell } from './shells.ts';
import { zshScript } from './zsh.ts';

const scripts = { bash: bashScript, zsh: zshScript, fish: fishScript } as const;

/** Returns the script that completes the commands, flags and choices of this program in a shell. */
export const completionScript = (program: Command, shell: Shell): string => scripts[shell](treeOf(program));
