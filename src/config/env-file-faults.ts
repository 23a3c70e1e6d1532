// Some versions of `node --env-file` take all that precedes a `=` for the name. After an indented comment, the next variable is
// then called "# the comment\nHOLDFAST_AUTH". Blanks, a byte order mark and lines without `=` get into names in the same way.

import type { Environment } from './variables.ts';

/** The name that the user has written for a variable. It begins with `#` if the line is a comment. */
export const writtenName = (name: string): string => linesOf(name.trim()).at(-1) ?? '';

/** The `HOLDFAST_` variables that are set only under a garbled name, by their written names. */
export function recoveredVariables(environment: Environment): Environment {
  const written = Object.entries(environment).map(([name, value]) => [writtenName(name), value] as const);
  return Object.fromEntries(written.filter(([name]) => /^HOLDFAST_/i.test(name) && environment[name] === undefined));
}

/** Warns of each of the `settings` whose line has become a part of another variable. It shows no value. */
export function swallowedSettings(environment: Environment, settings: readonly string[]): readonly string[] {
  const unsetIn = (lines: readonly string[], pattern: RegExp): readonly string[] =>
    lines
      .map((line) => pattern.exec(line)?.[1] ?? '')
      .filter((name) => settings.includes(name) && environment[name] === undefined);
  return Object.entries(environment).flatMap(([name, value = '']) => [
    ...unsetIn(linesOf(name.trim()).slice(0, -1), /^(\w+)/).map(
      (lost) => `${lost} is ignored, because its line has no "=": write ${lost}=value`,
    ),
    ...unsetIn(isScript(name) ? [] : linesOf(value), /^(\w+)\s*=/).map(
      (lost) =>
        `${lost} is ignored, because it was read as the value of another variable: look for an empty value or an open quote before its line`,
    ),
  ]);
}

/** Package managers and shells export the text of scripts, which can set variables for other commands. */
const isScript = (name: string): boolean => /^(npm_lifecycle_script|npm_package_|BASH_FUNC_)/i.test(name);

const linesOf = (text: string): readonly string[] =>
  text.split(/[\r\n]/).map((line) => line.trim().replace(/^export\s+/, ''));
