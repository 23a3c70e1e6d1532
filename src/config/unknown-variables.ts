import { misreadSettings, swallowedSettings } from './env-file-faults.ts';
import { flagName, variableName } from './setting-names.ts';
import { type Environment, settingVariables } from './variables.ts';

/** A variable that begins with `HOLDFAST_`, and that no command reads. */
export interface UnknownVariable {
  /** The variable or flag that has this name, or almost. Without one, it may belong to the user's own program. */
  readonly meant: string | undefined;
  /** Set if only the name is wrong: the variables that it resembles most, beginning with `meant`. */
  readonly resembled?: readonly string[];
  /** It differs from `meant` only by its case, one slip, or `FILE` or `PATH` at its end. */
  readonly isEvident?: boolean;
  /** It never contains the value, which may be a secret. */
  readonly warning: string;
}

/** Variables that `lock` and `elect` set for their program, which may call holdfast again. */
const exported = ['lockName', 'lockToken', 'locks', 'lockDeadlineMs', 'electionValue', 'job'].map(variableName);

/** Finds the variables that look like settings, but have no effect. `flags`: the keys of those of the running command. */
export function unknownVariables(environment: Environment, flags: readonly string[] = []): readonly UnknownVariable[] {
  const unknown = Object.entries(environment)
    .filter(([name, value = '']) => /^HOLDFAST_/i.test(name) && !isServiceLink(name, value))
    .filter(([name]) => !settingVariables.includes(name) && !exported.includes(name))
    .map(([name]) => unknownName(name, flags));
  return [
    ...unknown,
    ...swallowedSettings(environment, settingVariables),
    ...misreadSettings(environment, settingVariables),
  ];
}

/**
 * Whether the user has evidently tried to set this variable: an env file has swallowed its line, or a name differs from it only by
 * its case, one slip, or `FILE` or `PATH` at its end. A less similar name may belong to the user's own program.
 */
export const isAttempted = (variable: string, environment: Environment): boolean =>
  swallowedSettings(environment, [variable]).length > 0 ||
  Object.keys(environment)
    .filter((name) => /^HOLDFAST_/i.test(name) && !settingVariables.includes(name))
    .some((name) => evidentlyMeans(name, variable));

const evidentlyMeans = (name: string, variable: string): boolean =>
  slipsBetween(name.toUpperCase().replace(/_?(?:FILE|PATH)$/, ''), variable) <= 1;

function unknownName(name: string, flags: readonly string[]): UnknownVariable {
  const flag = flags.find((key) => variableName(key) === name);
  const resembled = flag === undefined ? closestTo(firstWord(name).toUpperCase()) : [flagName(flag)];
  const [meant] = resembled;
  const isEvident = meant !== undefined && evidentlyMeans(firstWord(name), meant);
  const advice =
    meant === undefined ? 'see docs/configuration.md for the variables' : `did you mean ${resembled.join(' or ')}?`;
  const shown = firstWord(name) === name ? name : `${firstWord(name)} with more text before its "="`;
  return { meant, resembled, isEvident, warning: `${shown} is not a setting, and is ignored: ${advice}` };
}

/** What follows may be a secret, as in the line `HOLDFAST_TOKEN: c2VjcmV0=`. */
const firstWord = (name: string): string => name.replace(/[^\w-].*|(?<=^HOLDFAST_TOKEN)[^_].{5,}/s, '');

/**
 * Kubernetes tells each pod the addresses of the services in its namespace. For services named `holdfast` and
 * `holdfast-ui`, it sets `HOLDFAST_SERVICE_HOST`, `HOLDFAST_UI_PORT=tcp://10.0.0.5:80`, `HOLDFAST_PORT_7400_TCP_ADDR`
 * and so on.
 */
const isServiceLink = (name: string, value: string): boolean =>
  /_SERVICE_(?:HOST|PORT)(?:_|$)|_PORT_\d+_(?:TCP|UDP|SCTP)(?:_|$)/.test(name) ||
  (name.endsWith('_PORT') && /^(?:tcp|udp|sctp):\/\//.test(value));

/** The settings that differ by the fewest slips, at most two, or else the one that differs by words at the end, as in `HOLDFAST_AUTH_FILE`. */
function closestTo(name: string): readonly string[] {
  const fewest = Math.min(...settingVariables.map((known) => slipsBetween(known, name)));
  // Among short names, two letters are the difference between unrelated words.
  const slipsMax = name.length > 'HOLDFAST_'.length + 3 ? 2 : 1;
  if (fewest <= slipsMax) return settingVariables.filter((known) => slipsBetween(known, name) === fewest);
  const shorter = settingVariables
    .filter((known) => name.startsWith(`${known}_`))
    .toSorted((a, b) => b.length - a.length);
  return [...shorter, ...settingVariables.filter((known) => known.startsWith(`${name}_`))].slice(0, 1);
}

/**
 * A slip adds, removes or replaces a letter, or swaps two neighbours. A swap counts as one only if it is the whole difference:
 * with a further slip, `HOLDFAST_DATA_URI` would pass for `HOLDFAST_DATA_DIR`.
 */
function slipsBetween(from: string, to: string): number {
  const at = [...from].findIndex((letter, place) => letter !== to[place]);
  const isSwap = at >= 0 && `${from.slice(0, at)}${from.charAt(at + 1)}${from.charAt(at)}${from.slice(at + 2)}` === to;
  return isSwap ? 1 : editDistance(from, to);
}

/** The Levenshtein distance: how many letters must be added, removed or replaced. */
function editDistance(from: string, to: string): number {
  let previous = Array.from({ length: to.length + 1 }, (_, at) => at);
  for (const [row, letter] of [...from].entries()) {
    const current = [row + 1];
    for (const [at, other] of [...to].entries()) {
      const replaced = (previous[at] ?? 0) + (letter === other ? 0 : 1);
      current.push(Math.min(replaced, (previous[at + 1] ?? 0) + 1, (current[at] ?? 0) + 1));
    }
    previous = current;
  }
  return previous.at(-1) ?? 0;
}
