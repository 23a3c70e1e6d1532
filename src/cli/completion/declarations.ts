import { Argument, type Command } from 'commander';
import { examples } from '../common/flags.ts';
import { print } from '../output/output.ts';
import { type Shell, shells } from './shells.ts';

export function addCompletion(root: Command): void {
  root
    .command('completion')
    .description('print a script that completes commands, flags and choices in a shell')
    .addArgument(new Argument('<shell>', 'the first lines of the script say how to install it').choices(shells))
    .addHelpText(
      'after',
      examples(['Install it for fish', 'holdfast completion fish > ~/.config/fish/completions/holdfast.fish']),
    )
    .action(async (shell: Shell) => {
      const { completionScript } = await import('./index.ts');
      print(completionScript(root, shell));
    });
}
