import { wrongType } from '../errors.ts';
import { type ConfigFile, configFileAt } from './config-file.ts';
import { homePath } from './home-path.ts';
import { type SettingValues, settingKinds } from './setting-kinds.ts';
import { flagName, variableName } from './setting-names.ts';
import { isSettingKey, type SettingKey, settingKeys, settingOf, type settingTable } from './setting-table.ts';
import { shortened } from './typed-text.ts';
import { isAttempted } from './unknown-variables.ts';
import { type Environment, variableIn } from './variables.ts';

/** Where settings come from. Flags have precedence over the environment, and that over the configuration file. */
export interface Sources {
  /** Text, or true for a switch. */
  readonly flags: { readonly [Key in SettingKey]?: string | boolean };
  readonly environment: Environment;
  readonly file: ConfigFile | undefined;
}

type Table = typeof settingTable;

/** Each row of the table, with the type of its kind. Times are milliseconds. */
export type Settings = {
  readonly [Key in SettingKey]:
    | SettingValues[Table[Key]['kind']]
    | (Table[Key] extends { readonly default: unknown } ? never : undefined);
};

/** All settings, with the defaults of `serve`. Throws one TypeError that names all wrong values. */
export function settingsWithDefaults(sources: Sources): Settings {
  // `serve` checks the other protections against its data directory, because only a blank node needs them.
  refuseLostProtection(['auth'], sources);
  return checked(settingKeys, sources) as Settings;
}

/** Only the settings that the user has given, and that concern a node. Throws like `settingsWithDefaults`. */
export function givenNodeSettings(sources: Sources): Partial<Settings> {
  refuseLostProtection(['auth', 'sealed', 'founded'], sources);
  const isWanted = (key: SettingKey): boolean => settingOf(key).to !== 'serve' && givenAs(key, sources) !== undefined;
  return checked(settingKeys.filter(isWanted), sources);
}

/** Returns the flag, variable or place in the file by which the user has given a setting, if at all. */
export function givenAs(key: SettingKey, sources: Sources): string | undefined {
  const { value, where } = layerOf(key, sources);
  return value === undefined ? undefined : where;
}

/** Returns a setting unchecked, if the user has given it as text. */
export function givenText(key: SettingKey, sources: Sources): string | undefined {
  const { value } = layerOf(key, sources);
  return typeof value === 'string' ? value : undefined;
}

/** A `dataDir` that does not count, because a source with precedence has one too. */
export interface OverriddenPath {
  readonly path: string;
  readonly source: 'environment' | 'file';
  readonly where: string;
}

/** Such values were never checked, so those that are no path are left out. */
export function overriddenDataDirs({ flags, environment, file }: Sources): readonly OverriddenPath[] {
  const layers = [
    { source: 'environment', ...layerOf('dataDir', { flags: {}, environment, file: undefined }) },
    { source: 'file', ...layerOf('dataDir', { flags: {}, environment: {}, file }) },
  ] as const;
  const given = layers.filter(({ value }) => value !== undefined);
  return given.slice(flags.dataDir === undefined ? 1 : 0).flatMap(({ value, source, where }) => {
    const path = settingKinds.path.check.safeParse(value).data;
    return path === undefined ? [] : [{ path, source, where }];
  });
}

/** Reads the configuration file, if one is named. It may be a pipe, which can be read only once. */
export function configFileOf(
  flags: { readonly config?: string | boolean },
  environment: Environment,
): ConfigFile | undefined {
  const path = flags.config ?? variableIn(environment, 'config', 'path');
  if (path === '' && flags.config === undefined) throw wrongType('HOLDFAST_CONFIG: expected a path, got nothing');
  return typeof path === 'string' ? fileAt(homePath(path)) : undefined;
}

/** The value of a setting from the source that takes precedence, and its name there. */
interface Layer {
  readonly value: unknown;
  readonly where: string;
}

function layerOf(key: SettingKey, { flags, environment, file }: Sources): Layer {
  if (flags[key] !== undefined) return { value: flags[key], where: flagName(key) };
  const variable = variableIn(environment, key, settingOf(key).kind);
  if (variable !== undefined) return { value: variable, where: variableName(key) };
  return { value: file?.values.get(key), where: `${file?.whereIs(key)}: ${key}` };
}

/** Throws if one of these settings is missing, and its variable is misspelt or swallowed by an env file. Callers add which. */
function refuseLostProtection(keys: readonly SettingKey[], sources: Sources): void {
  const lost = keys.find(
    (key) => givenAs(key, sources) === undefined && isAttempted(variableName(key), sources.environment),
  );
  if (lost === undefined) return;
  throw wrongType(`${variableName(lost)} is not set, but another variable suggests it: correct that one, or unset it`);
}

function checked(keys: readonly SettingKey[], sources: Sources): Partial<Settings> {
  const problems: string[] = [];
  const values = keys.map((key) => {
    const { kind, default: fallback } = settingOf(key);
    const { value = fallback, where } = layerOf(key, sources);
    const result = settingKinds[kind].check.optional().safeParse(value);
    for (const { code, message } of result.error?.issues ?? []) {
      // Custom checks name the value themselves.
      const got = value === '' && code !== 'custom' ? ', got nothing' : '';
      problems.push(`${where}: ${shortened(message)}${got}`);
    }
    return [key, result.data];
  });
  if (problems.length > 0) throw wrongType(problems.join('\n'));
  return Object.fromEntries(values);
}

function fileAt(path: string): ConfigFile {
  const file = configFileAt(path);
  const unknown = [...file.values.keys()].find((key) => !isSettingKey(key));
  if (unknown === undefined) return file;
  throw wrongType(
    `${file.whereIs(unknown)}: unknown setting "${shortened(unknown)}"; known are ${settingKeys.join(', ')}`,
  );
}
