import { homePath, isAbsent } from './home-path.ts';
import type { SettingKind } from './setting-kinds.ts';
import { variableName } from './setting-names.ts';

/** Variables by name, such as `process.env`. */
export type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Without one of these, a node would form a cluster of its own, start without its data, or let everybody in. So the empty
 * text that a template leaves for a missing `${NAME}` is passed on, and refused.
 */
const neverEmpty: ReadonlySet<SettingKind> = new Set(['members', 'nodeId', 'path', 'names']);

/**
 * Returns the variable of a setting, or undefined if it is not set or empty. Some readers of env files leave quotes, blanks
 * or a carriage return around a value, which are removed.
 */
export function variableIn(environment: Environment, key: string, kind: SettingKind): string | undefined {
  const given = environment[variableName(key)];
  if (given === undefined) return undefined;
  const text = unwrapped(given);
  // Releases up to 0.3.0 took these characters for a part of the path, and a node must still find its data there.
  if (kind === 'path' && text !== given && !isAbsent(homePath(given))) return given;
  return text === '' && !neverEmpty.has(kind) ? undefined : text;
}

/** Removes blanks and line ends around a text, and one pair of quotes. */
export const unwrapped = (text: string): string =>
  text
    .trim()
    .replace(/^(["'])(.*)\1$/s, '$2')
    .trim();
