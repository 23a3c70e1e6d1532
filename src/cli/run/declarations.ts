import { type Command, Option } from 'commander';
import { durationText } from '../../config/index.ts';
import { defaultGraceMsMax, defaultRetryDelayMs, defaultSessionTtlMs } from '../../defaults.ts';
import { durationFlag } from '../common/duration.ts';
import { addClientFlags, count, durationOption, type End, examples } from '../common/flags.ts';
import { warnOfIgnoredFlags } from '../common/ignored-flags.ts';
import type { ElectFlags } from './elect.ts';
import type { LockFlags } from './lock.ts';
import { guardProgramFlags } from './program-flags.ts';

// Commands that run a program under a lock, or as the leader of an election.

const graceHelp = `from SIGTERM to SIGKILL; default a fifth of --ttl, at most ${durationText(defaultGraceMsMax)}`;

/** The same limit as in the library, which is not loaded just for the help text. */
const permitsMax = 2 ** 31 - 1;

export function addLock(root: Command, end: End): void {
  const command = root
    .command('lock')
    .description('run a command while holding one or several locks; end it before another process can get one of them')
    .argument('<name>', 'the name of the lock; with several names, all of them are acquired at once')
    .argument('<command...>', 'after --: the command and its arguments')
    .addOption(new Option('--shared', 'hold the lock together with other readers (reader-writer lock)'))
    .addOption(new Option('--write', 'hold the lock alone, as a writer (reader-writer lock)').conflicts('shared'))
    .addOption(
      new Option('--semaphore <count>', 'hold permits of a semaphore with this many permits in total')
        .argParser(count('--semaphore', permitsMax))
        .conflicts(['shared', 'write']),
    )
    .option('--permits <count>', 'number of permits to hold; default 1', count('--permits', permitsMax))
    .option('--owner <text>', 'the owner for deadlock detection; a request that would cause a deadlock exits with 75')
    .option('--timeout <duration>', 'how long to wait for the lock; default: no limit', durationFlag('--timeout'))
    .addOption(durationOption('--ttl', 'how long the lock outlives this process', defaultSessionTtlMs))
    .option('--grace <duration>', graceHelp, durationFlag('--grace'))
    .option('--quiet', 'on a terminal, do not report waiting for the lock or acquiring it')
    .option('--json', 'report acquired, released and lost locks as JSON lines on standard error')
    .usage('[options] <name...> -- <command...>')
    .addHelpText('after', lockHelp)
    .addHelpText(
      'after',
      examples(
        ['Run a job, waiting at most 5 seconds for its lock', 'holdfast lock nightly --timeout 5s -- ./report.sh'],
        ['Run at most three at a time', 'holdfast lock encoders --semaphore 3 -- ./encode.sh'],
      ),
    )
    .action(async (name: string, words: readonly string[], flags: LockFlags) => {
      const [{ runUnderLock }, { splitWords }] = await Promise.all([import('./lock.ts'), import('./lock-kind.ts')]);
      const { names, command: guarded } = splitWords([name, ...words], process.argv);
      end(await runUnderLock(names, guarded, flags));
    });
  addClientFlags(command);
  guardProgramFlags(root, command);
}

const lockHelp = `
Without --shared, --write or --semaphore, the lock is exclusive. All processes must use a name for
the same kind of lock: if some use --shared, the others use --write. With several names, all locks
are of the same kind.

The command gets these environment variables:
  HOLDFAST_LOCK_NAME         the name of the lock, or the first of several
  HOLDFAST_LOCK_TOKEN        its fencing token; pass it to the protected resource
  HOLDFAST_LOCKS             all of them, as JSON: [{"name":"a","token":7},{"name":"b","token":8}]
  HOLDFAST_LOCK_DEADLINE_MS  when the lock expires if no further heartbeat succeeds, in
                             milliseconds since 1970 by the clock of this host

The command runs in its own process group. A watchdog process ends the group if heartbeats fail
(SIGTERM, and SIGKILL at the deadline), if the lock is lost, or if holdfast is killed or stopped.
Processes that the command leaves in its group are ended before the lock is released. If perl is
installed, the command can use the terminal, as ssh and sudo need. The watchdog cannot end processes
that leave the group, and cannot act if it is killed or the host is suspended. Fencing tokens
protect against these cases.`;

export function addElect(root: Command, end: End): void {
  const command = root
    .command('elect')
    .description('run a command while this process leads an election, and campaign again when it ends')
    .argument('<name>', 'the election')
    .argument('[command...]', 'after --: the command and its arguments')
    .option('--value <text>', 'a value that all participants see, such as the address of the leader; default: empty')
    .option('--once', 'exit after one term, with the exit code of the command')
    .option('--observe', 'only print the leader and each change, until interrupted')
    .addOption(durationOption('--ttl', 'how long the leadership outlives this process', defaultSessionTtlMs))
    .option('--grace <duration>', graceHelp, durationFlag('--grace'))
    .addOption(durationOption('--retry-delay', 'minimum time between two campaigns', defaultRetryDelayMs))
    .option('--quiet', 'on a terminal, do not report waiting for leadership or winning it')
    .option(
      '--json',
      'print JSON lines: with --observe the leader, otherwise the progress of each term on standard error',
    )
    .usage('[options] <name> -- <command...>')
    .addHelpText('after', electHelp)
    .addHelpText(
      'after',
      examples(
        ['Run one scheduler among all machines', 'holdfast elect scheduler --value 10.0.0.7:8080 -- ./scheduler'],
        ['Show who leads', 'holdfast elect scheduler --observe'],
      ),
    )
    .action(async (name: string, words: readonly string[], flags: ElectFlags) => {
      if (flags.observe === true) {
        warnOfIgnoredFlags(command, ['value', 'once', 'ttl', 'grace', 'retryDelay'], 'with --observe');
      }
      const { elect } = await import('./elect.ts');
      end(await elect(name, words, flags));
    });
  addClientFlags(command);
  guardProgramFlags(root, command);
}

const electHelp = `
The command finds HOLDFAST_LOCK_NAME, HOLDFAST_LOCK_TOKEN, HOLDFAST_LOCK_DEADLINE_MS and
HOLDFAST_ELECTION_VALUE in its environment, and is supervised as under holdfast lock: it is ended
before another process can lead. When it has ended, holdfast resigns, and campaigns again after
--retry-delay, or later if the command failed.

A signal ends the campaign. If the command is running, it gets the signal, and holdfast resigns when
the command has ended, and exits with its code. With --once, exit code 76 means that the leadership
was lost and the command was killed.`;
