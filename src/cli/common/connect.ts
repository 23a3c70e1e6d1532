import { hostname } from 'node:os';
import type { HoldfastClient } from '../../api/provider/index.ts';
import {
  flagName,
  homePath,
  quoted,
  switchIn,
  type TlsSettings,
  unwrapped,
  variableIn,
  variableName,
} from '../../config/index.ts';
import { partiesTextOf } from '../../errors.ts';
import { Holdfast } from '../../holdfast.ts';
import { codeOf, isLoopback, parseAddress } from '../../platform/index.ts';
import { CommandFailure, exitCodeFor, exitCodes, messageFor, usageFailure } from '../output/exit-codes.ts';
import { isReporting, printError, type ReportFlags } from '../output/output.ts';
import { withoutLeader } from './cluster-outage.ts';
import { type EndpointFlags, endpointsFrom } from './endpoints.ts';
import { clientTls, tlsKeys, tlsNames } from './tls-settings.ts';
import { tokenIn } from './token-file.ts';
import { inTypedNames } from './typed-names.ts';

/** Flags of every command that connects to a cluster. */
export interface ClientFlags extends EndpointFlags, TlsSettings, ReportFlags {
  readonly insecure?: boolean;
  readonly tokenFile?: string;
  readonly connectTimeout: number;
}

/** Settings of a single command that replace those of its flags. */
export interface ConnectOverrides {
  readonly sessionTtl?: number | undefined;
  readonly requireLeader?: boolean;
  readonly waitForLeader?: boolean;
  readonly endpoints?: readonly string[];
  readonly clusterId?: string;
}

/** The certificate of this command, or that of its authority, has expired. */
export class ExpiredCredentials extends CommandFailure {}

/** The label of this process's session, by which others recognize it among holders and waiters. */
export const ownLabel = (): string => `holdfast@${hostname()}:${process.pid}`.slice(0, 128);

/** Connects with the settings of flags and environment. The caller must close the client. */
export async function connectWith(flags: ClientFlags, params: ConnectOverrides = {}): Promise<HoldfastClient> {
  const endpoints = params.endpoints ?? endpointsFrom(flags, process.env);
  const connecting = Holdfast.connect({
    endpoints,
    insecure: isInsecure(flags, process.env),
    tls: clientTls(tlsSettings(flags, process.env)),
    token: tokenFrom(flags, process.env),
    label: ownLabel(),
    clusterId: params.clusterId,
    readyTimeout: Math.max(1, flags.connectTimeout),
    requireLeader: params.requireLeader ?? true,
    waitForLeader: params.waitForLeader,
    closeTimeout: closeTimeoutMs,
    sessionTtl: params.sessionTtl,
    logger: { debug: ignore, info: ignore, warn: printWarning, error: printWarning },
  });
  const isSearchShown = isReporting(flags) && params.requireLeader !== false;
  const slow = setTimeout(() => {
    if (isSearchShown)
      printError(`no node that knows a leader has answered yet at ${endpoints.join(', ')}; still trying`);
  }, slowMs);
  try {
    return await connecting;
  } catch (error) {
    throw explained(error, flags);
  } finally {
    clearTimeout(slow);
  }
}

/** Connects for a command that only reads. With `--local`, a node without a leader is enough. */
export async function connectToRead(flags: ClientFlags & { readonly local?: boolean }): Promise<HoldfastClient> {
  try {
    return await connectWith(flags, { requireLeader: flags.local !== true });
  } catch (error) {
    if (flags.local === true || !(error instanceof CommandFailure) || codeOf(error.cause) !== 'NOT_READY') throw error;
    const hint = 'With --local, this command reads what one node knows, which may be out of date';
    throw new CommandFailure(error.exitCode, `${error.message}. ${hint}`, { cause: error.cause });
  }
}

/**
 * Whether a client with these flags connects to this address at all. Without encryption it must not leave this machine,
 * unless the user has allowed that.
 */
export const mayContact = (endpoint: string, flags: ClientFlags): boolean =>
  isLoopback(parseAddress(endpoint, 'lenient').address?.host ?? '') ||
  isInsecure(flags, process.env) ||
  clientTls(tlsSettings(flags, process.env)) !== undefined;

/** Connecting takes longer only if something is wrong. */
const slowMs = 1_500;

const ignore = (): void => undefined;

const printWarning = (context: object, text: string): void => {
  // Commands report their losses themselves, together with what became of the child process.
  if ('lost' in context) return;
  const reason =
    'err' in context && context.err instanceof Error ? `: ${context.err.message}${partiesTextOf(context.err)}` : '';
  printError(`${text}${reason}`);
};

function explained(error: unknown, flags: ClientFlags): unknown {
  if (codeOf(error) !== 'NOT_READY') return inTermsOfFlags(error, flags);
  return new CommandFailure(exitCodeFor(error), withoutLeader(messageFor(error)), { cause: error });
}

/** Replaces the library's option names in a message by the flags or variables that the user typed. */
function inTermsOfFlags(error: unknown, flags: ClientFlags): unknown {
  if (!(error instanceof Error) || exitCodeFor(error) !== exitCodes.usage) return error;
  const given: Readonly<Record<string, unknown>> = { ...flags };
  const givenAs = (key: string): string | undefined => {
    if (given[key] !== undefined) return flagName(key);
    return process.env[variableName(key)] === undefined ? undefined : variableName(key);
  };
  const nameOf = (option: string): string => {
    if (option === 'sessionTtl') return givenAs('ttl') ?? givenAs(option) ?? '--ttl';
    if (option === 'token') return givenAs('tokenFile') ?? givenAs('token') ?? '--token-file';
    return tlsNames(option, givenAs) ?? givenAs(option) ?? flagName(option);
  };
  const text = inTypedNames(error.message, nameOf);
  return codeOf(error.cause) === 'CERT_HAS_EXPIRED'
    ? new ExpiredCredentials(exitCodes.usage, text)
    : usageFailure(text);
}

/**
 * Time limit for closing the client. The user is waiting at a prompt, and a session that is not closed expires after
 * its TTL.
 */
const closeTimeoutMs = 3_000;

const tlsSettings = (flags: ClientFlags, environment: NodeJS.ProcessEnv): TlsSettings =>
  Object.fromEntries(
    tlsKeys.map((key) => {
      const path = flags[key] ?? variableIn(environment, key, 'path');
      return [key, path && homePath(path)];
    }),
  );

/** A token on the command line would be visible to all users of the machine. */
function tokenFrom({ tokenFile }: ClientFlags, environment: NodeJS.ProcessEnv): string | undefined {
  const path = tokenFile ?? variableIn(environment, 'tokenFile', 'path');
  if (path === undefined) return environment['HOLDFAST_TOKEN'] && unwrapped(environment['HOLDFAST_TOKEN']);
  const where = tokenFile === undefined ? 'HOLDFAST_TOKEN_FILE' : '--token-file';
  return tokenIn(homePath(path), where);
}

function isInsecure(flags: ClientFlags, environment: NodeJS.ProcessEnv): boolean {
  const given = variableIn(environment, 'insecure', 'switch');
  if (flags.insecure !== undefined || given === undefined) return flags.insecure ?? false;
  const isOn = given === '' ? false : switchIn(given);
  if (isOn !== undefined) return isOn;
  throw usageFailure(`HOLDFAST_INSECURE: expected true or false, got ${quoted(given)}`);
}
