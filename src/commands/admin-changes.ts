import * as field from './fields.ts';
import { FieldError, type RowCell } from './fields.ts';

/** A call of an administrator that changes the members, their policy or the leader. */
export interface AdminChange {
  /** 32 hex digits. All copies of the call's request have the same. */
  readonly id: string;
  /** What it changes, such as one member or one setting. */
  readonly subjects: readonly string[];
  /** What it asks for. The table only compares it. */
  readonly request: string;
  /** The ids of the members that it removes, or of the leader that it replaces. */
  readonly members: readonly string[];
}

/**
 * The leader records a change before its first step. That stops the unfinished changes of the same subjects, unless they ask
 * for the same. Ignored if the id is known. Needs level 7.
 */
export interface BeginChange extends AdminChange {
  readonly kind: 'begin-change';
}

/** The leader records that a change is complete. Ignored unless it is unfinished. Needs level 7. */
export interface CompleteChange {
  readonly kind: 'complete-change';
  readonly id: string;
}

/** The most subjects and members of a change, and the most bytes of its request. They allow for the largest cluster. */
const namesMax = 32;
const requestBytesMax = 1_024;

export const changeCells = ({ id, request, subjects, members }: AdminChange): readonly RowCell[] => [
  id,
  request,
  subjects.length,
  ...subjects,
  ...members,
];

/** The inverse of `changeCells`. Throws a `FieldError` for any other input. */
export function changeField([id, request, count, ...cells]: readonly unknown[]): AdminChange {
  const subjects = field.nonNegative(count, 'its number of subjects');
  if (subjects > cells.length || cells.length > namesMax) {
    throw new FieldError(`it has ${cells.length} subjects and members, expected ${subjects} to ${namesMax}`);
  }
  if (typeof request !== 'string' || request.length > requestBytesMax || !/^[ -~]*$/.test(request)) {
    throw new FieldError(
      `its request is ${field.shown(request)}, expected at most ${requestBytesMax} characters of ASCII`,
    );
  }
  const names = Array.from(cells, (cell) => field.label(cell, 'one of its subjects and members'));
  return { id: field.nonce(id, 'its id'), request, subjects: names.slice(0, subjects), members: names.slice(subjects) };
}
