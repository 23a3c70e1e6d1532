import { parseArgs } from 'node:util';

/** The command line is wrong. The program prints the message without a stack. */
export class UsageError extends Error {}

/** One option of the command line. */
export interface Option<T> {
  /** What stands for its value in the help. Absent if it takes no value. */
  readonly placeholder?: string;
  readonly about: string;
  /** Throws a `UsageError` if `text` is not a valid value. */
  read(text: string, flag: string): T;
}

/** An option for each setting. That of the setting `windowMs` is `--window-ms`. */
export type Options<S> = { readonly [K in keyof S]-?: Option<S[K]> };

export const toggle = (about: string): Option<boolean> => ({ about, read: () => true });

export const word = (placeholder: string, about: string): Option<string> => ({
  placeholder,
  about,
  read: (text) => text,
});

export const count = (about: string, least = 1): Option<number> =>
  numberOption(about, `a whole number of at least ${least}`, (value) => Number.isInteger(value) && value >= least);

export const positive = (about: string): Option<number> =>
  numberOption(about, 'a number above 0', (value) => Number.isFinite(value) && value > 0);

export const counts = (about: string): Option<readonly number[]> => ({
  placeholder: 'LIST',
  about,
  read: (text, flag) => text.split(',').map((each) => count(about).read(each, flag)),
});

/** A list of some of the `known` names, in the order in which they are given. */
export const someOf = <T extends string>(known: readonly T[], about: string): Option<readonly T[]> => ({
  placeholder: 'LIST',
  about: `${about}: ${known.join(', ')}`,
  read: (text, flag) =>
    text.split(',').map((name) => {
      const found = known.find((each) => each === name);
      if (found === undefined) throw new UsageError(`${flag} has no "${name}"; there are ${known.join(', ')}`);
      return found;
    }),
});

/** The settings that `args` give. */
export function parseOptions<S>(options: Options<S>, args: readonly string[]): Partial<S> {
  const entries = Object.entries<Option<unknown>>(options);
  const values = valuesOf(entries, args);
  const given = entries.flatMap(([setting, option]) => {
    const value = values[nameOf(setting)];
    return value === undefined ? [] : [[setting, option.read(String(value), `--${nameOf(setting)}`)]];
  });
  return Object.fromEntries(given);
}

/** A line for each option, with its default if it has one. */
export function optionsHelp<S extends object>(options: Options<S>, defaults: S): string {
  const values = new Map<string, unknown>(Object.entries(defaults));
  const lines = Object.entries<Option<unknown>>(options).map(([setting, { placeholder, about }]) => {
    const value = placeholder === undefined ? '' : String(values.get(setting) ?? '');
    return helpLine(`--${nameOf(setting)} ${placeholder ?? ''}`, value === '' ? about : `${about} (default ${value})`);
  });
  return lines.join('\n');
}

export const helpLine = (name: string, about: string): string => `  ${name.padEnd(24)} ${about}`;

function valuesOf(
  entries: readonly (readonly [string, Option<unknown>])[],
  args: readonly string[],
): Readonly<Record<string, unknown>> {
  const types = entries.map(([setting, { placeholder }]) => [
    nameOf(setting),
    { type: placeholder === undefined ? 'boolean' : 'string' },
  ]);
  try {
    return parseArgs({ args: [...args], options: Object.fromEntries(types) }).values;
  } catch (error) {
    throw new UsageError(error instanceof Error ? error.message : String(error));
  }
}

const nameOf = (setting: string): string => setting.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);

const numberOption = (about: string, wanted: string, isValid: (value: number) => boolean): Option<number> => ({
  placeholder: 'N',
  about,
  read: (text, flag) => {
    if (text.trim() !== '' && isValid(Number(text))) return Number(text);
    throw new UsageError(`${flag} wants ${wanted}, got "${text}"`);
  },
});
