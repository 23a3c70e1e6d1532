// The traces of an env file that `node --env-file` has misread. No message shows a value, which may be a secret.

import { type Environment, settingVariables } from './variables.ts';

interface SettingFault {
  /** The name of the variable. */
  readonly meant: string;
  readonly warning: string;
}

/** The `HOLDFAST_` variables that have a byte-order mark before their names, under their real names. */
export const markedVariables = (environment: Environment): Environment =>
  Object.fromEntries(
    Object.entries(environment).flatMap(([given, value]) => {
      const name = withoutMark(given);
      return name !== given && name.startsWith('HOLDFAST_') ? [[name, value]] : [];
    }),
  );

/** Adds those variables. `hiddenVariable` refuses one that has another value without the mark. */
export const withMarkedVariables = (environment: Environment): Environment => ({
  ...markedVariables(environment),
  ...environment,
});

/**
 * Says why a `HOLDFAST_` variable is lost, if a blank or `export` has become a part of its name, a byte-order mark has given it two
 * values, or it is glued to another setting. Callers refuse to start, because the default of that setting could mean a second cluster,
 * lost data or no protection.
 */
export function hiddenVariable(environment: Environment): string | undefined {
  // That is how the mark of UTF-16 arrives. All variables of such a file are lost.
  if (Object.keys(environment).some((given) => given.startsWith('\uFFFD\uFFFD'))) {
    return 'an env file is in UTF-16, so its variables are lost: save the file as UTF-8 without a byte-order mark';
  }
  // A later env file overrides an earlier one, but not the shell, and nothing shows where the other value came from.
  const [twice] =
    Object.entries(markedVariables(environment)).find(([name, value]) => (environment[name] ?? value) !== value) ?? [];
  if (twice !== undefined)
    return `${twice} has two values, one of them behind a byte-order mark: save the env file as UTF-8 without a byte-order mark`;
  const names = Object.keys(environment).map(withoutMark);
  // Node.js removes `export` only before a space.
  const [exported] = names.flatMap((given) => /^export\s+(HOLDFAST_[A-Z_]*)/.exec(given)?.[1] ?? []);
  if (exported !== undefined) return `${exported} is lost: in the env file, put a space after "export", and no tab`;
  const [name] = names.flatMap((given) => /^\s+(?:export\s+)?(HOLDFAST_[A-Z_]*)/.exec(given)?.[1] ?? []);
  if (name !== undefined)
    return `${name} has a blank before its name, such as a no-break space: remove it from the env file`;
  return gluedSetting(withMarkedVariables(environment));
}

/**
 * `echo NAME=value >> file` continues the last line if that has no line end. Only settings are checked, because other
 * variables hold commands and commit messages, which can quote a setting.
 */
function gluedSetting(environment: Environment): string | undefined {
  const assignment = new RegExp(`(${settingVariables.join('|')})[ \\t]*=`);
  for (const name of settingVariables) {
    const glued = assignment.exec(environment[name] ?? '')?.[1];
    if (glued === undefined) continue;
    const text = `${glued} is lost in the value of ${name}: give it a line of its own in the env file`;
    if (name !== 'HOLDFAST_DATA_DIR') return text;
    return `${text}. A node that has run like this has its newest data under the glued name: move them to a path without it, and set that path`;
  }
  return undefined;
}

/** Warns of each of the `settings` whose line has become the value of another variable. */
export function swallowedSettings(environment: Environment, settings: readonly string[]): readonly SettingFault[] {
  const faults = Object.entries(environment).flatMap(([name, value = '']) =>
    [...(isScript(name) ? [] : value.matchAll(/^[ \t]*(?:export[ \t]+)?(\w+)[ \t]*=/gm))]
      .filter(([, lost = '']) => settings.includes(lost) && environment[lost] === undefined)
      .map(([, lost = '']) => ({ meant: lost, warning: swallowedBy(withoutMark(name), lost) })),
  );
  // A marked variable is there under both of its names.
  return [...new Map(faults.map((fault) => [fault.warning, fault])).values()];
}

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

/** The name that Node.js would have read without a byte-order mark. The mark also keeps it from removing blanks and `export`. */
const withoutMark = (name: string): string => name.replace(/^\uFEFF+[ \t\r\n]*(?:export [ \t]*)?/, '');

/**
 * The last line of a secret in Base64 ends with `=`, so it can become the name of a variable that swallows the next line. A name
 * is therefore cut unless it is in capitals, or made of words in small letters.
 */
function swallowedBy(name: string, lost: string): string {
  const isPlain = /^(?:[A-Z\d_.-]+|[a-z]+|[a-z\d]+(?:[_.-][a-z\d]*)+)$/.test(name);
  const container = isPlain ? name : `the variable whose name begins with ${JSON.stringify(name.slice(0, 4))}`;
  return `${lost} is ignored, because its line is in the value of ${container}: unset that variable, or look for an empty value or an open quote in its env file`;
}
