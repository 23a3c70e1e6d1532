import { healthPortOffset } from '../../defaults.ts';
import { codeOf } from '../../platform/index.ts';
import { inTypedNames, type NameOf } from '../common/typed-names.ts';
import { messageFor } from '../output/exit-codes.ts';
import type { ServeSettings } from './settings.ts';

/** Explains in one sentence why a node cannot start, and what to do next. */
export function startErrorText(error: unknown, settings: ServeSettings, nameOf: NameOf): string {
  const text = codeOf(error) === 'CONNECTION' ? listenErrorText(error, settings, nameOf) : undefined;
  return text ?? inTypedNames(messageFor(error), nameOf);
}

/** Undefined for an error that has nothing to do with an address of this node. */
function listenErrorText(error: unknown, settings: ServeSettings, nameOf: NameOf): string | undefined {
  const cause = systemErrorOf(error);
  if (cause === undefined) return undefined;
  const option = 'option' in cause && cause.option === 'healthListen' ? 'healthListen' : 'listen';
  const address = settings[option] ?? '';
  const host = address.slice(0, address.lastIndexOf(':'));
  const other = `with ${nameOf(isDerived(option, settings) ? 'listen' : option)}`;
  const origin = isDerived(option, settings) ? `, the health port for ${settings.listen},` : '';
  switch (cause.code) {
    case 'EADDRINUSE':
      return `${address}${origin} is in use: stop the process that listens there, or choose another port ${other}`;
    case 'EADDRNOTAVAIL':
      return `${host} is not an address of this machine: choose a local address ${other}, and set the address that others connect to with --advertise`;
    case 'EACCES':
      // Windows has no privileged ports, but keeps ranges for Hyper-V, and lets a program claim a port for itself.
      if (process.platform === 'win32') return `${address}${origin} is reserved: choose another port ${other}`;
      return `${address} needs more permissions, as ports below 1024 usually do: choose a higher port ${other}`;
    case 'ENOTFOUND':
    case 'EAI_AGAIN':
      return `the name ${host} does not resolve: choose an address of this machine ${other}`;
    default:
      return undefined;
  }
}

const isSystemError = (error: Error): error is NodeJS.ErrnoException => 'syscall' in error;

/** Without an address of its own, the health port follows the port of `listen`. */
const isDerived = (option: string, { listen, healthListen = '' }: ServeSettings): boolean =>
  option === 'healthListen' && portOf(healthListen) === portOf(listen) + healthPortOffset;

const portOf = (address: string): number => Number(address.slice(address.lastIndexOf(':') + 1));

/** The error of the system at the end of the chain of causes. */
function systemErrorOf(error: unknown): NodeJS.ErrnoException | undefined {
  if (!(error instanceof Error)) return undefined;
  return isSystemError(error) ? error : systemErrorOf(error.cause);
}
