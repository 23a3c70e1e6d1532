import { wrongType } from '../../errors.ts';
import { fieldOf } from '../../platform/index.ts';
import { functionAdvice, type TemplateValues } from '../application/name-template.ts';

/**
 * The values of a call for a lock name. `:id` is the parameter `id`. Without such a parameter it is the field `id` of an
 * argument, but only if no other argument can be meant: a wrong guess would let two callers in at once.
 */
export const callValues = (
  method: string,
  parameters: readonly string[],
  args: readonly unknown[],
): TemplateValues => ({
  has: (name) => parameters.includes(name) || args.some((arg) => fieldOf(arg, name) !== undefined),
  get: (name, hasFields) => {
    if (parameters.includes(name)) return args[parameters.indexOf(name)];
    const given = args.slice(0, args.findLastIndex((arg) => arg !== undefined) + 1);
    const fields = given.map((arg) => fieldOf(arg, name));
    const value = fields.find((field) => field !== undefined);
    if (value === undefined) return undefined;
    const isRival = (arg: unknown, place: number): boolean => {
      if (fields[place] !== undefined) return !Object.is(fields[place], value);
      const fits = hasFields || typeof arg !== 'object' || arg === null;
      return fits && arg !== value && mayHaveBeen(parameters[place], name);
    };
    if (!given.some(isRival)) return value;
    throw wrongType(`@WithLock cannot tell which argument of ${method}() is meant by :${name}; ${functionAdvice}`);
  },
});

/**
 * Whether a parameter may have had this name in the user's source. A decorator that wraps the method hides the names, a
 * minifier shortens them to one letter, and a bundler makes `id2`, `id$1` or `_id` of `id`.
 */
const mayHaveBeen = (parameter: string | undefined, name: string): boolean =>
  parameter === undefined || parameter.length <= 1 || parameter.replace(/^_|[$_]?\d+$/g, '') === name;
