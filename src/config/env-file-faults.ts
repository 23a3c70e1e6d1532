// The traces of an env file that `node --env-file` has misread. No message shows a value, which may be a secret.

import type { Environment } from './variables.ts';

interface SettingFault {
  /** The name of the variable. */
  readonly meant: string;
  readonly warning: string;
}

/**
 * Says why a `HOLDFAST_` variable is lost, if a byte-order mark or `export` has become a part of its name. Callers refuse to start,
 * because the default of that setting could mean a second cluster, lost data or no protection.
 */
export function hiddenVariable(environment: Environment): string | undefined {
  // That is how the mark of UTF-16 arrives. All variables of such a file are lost.
  if (Object.keys(environment).some((given) => given.startsWith('\uFFFD\uFFFD'))) {
    return 'an env file is in UTF-16, so its variables are lost: save the file as UTF-8 without a byte-order mark';
  }
  // Node.js removes `export` only before a space.
  const [exported] = Object.keys(environment).flatMap((given) => /^export\s+(HOLDFAST_[A-Z_]*)/.exec(given)?.[1] ?? []);
  if (exported !== undefined) return `${exported} is lost: in the env file, put a space after "export", and no tab`;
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
export const swallowedSettings = (environment: Environment, settings: readonly string[]): readonly SettingFault[] =>
  Object.entries(environment)
    .flatMap(([name, value = '']) =>
      isScript(name) ? [] : [...value.matchAll(/^[ \t]*(?:export[ \t]+)?(\w+)[ \t]*=/gm)],
    )
    .filter(([, lost = '']) => settings.includes(lost) && environment[lost] === undefined)
    .map(([, lost = '']) => ({
      meant: lost,
      warning: `${lost} is ignored, because it was read as the value of another variable: look for an empty value or an open quote before its line`,
    }));

/** Warns of each of the `settings` that had bytes of another encoding. A node may already have its data under such a path. */
export const misreadSettings = (environment: Environment, settings: readonly string[]): readonly SettingFault[] =>
  settings
    .filter((name) => environment[name]?.includes('\uFFFD'))
    .map((name) => ({
      meant: name,
      warning: `${name} has bytes that are not UTF-8, and they were replaced: save the env file as UTF-8, and rename the data directory if its path changes`,
    }));

/** Package managers and shells export the text of scripts, which can set variables for other commands. */
const isScript = (name: string): boolean => /^(npm_lifecycle_script|npm_package_|BASH_FUNC_)/i.test(name);
