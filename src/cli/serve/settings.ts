import { resolve } from 'node:path';
import {
  asFlag,
  type ConfigFile,
  clusterOptions,
  configFileOf,
  flagName,
  givenAs,
  isSettingKey,
  nodeIdOf,
  passedTo,
  type SettingKey,
  type Settings,
  settingsWithDefaults,
  settingWarnings,
  tildeFolderWarning,
  tlsOptions,
  unknownVariables,
} from '../../config/index.ts';
import { defaultDataFolder, defaultHost, healthPortOffset, uiPortOffset } from '../../defaults.ts';
import type { HoldfastOptions, JoiningOptions, TlsOptions } from '../../options.ts';
import { type Address, formatAddress, isLoopback } from '../../platform/index.ts';
import { tlsNames } from '../common/tls-settings.ts';
import type { NameOf } from '../common/typed-names.ts';
import { usageFailure } from '../output/exit-codes.ts';

export { configFileOf };

/** Validated settings of `holdfast serve`. Times are milliseconds. Undefined settings get the default of the library. */
export type ServeSettings = Omit<Settings, keyof Derived> & Derived;

/** What follows from several settings together. */
interface Derived {
  readonly nodeId: string;
  readonly listen: string;
  readonly dataDir: string;
  /** Undefined: no encryption. */
  readonly tls: TlsOptions | undefined;
  /** Undefined: no dashboard. */
  readonly ui: UiSettings | undefined;
  /** Undefined: no health port. */
  readonly healthListen: string | undefined;
}

export interface UiSettings {
  readonly listen: string;
  readonly tokenFile: string;
  /** No file was given, so the node makes the secret. */
  readonly isOwnFile: boolean;
  /** As for `serveUi`. */
  readonly hosts: readonly string[] | undefined;
  /** The page can also release locks and close sessions. */
  readonly operate: boolean;
}

/** Flags as the command line gives them: text, or true for a switch. */
export type ServeFlags = { readonly [key in SettingKey | 'config' | 'json']?: string | boolean };

/**
 * Combines all sources of settings. Flags have precedence over the environment, the environment over the configuration
 * file, and the file over the defaults.
 */
export function serveSettings(
  flags: ServeFlags,
  environment: NodeJS.ProcessEnv,
  file: ConfigFile | undefined = configFileOf(flags, environment),
): ServeSettings {
  return completed(settingsWithDefaults({ flags, environment, file }));
}

/** Returns the name by which the user has given a setting, or its flag if it has its default. */
export function typedNames(
  flags: ServeFlags,
  environment: NodeJS.ProcessEnv,
  file: ConfigFile | undefined = configFileOf(flags, environment),
): NameOf {
  const nameOf = (key: SettingKey): string | undefined => givenAs(key, { flags, environment, file });
  return (option) =>
    tlsNames(option, nameOf) ?? (isSettingKey(option) ? (nameOf(option) ?? flagName(option)) : undefined);
}

/** The options of `Holdfast.open` that follow from the settings. Throws if these contradict each other. */
export const nodeOptions = (settings: ServeSettings): HoldfastOptions | JoiningOptions => ({
  ...passedTo('options', settings),
  ...clusterOptions(settings, asFlag),
  limits: passedTo('limits', settings),
  tls: settings.tls,
});

/** Describes settings that are valid, but probably not what the user wants. */
export function serveWarnings(
  settings: ServeSettings,
  file: ConfigFile | undefined,
  environment: NodeJS.ProcessEnv,
  flags: ServeFlags = {},
): readonly string[] {
  return [
    ...settingWarnings(settings, { flags, environment, file }),
    ...unknownVariables(environment).map(({ warning }) => warning),
    tildeFolderWarning(settings.dataDir),
  ].filter((warning) => warning !== undefined);
}

function completed(given: Settings): ServeSettings {
  const { listen } = given;
  const nodeId = nodeIdOf(given, asFlag) ?? 'a';
  const dataDir = given.dataDir ?? `${defaultDataFolder}/${nodeId}`;
  return {
    ...given,
    nodeId,
    listen: formatAddress(listen),
    dataDir,
    tls: tlsOptions(given, asFlag),
    healthListen: healthAddress(given.healthListen, listen),
    ui: uiSettings(given, listen, dataDir),
  };
}

function uiSettings(
  { ui, uiTokenFile, uiOperate }: Settings,
  listen: Address,
  dataDir: string,
): UiSettings | undefined {
  if (ui === undefined || ui === false) {
    if (uiTokenFile === undefined && !uiOperate) return undefined;
    throw usageFailure('--ui-token-file, --ui-operate: expected --ui as well');
  }
  const port = listen.port === 0 ? 0 : listen.port + uiPortOffset;
  if (ui === true && port > 65_535) {
    throw usageFailure(`--ui: expected an address, as ${listen.port} + ${uiPortOffset} is not a valid port`);
  }
  const at = ui === true ? { host: defaultHost, port } : ui;
  const isOwnFile = uiTokenFile === undefined;
  return {
    listen: formatAddress(at),
    // Every release ignores names with a dot when it checks a data directory.
    tokenFile: uiTokenFile ?? resolve(dataDir, '.ui-token'),
    isOwnFile,
    hosts: isOwnFile && isLoopback(at.host) ? [] : undefined,
    operate: uiOperate,
  };
}

function healthAddress(given: Settings['healthListen'], listen: Address): string | undefined {
  if (given === 'off' || given === false) return undefined;
  if (given !== undefined) return formatAddress(given);
  // With port 0 the system chooses the port, so there is nothing to add to.
  const port = listen.port === 0 ? 0 : listen.port + healthPortOffset;
  if (port > 65_535)
    throw usageFailure(
      `--health-listen: expected an address, as ${listen.port} + ${healthPortOffset} is not a valid port`,
    );
  return formatAddress({ host: listen.host, port });
}
