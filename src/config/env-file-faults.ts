// Two ways in which `node --env-file` loses a variable. No message shows a value, which may be a secret.

import type { Environment } from './variables.ts';

/**
 * Describes the first `HOLDFAST_` variable that has a byte-order mark or a blank in front of its name. Callers refuse to
 * start, because the default of that setting could mean a second cluster, lost data or no protection.
 */
export function hiddenVariable(environment: Environment): string | undefined {
  // `\s` includes the byte-order mark.
  const [name] = Object.keys(environment).flatMap(
    (given) => /^\s+(?:export\s+)?(HOLDFAST_[A-Z_]*)/.exec(given)?.[1] ?? [],
  );
  return (
    name &&
    `${name} has a byte-order mark or a blank before its name: save the env file as UTF-8 without a byte-order mark`
  );
}

/** Warns of each of the `settings` whose line has become the value of another variable. */
export const swallowedSettings = (environment: Environment, settings: readonly string[]): readonly string[] =>
  Object.entries(environment)
    .flatMap(([name, value = '']) => (isScript(name) ? [] : [...value.matchAll(/^[ \t]*(?:export +)?(\w+)[ \t]*=/gm)]))
    .filter(([, lost = '']) => settings.includes(lost) && environment[lost] === undefined)
    .map(
      ([, lost]) =>
        `${lost} is ignored, because it was read as the value of another variable: look for an empty value or an open quote before its line`,
    );

/** Package managers and shells export the text of scripts, which can set variables for other commands. */
const isScript = (name: string): boolean => /^(npm_lifecycle_script|npm_package_|BASH_FUNC_)/i.test(name);
