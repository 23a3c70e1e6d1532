import { type Address, formatAddress, isLoopback } from '../../platform/index.ts';
import { homePath, tildeFolderWarning } from '../common/home-path.ts';
import { flagName, type NameOf, variableName } from '../common/setting-names.ts';
import { type NodeFiles, nodeFiles, tlsNames } from '../common/tls-settings.ts';
import { usageFailure } from '../output/exit-codes.ts';
import { type ConfigFile, configFileAt } from './config-file.ts';
import { type SettingValues, settingKinds } from './setting-kinds.ts';
import {
  isSettingKey,
  type Setting,
  type SettingKey,
  settingKeys,
  settingOf,
  type settingTable,
} from './setting-table.ts';
import { unknownVariables } from './unknown-variables.ts';

/** Validated settings of `holdfast serve`. Times are milliseconds. Undefined settings get the default of the library. */
export type ServeSettings = Omit<Checked, keyof Derived> & Derived;

type Table = typeof settingTable;

/** Each row of the table, with the type of its kind. */
type Checked = {
  readonly [Key in SettingKey]:
    | SettingValues[Table[Key]['kind']]
    | (Table[Key] extends { readonly default: unknown } ? never : undefined);
};

/** What follows from several settings together. */
interface Derived {
  readonly nodeId: string;
  readonly listen: string;
  readonly dataDir: string;
  /** Undefined: no encryption. */
  readonly tls: (NodeFiles & { readonly nodeNames: readonly string[] | undefined }) | undefined;
  /** Undefined: no dashboard. */
  readonly ui: UiSettings | undefined;
  /** Undefined: no health port. */
  readonly healthListen: string | undefined;
}

export interface UiSettings {
  readonly listen: string;
  /** Undefined: no password, which is allowed on loopback only. */
  readonly tokenFile: string | undefined;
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
  return completed(checked({ flags, environment, file }));
}

/** Reads the configuration file, if one is named. It may be a pipe, which can be read only once. */
export function configFileOf(flags: ServeFlags, environment: NodeJS.ProcessEnv): ConfigFile | undefined {
  const path = flags.config ?? environment['HOLDFAST_CONFIG'];
  return typeof path === 'string' ? fileAt(homePath(path)) : undefined;
}

/** Returns the name by which the user has given a setting, or its flag if it has its default. */
export function typedNames(
  flags: ServeFlags,
  environment: NodeJS.ProcessEnv,
  file: ConfigFile | undefined = configFileOf(flags, environment),
): NameOf {
  const givenAs = (key: SettingKey): string | undefined => {
    const { value, where } = layerOf(key, { flags, environment, file });
    return value === undefined ? undefined : where;
  };
  return (option) =>
    tlsNames(option, givenAs) ?? (isSettingKey(option) ? (givenAs(option) ?? flagName(option)) : undefined);
}

type KeysTo<Target> = { [Key in SettingKey]: Table[Key] extends { readonly to: Target } ? Key : never }[SettingKey];

/** The settings whose rows name this part of the options of the library. */
export function passedTo<Target extends NonNullable<Setting['to']>>(
  target: Target,
  settings: ServeSettings,
): Pick<ServeSettings, KeysTo<Target>> {
  const keys = settingKeys.filter((key) => settingOf(key).to === target);
  return Object.fromEntries(keys.map((key) => [key, settings[key]])) as Pick<ServeSettings, KeysTo<Target>>;
}

/** Describes settings that are valid, but probably not what the user wants. */
export function serveWarnings(
  settings: ServeSettings,
  file: ConfigFile | undefined,
  environment: NodeJS.ProcessEnv,
): readonly string[] {
  const repetition = file?.repetition;
  return [
    repetition === undefined ? undefined : `${repetition}, and only the last one counts`,
    ...unknownVariables(environment).map(({ warning }) => warning),
    tildeFolderWarning(settings.dataDir),
    dashboardWarning(settings),
  ].filter((warning) => warning !== undefined);
}

/** The value of a setting from the source that takes precedence, and its name there. */
interface Layer {
  readonly value: unknown;
  readonly where: string;
}

interface Sources {
  readonly flags: ServeFlags;
  readonly environment: NodeJS.ProcessEnv;
  readonly file: ConfigFile | undefined;
}

function layerOf(key: SettingKey, { flags, environment, file }: Sources): Layer {
  const variable = environment[variableName(key)];
  if (flags[key] !== undefined) return { value: flags[key], where: flagName(key) };
  if (variable !== undefined) return { value: variable, where: variableName(key) };
  return { value: file?.values.get(key), where: `${file?.whereIs(key)}: ${key}` };
}

/** Throws one error that names all wrong values. */
function checked(sources: Sources): Checked {
  const problems: string[] = [];
  const values = settingKeys.map((key) => {
    const { kind, default: fallback } = settingOf(key);
    const { value = fallback, where } = layerOf(key, sources);
    const result = settingKinds[kind].check.optional().safeParse(value);
    for (const { message } of result.error?.issues ?? []) problems.push(`${where}: ${shortened(message)}`);
    return [key, result.data];
  });
  if (problems.length > 0) throw usageFailure(problems.join('\n'));
  return Object.fromEntries(values) as Checked;
}

/** A key or value in a file can have megabytes. */
const shortened = (text: string): string => (text.length > 500 ? `${text.slice(0, 500)}...` : text);

function fileAt(path: string): ConfigFile {
  const file = configFileAt(path);
  const unknown = [...file.values.keys()].find((key) => !isSettingKey(key));
  if (unknown === undefined) return file;
  throw usageFailure(
    `${file.whereIs(unknown)}: unknown setting "${shortened(unknown)}"; known are ${settingKeys.join(', ')}`,
  );
}

function completed(given: Checked): ServeSettings {
  const { listen } = given;
  const ids = Object.keys(given.members ?? {});
  const joins = given.join === true || given.join === 'auto';
  const nodeId = given.nodeId ?? (ids.length > 1 || joins ? undefined : (ids[0] ?? 'a'));
  if (nodeId === undefined) {
    const expected = joins ? 'an id for the new node' : `which of ${shortened(ids.join(', '))} this node is`;
    throw usageFailure(`--node-id: expected ${expected}`);
  }
  const tls = nodeFiles(given);
  return {
    ...given,
    nodeId,
    listen: formatAddress(listen),
    dataDir: given.dataDir ?? `holdfast-data/${nodeId}`,
    tls: tls && { ...tls, nodeNames: given.tlsNodeNames },
    healthListen: healthAddress(given.healthListen, listen),
    ui: uiSettings(given, listen),
  };
}

function uiSettings({ ui, uiTokenFile, uiOperate }: Checked, listen: Address): UiSettings | undefined {
  if (ui === undefined || ui === false) {
    if (uiTokenFile === undefined && !uiOperate) return undefined;
    throw usageFailure('--ui-token-file, --ui-operate: expected --ui as well');
  }
  const port = listen.port === 0 ? 0 : listen.port + 2_000;
  if (ui === true && port > 65_535) {
    throw usageFailure(`--ui: expected an address, as ${listen.port} + 2000 is not a valid port`);
  }
  const at = ui === true ? { host: '127.0.0.1', port } : ui;
  if (uiTokenFile === undefined && !isLoopback(at.host)) {
    throw usageFailure(
      `--ui-token-file: expected a file with a password, as other machines can reach ${formatAddress(at)}`,
    );
  }
  return { listen: formatAddress(at), tokenFile: uiTokenFile, operate: uiOperate };
}

function healthAddress(given: Checked['healthListen'], listen: Address): string | undefined {
  if (given === 'off' || given === false) return undefined;
  if (given !== undefined) return formatAddress(given);
  // With port 0 the system chooses the port, so there is nothing to add 1,000 to.
  const port = listen.port === 0 ? 0 : listen.port + 1_000;
  if (port > 65_535)
    throw usageFailure(`--health-listen: expected an address, as ${listen.port} + 1000 is not a valid port`);
  return formatAddress({ host: listen.host, port });
}

/** The dashboard runs in the node's own process, which neither certificates nor rules restrict. */
function dashboardWarning({ ui, auth, tls }: ServeSettings): string | undefined {
  if (ui === undefined || ui.tokenFile !== undefined || (auth === undefined && tls === undefined)) return undefined;
  const rights = ui.operate ? 'see and release' : 'see';
  return `every user of this machine can ${rights} all locks in the dashboard: give it a password with --ui-token-file`;
}
