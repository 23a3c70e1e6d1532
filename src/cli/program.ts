import { Argument, Command } from 'commander';
import { packageVersion } from '../platform/index.ts';
import { addBackups } from './admin/backup-commands.ts';
import { addMembers } from './admin/declarations.ts';
import type { LevelFlags, TokensFlags } from './admin/level.ts';
import type { ReplaceFlags } from './admin/replace.ts';
import { addCert, addToken } from './admin/security-commands.ts';
import type { ClientFlags } from './common/connect.ts';
import { addClientFlags, addJson, count, durationOption, type End } from './common/flags.ts';
import { homePath } from './common/home-path.ts';
import { type Shell, shells } from './completion/shells.ts';
import type { DemoFlags } from './demo/show.ts';
import { addExamples } from './help-examples.ts';
import type { LocksFlags } from './inspect/locks.ts';
import type { UiFlags } from './inspect/ui.ts';
import type { WatchFlags } from './inspect/watch.ts';
import { print } from './output/output.ts';
import { addElect, addLock, addRelease, addSessions } from './run/declarations.ts';
import { addServe } from './serve/declarations.ts';
import type { HealthFlags } from './serve/health.ts';
import { warnOfMisspeltVariables } from './serve/unknown-variables.ts';

// Each command loads its modules only when it is used. A health check that runs every few seconds must not load the
// whole library.

const helpColumnsMax = 100;
const demoSecondsDefault = 12;
const replaceTimeoutMs = 20_000;
const healthTimeoutMs = 2_000;
const statusTimeoutMs = 3_000;
const uiListenDefault = '127.0.0.1:9400';

/** Defines all commands. They report failures by throwing, and never exit the process themselves. */
export function program(end: End): Command {
  const root = new Command('holdfast')
    .description('Locks for many processes, agreed on by a Raft cluster that lives inside them.')
    .version(packageVersion() ?? 'unknown')
    .exitOverride()
    .configureOutput({
      getOutHelpWidth: () => helpWidth(process.stdout),
      getErrHelpWidth: () => helpWidth(process.stderr),
      // The value of an unknown flag may be a secret, as in `--token=...`.
      outputError: (text, write) => write(text.replace(/(unknown option '[^=]+)=.*'/s, "$1'")),
    })
    .configureHelp({ minWidthToWrap: 30 })
    // Flags after a command belong to it.
    .enablePositionalOptions()
    .showHelpAfterError('(holdfast --help, or holdfast COMMAND --help)')
    .hook('preAction', (_root, command) => {
      // `serve` writes such warnings to its log.
      if (command.name() !== 'serve') warnOfMisspeltVariables(process.env);
    })
    .addHelpText('after', exitCodeHelp);
  for (const add of [
    addServe,
    addLock,
    addElect,
    addStatus,
    addLocks,
    addSessions,
    addRelease,
    addWatch,
    addUi,
    addMembers,
    addReplace,
    addWipe,
    addBackups,
    addLevel,
    addTokens,
    addHealth,
    addCert,
    addToken,
    addCompletion,
    addDemo,
  ]) {
    add(root, end);
  }
  addExamples(root);
  return root;
}

const helpWidth = (stream: NodeJS.WriteStream): number => Math.min(stream.columns || helpColumnsMax, helpColumnsMax);

const exitCodeHelp = `
Exit codes:
  1   release, sessions --close: nothing to release or close
  64  wrong arguments, names, environment or configuration
  69  no node or no quorum in time; watch: the events are no longer stored
  70  a fault in holdfast itself
  73  the data directory is in use, damaged, quarantined, or another node's
  74  the output cannot be written, as on a full disk
  75  the lock was not acquired in time, or waiting for it would cause a deadlock
  76  the lock was lost and the command was killed
  77  the certificate, token or permissions of this client do not suffice
  128 + n  ended by signal n
  lock, elect: otherwise the command's own; 126 and 127 if it cannot be started`;

function addStatus(root: Command, end: End): void {
  const command = root
    .command('status')
    .description('show the status of every node; exit code 69 if none knows a leader, 77 if they refuse this client')
    .action(async (flags: ClientFlags & { json?: boolean }) => {
      const { showStatus } = await import('./inspect/status.ts');
      end(await showStatus(flags));
    });
  // A short time limit, because the status is often requested when nodes are down.
  addClientFlags(addJson(command), statusTimeoutMs);
}

function addLocks(root: Command): void {
  const command = root
    .command('locks')
    .description('show the locks that are held; with a name, this lock and its queue')
    .argument('[name]', 'one lock')
    .option('--waiting', 'only locks that others wait for, with the longest wait first')
    .option('--prefix <text>', 'only names with this prefix')
    .option('--after <name>', 'only names after this one, such as the last name of the previous page')
    .option('--limit <count>', 'at most this many, 1 to 10000', count('--limit', 10_000), 1_000)
    .option('--local', 'read the table of the connected node, without asking a quorum')
    .action(async (name: string | undefined, flags: LocksFlags) => {
      const { showLocks } = await import('./inspect/locks.ts');
      await showLocks(name, flags);
    });
  addClientFlags(addJson(command));
}

function addWatch(root: Command): void {
  const command = root
    .command('watch')
    .description('print events of locks, sessions and members until interrupted')
    .option('--prefix <text>', 'only events of locks with this name prefix')
    .option('--after <position>', 'only events after this position or log index; default: only new events')
    .addHelpText('after', watchHelp)
    .action(async ({ after, ...flags }: Omit<WatchFlags, 'after'> & { readonly after?: string }) => {
      const { positionOf, watch } = await import('./inspect/watch.ts');
      await watch(after === undefined ? flags : { ...flags, after: positionOf(after) });
    });
  addClientFlags(addJson(command));
}

const watchHelp = `
Each line begins with the position of the event, which is the same at every node. To continue
without loss or repetition, pass the last position to --after. Nodes keep only the newest events: if
some are missing, the command ends with exit code 69 and names the first position that is available.`;

function addUi(root: Command): void {
  const command = root
    .command('ui')
    .description('serve the dashboard of a running cluster on this machine until interrupted')
    .option('--listen <host:port>', 'a loopback address', uiListenDefault)
    .option('--operate', 'let the dashboard release locks and close sessions')
    .action(async (flags: UiFlags) => {
      const { showUi } = await import('./inspect/ui.ts');
      await showUi(flags);
    });
  addClientFlags(command);
}

function addReplace(root: Command): void {
  const command = root
    .command('replace')
    .description('replace a lost or quarantined node by its new, blank data directory')
    .argument('<node>', 'its node id')
    .addOption(durationOption('--timeout', 'how long to wait until the new node is a voter', replaceTimeoutMs))
    .addHelpText('after', replaceHelp)
    .action(async (node: string, flags: ReplaceFlags) => {
      const { replaceNode } = await import('./admin/replace.ts');
      await replaceNode(node, flags);
    });
  addClientFlags(addJson(command));
}

const replaceHelp = `
Steps:
  1. stop the node if it still runs; the others must have a quorum without it
  2. holdfast wipe <its data directory> --yes
  3. start it again with the same node id, --join, and the others in --members; it waits, blank
  4. holdfast replace <node> --endpoints <a working node>
The node joins as a learner, catches up, and then becomes a voter in place of the old one.`;

function addWipe(root: Command): void {
  const command = root
    .command('wipe')
    .description('move the data of a stopped node aside, so that it starts blank; see holdfast replace --help')
    .argument('<data-dir>', 'its data directory', homePath)
    .option('--yes', 'required: confirms that the cluster has a quorum without this node')
    .action(async (dataDir: string, flags: { yes?: boolean; json?: boolean }) => {
      const { wipe } = await import('./admin/replace.ts');
      await wipe(dataDir, flags);
    });
  addJson(command);
}

function addLevel(root: Command): void {
  const command = root
    .command('level')
    .description('show the feature level of the cluster, and which levels its nodes know')
    .option('--hold', 'keep it where it is, so that nodes can return to the earlier version')
    .option('--raise', 'raise it to that of the newest features; nodes cannot return to an earlier version after that')
    .action(async (flags: LevelFlags) => {
      const { showLevel } = await import('./admin/level.ts');
      await showLevel(flags);
    });
  addClientFlags(addJson(command));
}

function addTokens(root: Command): void {
  const tokens = root.command('tokens').description('raise the counter of fencing tokens');
  const command = tokens
    .command('raise')
    .description('make all later fencing tokens higher than a given one; never lowers them')
    .requiredOption('--above <token>', 'the highest token that any resource has seen', count('--above', 2 ** 52))
    .action(async (flags: TokensFlags) => {
      const { raiseTokens } = await import('./admin/level.ts');
      await raiseTokens(flags);
    });
  addClientFlags(addJson(command));
}

function addHealth(root: Command): void {
  root
    .command('health')
    .description("ask a node's health port, for container health checks")
    .option('--address <host:port>', 'default: from HOLDFAST_HEALTH_LISTEN or HOLDFAST_LISTEN, else 127.0.0.1:8400')
    .option('--live', 'check that the process is alive, not that it can serve')
    .addOption(durationOption('--timeout', 'how long to wait for one answer', healthTimeoutMs))
    .addOption(durationOption('--wait', 'how long to wait until the node is ready', 0))
    .action(async (flags: HealthFlags) => {
      const { checkHealth } = await import('./serve/health.ts');
      await checkHealth(flags);
    });
}

function addCompletion(root: Command): void {
  root
    .command('completion')
    .description('print a script that completes commands, flags and choices in a shell')
    .addArgument(new Argument('<shell>', 'its first lines say how to install it').choices(shells))
    .action(async (shell: Shell) => {
      const { completionScript } = await import('./completion/index.ts');
      print(completionScript(root, shell));
    });
}

function addDemo(root: Command, end: End): void {
  const command = root
    .command('demo')
    .description('three processes on this machine, contending for locks; their leader is killed in the middle')
    .option('--seconds <count>', 'how long the workers run, 5 to 600', count('--seconds', 600, 5), demoSecondsDefault)
    .action(async (flags: DemoFlags) => {
      const { showDemo } = await import('./demo/show.ts');
      end(await showDemo(flags));
    });
  addJson(command);
}
