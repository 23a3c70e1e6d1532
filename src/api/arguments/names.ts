import { validateName } from '../../commands/index.ts';
import { InvalidNameError } from '../../errors.ts';

/** Returns a valid name. Throws an `InvalidNameError` that states the broken rule otherwise. */
export const checkName = (name: string, of = 'lock'): string => {
  const bad = validateName(name);
  if (bad === undefined) return name;
  throw new InvalidNameError(`invalid name of a ${of}: it is ${bad}`);
};
