import { homePath, isAbsent } from './home-path.ts';
import type { SettingKind } from './setting-kinds.ts';
import { variableName } from './setting-names.ts';
import { settingKeys } from './setting-table.ts';

/** Variables by name, such as `process.env`. */
export type Environment = Readonly<Record<string, string | undefined>>;

/** Variables that holdfast reads. */
export const settingVariables: readonly string[] = [
  ...settingKeys,
  'config',
  'endpoints',
  'socket',
  'token',
  'tokenFile',
].map(variableName);

/**
 * Returns the variable of a setting, without the quotes, blanks or carriage return that some readers of env files leave
 * around a value. An empty variable stays empty, so that it is refused: a template leaves it for a missing `${NAME}`, and
 * the default could mean a second cluster, lost data or no protection.
 */
export function variableIn(environment: Environment, key: string, kind: SettingKind): string | undefined {
  const given = environment[variableName(key)];
  if (given === undefined) return undefined;
  const text = unwrapped(given);
  // Releases up to 0.3.0 took these characters for a part of the path, and a node must still find its data there.
  if (kind === 'path' && text !== given && !isAbsent(homePath(given))) return given;
  return text;
}

/** Removes blanks and line ends around a text, and one pair of quotes. */
export const unwrapped = (text: string): string =>
  text
    .trim()
    .replace(/^(["'])(.*)\1$/s, '$2')
    .trim();
