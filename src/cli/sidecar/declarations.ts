import type { Command } from 'commander';
import { durationText } from '../../config/index.ts';
import { defaultSessionTtlMs } from '../../defaults.ts';
import { durationFlag } from '../common/duration.ts';
import { addClientFlags, durationOption, examples } from '../common/flags.ts';
import type { SidecarFlags } from './sidecar.ts';

/** With the last promises under the default TTL and the close, a stop ends within the 30 s after which Kubernetes kills a pod by default. */
const graceDefaultMs = 15_000;

export function addSidecar(root: Command): void {
  const command = root
    .command('sidecar')
    .description('serve locks over HTTP on a Unix socket, for programs in any language')
    .option('--socket <path>', 'the socket to create (HOLDFAST_SOCKET); only this user can connect to it')
    .option('--allow-group', 'let the group of the socket connect too')
    .option(
      '--ttl <duration>',
      `how long the locks outlive this process (HOLDFAST_SESSION_TTL); default ${durationText(defaultSessionTtlMs)}`,
      durationFlag('--ttl'),
    )
    .addOption(durationOption('--grace', 'how long holds can still be renewed after a stop signal', graceDefaultMs))
    .addHelpText(
      'after',
      examples(
        ['Serve the programs of this user', 'holdfast sidecar --socket holdfast.sock'],
        ['Also serve those of its group', 'holdfast sidecar --socket /run/holdfast/locks.sock --allow-group'],
      ),
    )
    .action(async (flags: SidecarFlags) => {
      const { runSidecar } = await import('./sidecar.ts');
      await runSidecar(flags);
    });
  addClientFlags(command);
}
