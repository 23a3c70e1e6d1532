import { type Command, InvalidArgumentError, Option } from 'commander';
import { defaultAddress } from '../../defaults.ts';
import { printError } from '../output/output.ts';
import { durationFlag } from './duration.ts';

const connectTimeoutDefaultMs = 10_000;

/** Sets the exit code of the program. The default is 0. */
export type End = (exitCode: number) => void;

export function addClientFlags(command: Command, connectTimeoutMs: number = connectTimeoutDefaultMs): void {
  command
    .optionsGroup('Connection:')
    .option('--endpoints <host:port,...>', `addresses of nodes (HOLDFAST_ENDPOINTS); default ${defaultAddress}`)
    .option('--insecure', 'allow unencrypted connections beyond loopback (HOLDFAST_INSECURE)')
    .option(
      '--tls-dir <path>',
      'directory with ca.crt, plus tls.crt and tls.key unless a token is used (HOLDFAST_TLS_DIR)',
    )
    .option('--tls-ca <file>', 'certificates of the trusted authorities (HOLDFAST_TLS_CA)')
    .option('--tls-cert <file>', 'certificate of this client (HOLDFAST_TLS_CERT)')
    .option('--tls-key <file>', 'its private key (HOLDFAST_TLS_KEY)')
    .option('--token-file <file>', 'file with the token of this client (HOLDFAST_TOKEN_FILE, HOLDFAST_TOKEN)')
    .addOption(
      durationOption('--connect-timeout', 'how long to search for a node that knows a leader', connectTimeoutMs),
    )
    .optionsGroup('Options:')
    .hook('preAction', (hooked, running) => {
      if (hooked === running && running.getOptionValue('tokenFile') === undefined) warnOfTwoTokens(process.env);
    });
}

function warnOfTwoTokens({ HOLDFAST_TOKEN: token = '', HOLDFAST_TOKEN_FILE: file }: NodeJS.ProcessEnv): void {
  if (token !== '' && file !== undefined)
    printError('HOLDFAST_TOKEN is ignored when HOLDFAST_TOKEN_FILE is set: set only one');
}

export const durationOption = (flag: string, description: string, defaultMs: number): Option =>
  new Option(`${flag} <duration>`, description)
    .argParser(durationFlag(flag))
    .default(defaultMs, `${defaultMs / 1_000}s`);

export const addJson = (command: Command): Command =>
  command.option('--json', 'print JSON instead of text, for scripts');

export const count =
  (flag: string, max: number, min = 1) =>
  (text: string): number => {
    const found = Number(text);
    if (Number.isInteger(found) && found >= min && found <= max) return found;
    throw new InvalidArgumentError(`${flag}: expected a whole number from ${min} to ${max}.`);
  };

type Example = readonly [purpose: string, commandLine: string];

/** The end of the help of a command, for its last `addHelpText('after', ...)`. */
export function examples(...shown: readonly Example[]): string {
  const lines = shown.map(([purpose, commandLine]) => `  # ${purpose}\n  ${commandLine}`);
  return `\n${lines.length === 1 ? 'Example' : 'Examples'}:\n${lines.join('\n')}`;
}
