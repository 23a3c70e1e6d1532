import { type Command, commandTuple, parseCommand } from '../../commands/index.ts';

/** V8 copies a shorter part of a string. A longer one refers to the whole. */
const sliceLengthMin = 13;

/**
 * An equal string that refers to no other. msgpackr decodes up to 6,000 bytes at once, and returns names as slices of them. A stored
 * slice would keep the names and values of all the calls around it in memory.
 */
export const ownString = (text: string): string =>
  text.length < sliceLengthMin ? text : [text.charAt(0), text.slice(1)].join('');

/** Replaces each string of a tuple, also in nested ones, with its `ownString`. */
export function ownStringsIn(tuple: unknown[]): void {
  for (let at = 0; at < tuple.length; at += 1) {
    const cell = tuple[at];
    if (typeof cell === 'string') tuple[at] = ownString(cell);
    else if (Array.isArray(cell)) ownStringsIn(cell);
  }
}

/** An equal command that does not keep the message in memory with which it came. */
export function withOwnStrings(command: Command): Command {
  if (command.kind === 'acquire') return { ...command, name: ownString(command.name) };
  const tuple = [...commandTuple(command)];
  ownStringsIn(tuple);
  const copy = parseCommand(tuple);
  return copy.kind === 'malformed' ? command : copy;
}
