import { type Field, oneOf } from './fields.ts';
import type { LockKind, Mode } from './lock-mode.ts';

const kinds: Readonly<Record<Mode, LockKind>> = {
  X: 'exclusive',
  R: 'reader-writer',
  U: 'reader-writer',
  W: 'reader-writer',
  S: 'semaphore',
};

/** The kind of lock to which a mode belongs. */
export const kindOf = (mode: Mode): LockKind => kinds[mode];

export const modeField: Field<Mode> = oneOf('X', 'R', 'U', 'W', 'S');

export const exclusiveField: Field<'X'> = oneOf('X');

export const kindField: Field<LockKind> = oneOf('exclusive', 'reader-writer', 'semaphore');
