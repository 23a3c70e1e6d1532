import type { Command } from 'commander';
import { addClientFlags, addJson } from '../common/flags.ts';
import { homePath } from '../common/home-path.ts';
import type { BackupFlags, RestoreFlags, UnsealFlags } from './backup.ts';

/** `holdfast backup`, `restore` and `unseal`. */
export function addBackups(root: Command): void {
  addBackup(root);
  addRestore(root);
  addUnseal(root);
}

function addBackup(root: Command): void {
  const backup = root
    .command('backup')
    .description('write registers, limits of semaphores, sticky holds and the counters to a file; it contains secrets')
    .argument('<file>', 'replaced only when the new backup is complete; - for standard output', homePath)
    .option('--local', 'take what the connected node has, without asking a quorum')
    .option(
      '--data-dir <path>',
      'read the data of a stopped node instead; they are not changed, and may be read-only',
      homePath,
    )
    .addHelpText('after', backupHelp)
    .action(async (file: string, flags: BackupFlags) => {
      const { backUp } = await import('./backup.ts');
      await backUp(file, flags);
    });
  addClientFlags(addJson(backup));
}

function addRestore(root: Command): void {
  const restore = root
    .command('restore')
    .description('fill a new cluster from a backup, and open it')
    .argument('<file>', 'written by holdfast backup; - for standard input', homePath)
    .option('--no-wait', 'open the cluster at once, because no process of the lost cluster is running')
    .addHelpText('after', restoreHelp)
    .action(async (file: string, flags: RestoreFlags) => {
      const { restore: run } = await import('./backup.ts');
      await run(file, flags);
    });
  addClientFlags(addJson(restore));
}

function addUnseal(root: Command): void {
  const unseal = root
    .command('unseal')
    .description('open a new cluster that was started with --sealed and needs no backup')
    .option('--no-wait', 'open it at once, because no process of an earlier cluster is running')
    .action(async (flags: UnsealFlags) => {
      const { openSealed: run } = await import('./backup.ts');
      await run(flags);
    });
  addClientFlags(addJson(unseal));
}

const backupHelp = `
Sessions and their locks are not in it: they end with the cluster.`;

const restoreHelp = `
If the disks of a majority are lost:
  1. stop all nodes; for one that is left, run holdfast backup FILE --data-dir <its data directory>
  2. holdfast wipe <data directory> --yes for each
  3. start the first members again with --sealed and without --join
  4. holdfast restore FILE
If the command is interrupted, the cluster stays sealed: run it again.`;
