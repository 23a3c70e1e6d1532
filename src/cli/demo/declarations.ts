import type { Command } from 'commander';
import { addJson, count, type End, examples } from '../common/flags.ts';
import type { DemoFlags } from './show.ts';

const secondsDefault = 12;

export function addDemo(root: Command, end: End): void {
  const command = root
    .command('demo')
    .description('run three local processes that contend for locks, and kill their leader midway')
    .option('--seconds <count>', 'how long the workers run, 5 to 600', count('--seconds', 600, 5), secondsDefault)
    .addHelpText('after', examples(['Run it for half a minute', 'holdfast demo --seconds 30']))
    .action(async (flags: DemoFlags) => {
      const { showDemo } = await import('./show.ts');
      end(await showDemo(flags));
    });
  addJson(command);
}
