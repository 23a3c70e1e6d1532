import { wrongType } from '../../errors.ts';

/**
 * Checks a text with which names are compared, such as a prefix. Half of a surrogate pair cannot be sent, so a node would
 * compare another text for a remote client than for its own process.
 */
export function checkComparedText(text: unknown, what: string): void {
  if (typeof text !== 'string') throw wrongType(`${what} must be a string`);
  if (!text.isWellFormed()) throw wrongType(`${what} must be well-formed Unicode: it has a lone surrogate`);
}
