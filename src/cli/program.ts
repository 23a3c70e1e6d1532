import { Command } from 'commander';
import { hiddenVariable, withMarkedVariables } from '../config/index.ts';
import { packageVersion } from '../platform/index.ts';
import {
  addBackup,
  addCert,
  addLevel,
  addMembers,
  addReplace,
  addRestore,
  addToken,
  addTokens,
  addUnseal,
  addWipe,
} from './admin/declarations.ts';
import { type End, examples } from './common/flags.ts';
import { inheritFlags, watchRepeatedFlags } from './common/ignored-flags.ts';
import { warnOfMisspeltVariables } from './common/misspelt-variables.ts';
import { addCompletion } from './completion/declarations.ts';
import { addDemo } from './demo/declarations.ts';
import { addDoctor, addLocks, addRelease, addSessions, addStatus, addUi, addWatch } from './inspect/declarations.ts';
import { usageFailure } from './output/exit-codes.ts';
import { addElect, addLock } from './run/declarations.ts';
import { addHealth, addServe } from './serve/declarations.ts';
import { addSidecar } from './sidecar/declarations.ts';

/**
 * In the order of `--help`. A `declarations.ts` loads the other files of its folder only when a command runs, so that a
 * health check every few seconds does not load the whole library.
 */
const commands: readonly ((root: Command, end: End) => void)[] = [
  addServe,
  addLock,
  addElect,
  addSidecar,
  addStatus,
  addDoctor,
  addLocks,
  addSessions,
  addRelease,
  addWatch,
  addUi,
  addMembers,
  addReplace,
  addWipe,
  addBackup,
  addRestore,
  addUnseal,
  addLevel,
  addTokens,
  addHealth,
  addCert,
  addToken,
  addCompletion,
  addDemo,
];

const helpColumnsMax = 100;

/** Defines all commands. They report failures by throwing, and never exit the process themselves. */
export function program(end: End): Command {
  const root = new Command('holdfast')
    .description('Distributed locks for Node.js, without a lock server.')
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
      inheritFlags(command);
      const hidden = hiddenVariable(process.env);
      if (hidden !== undefined) throw usageFailure(hidden);
      for (const [name, value] of Object.entries(withMarkedVariables(process.env))) process.env[name] ??= value;
      // `serve` writes the warnings to its log.
      if (command.name() === 'serve') return;
      const flags = command.options.map((option) => option.attributeName());
      warnOfMisspeltVariables(process.env, flags);
    })
    .addHelpText('after', exitCodeHelp)
    .addHelpText(
      'after',
      examples(
        ['Start a node on this machine', 'holdfast serve'],
        ['In another terminal, run a program under a lock', 'holdfast lock nightly -- ./report.sh'],
      ),
    );
  for (const add of commands) add(root, end);
  watchRepeatedFlags(root);
  return root;
}

const helpWidth = (stream: NodeJS.WriteStream): number => Math.min(stream.columns || helpColumnsMax, helpColumnsMax);

const exitCodeHelp = `
Exit codes:
  1   release, sessions --close: nothing to release or close
  64  wrong arguments, names, environment or configuration
  69  no node or no quorum in time; doctor: an error was found;
      watch: the events are no longer stored
  70  a fault in holdfast itself
  73  the data directory is in use, damaged, quarantined, or another node's
  74  the output cannot be written, as on a full disk
  75  the lock was not acquired in time, or waiting for it would cause a deadlock
  76  the lock was lost and the command was killed
  77  the certificate, token or permissions of this client are not sufficient
  128 + n  ended by signal n
  lock, elect: otherwise the command's own; 126 and 127 if it cannot be started`;
