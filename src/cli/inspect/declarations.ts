import type { Command } from 'commander';
import { defaultHost, defaultListLimit, defaultPort, uiPortOffset } from '../../defaults.ts';
import type { ClientFlags } from '../common/connect.ts';
import { addClientFlags, addJson, count, type End, examples } from '../common/flags.ts';
import { warnOfIgnoredFlags } from '../common/ignored-flags.ts';
import type { LocksFlags } from './locks.ts';
import type { OperatorFlags, ReleaseFlags } from './release.ts';
import type { UiFlags } from './ui.ts';
import type { WatchFlags } from './watch.ts';

// Commands that show the state of a cluster, or end the holds of other processes.

const statusTimeoutMs = 3_000;
const uiListenDefault = `${defaultHost}:${defaultPort + uiPortOffset}`;

export function addStatus(root: Command, end: End): void {
  const command = root
    .command('status')
    .description('show the status of every node; exit code 69 if none knows a leader, 77 if they refuse this client')
    .addHelpText('after', statusHelp)
    .addHelpText(
      'after',
      examples(['Ask all nodes, given the address of one', 'holdfast status --endpoints db1:7400 --tls-dir ops']),
    )
    .action(async (flags: ClientFlags & { json?: boolean }) => {
      const { showStatus } = await import('./status.ts');
      end(await showStatus(flags));
    });
  // A short time limit, because the status is often requested when nodes are down.
  addClientFlags(addJson(command), statusTimeoutMs);
}

const statusHelp = `
The exit code is also 69 if the nodes belong to different clusters. It is 0 while a member is
down, a disk is full or the cluster is sealed. "holdfast doctor" checks more.`;

export function addDoctor(root: Command, end: End): void {
  const command = root
    .command('doctor')
    .description('check the state and set-up of every node, and print each finding with its remedy')
    .addHelpText('after', doctorHelp)
    .addHelpText(
      'after',
      examples(['Check a cluster through one of its nodes', 'holdfast doctor --endpoints db1:7400 --tls-dir ops']),
    )
    .action(async (flags: ClientFlags & { json?: boolean }) => {
      const { runDoctor } = await import('./doctor.ts');
      end(await runDoctor(flags));
    });
  addClientFlags(addJson(command), statusTimeoutMs);
}

const doctorHelp = `
It changes nothing. A finding is an error, a warning, or unknown if a node cannot be asked or
needs the admin permission. The exit code is 0 unless there is an error: then 69, or 77
if certificates or tokens keep this client from all nodes.`;

export function addLocks(root: Command): void {
  const command = root
    .command('locks')
    .description('show the locks that are held; with a name, this lock, its queue and who lost it')
    .argument('[name]', 'one lock')
    .option('--waiting', 'only locks that others wait for, with the longest wait first')
    .option('--prefix <text>', 'only names with this prefix')
    .option('--after <name>', 'only names after this one, such as the last name of the previous page')
    .option('--limit <count>', 'at most this many, 1 to 10000', count('--limit', 10_000), defaultListLimit)
    .option('--local', 'read the table of the connected node, without asking a quorum')
    .addHelpText(
      'after',
      examples(
        ['Show who holds a lock, and who waits for it', 'holdfast locks nightly'],
        ['Show what one node knows while the cluster has no leader', 'holdfast locks --local'],
      ),
    )
    .action(async (name: string | undefined, flags: LocksFlags) => {
      if (name !== undefined) warnOfIgnoredFlags(command, ['waiting', 'prefix', 'after', 'limit'], 'with a name');
      const { showLocks } = await import('./locks.ts');
      await showLocks(name, flags);
    });
  addClientFlags(addJson(command));
}

export function addSessions(root: Command, end: End): void {
  const command = root
    .command('sessions')
    .description('show the sessions of all nodes and clients, or close one of them')
    .option('--local', 'read the table of the connected node, without asking a quorum')
    .option(
      '--close <session>',
      'close this session at once and release its locks; its process may have other sessions, or open a new one',
      count('--close', Number.MAX_SAFE_INTEGER),
    )
    .addHelpText(
      'after',
      examples(
        ['List the sessions', 'holdfast sessions'],
        ['Release all locks of one of them', 'holdfast sessions --close 17 --reason "its machine is switched off"'],
      ),
    )
    .action(async ({ close, ...flags }: LocksFlags & OperatorFlags & { readonly close?: number }) => {
      if (close !== undefined) {
        warnOfIgnoredFlags(command, ['local'], 'with --close');
        const { closeSession } = await import('./release.ts');
        return end(await closeSession(close, flags));
      }
      warnOfIgnoredFlags(command, ['actor', 'reason'], 'without --close');
      const { showSessions } = await import('./locks.ts');
      await showSessions(flags);
    });
  addClientFlags(addJson(addOperatorFlags(command)));
}

export function addRelease(root: Command, end: End): void {
  const command = root
    .command('release')
    .description('release a lock of another process by force; see docs/administration.md')
    .argument('<name>', 'the lock')
    .option(
      '--force',
      'required without --ask: the holder may still be working, and may notice the loss after another process has the lock',
    )
    .option('--ask', 'only ask the holder, whose program may listen for "revokeRequested"')
    .option('--token <token>', 'only the hold with this fencing token', count('--token', Number.MAX_SAFE_INTEGER))
    .addHelpText(
      'after',
      examples(
        ['Ask the holder to finish', 'holdfast release nightly --ask --reason "maintenance at noon"'],
        ['Take the lock from one holder', 'holdfast release nightly --force --token 230867901349889'],
      ),
    )
    .action(async (name: string, flags: ReleaseFlags) => {
      const { releaseLock } = await import('./release.ts');
      end(await releaseLock(name, flags));
    });
  addClientFlags(addJson(addOperatorFlags(command)));
}

const addOperatorFlags = (command: Command): Command =>
  command
    .option('--actor <text>', 'who does this, for the log and the affected holder; default user@host')
    .option('--reason <text>', 'the reason; default: none');

export function addWatch(root: Command): void {
  const command = root
    .command('watch')
    .description('print events of locks, sessions and members until interrupted')
    .option('--prefix <text>', 'only events of locks with this name prefix')
    .option('--after <position>', 'only events after this position or log index; default: only new events')
    .addHelpText('after', watchHelp)
    .addHelpText(
      'after',
      examples(['Follow the locks whose names begin with invoices/', 'holdfast watch --prefix invoices/']),
    )
    .action(async ({ after, ...flags }: Omit<WatchFlags, 'after'> & { readonly after?: string }) => {
      const { positionOf, watch } = await import('./watch.ts');
      await watch(after === undefined ? flags : { ...flags, after: positionOf(after) });
    });
  addClientFlags(addJson(command));
}

const watchHelp = `
Each line begins with the position of the event, which is the same at every node. To continue
without loss or repetition, pass the last position to --after. Nodes keep only the newest events: if
some are missing, the command ends with exit code 69 and names the first position that is available.`;

export function addUi(root: Command): void {
  const command = root
    .command('ui')
    .description('serve the dashboard of a running cluster on this machine until interrupted')
    .option('--listen <host:port>', 'a loopback address', uiListenDefault)
    .option('--ui-token-file <file>', 'file with the secret of the dashboard; default: a new secret at each start')
    .option('--operate', 'let the dashboard release locks and close sessions')
    .addHelpText(
      'after',
      examples(['Print its address, which contains its secret', 'holdfast ui --endpoints db1:7400 --tls-dir ops']),
    )
    .action(async (flags: UiFlags) => {
      const { showUi } = await import('./ui.ts');
      await showUi(flags);
    });
  addClientFlags(command);
}
