import { type Codec, checked, counted, record, repeated } from './codec.ts';
import * as field from './fields.ts';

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

const request: field.Field<string> = (value, what) => {
  if (typeof value === 'string' && value.length <= requestBytesMax && /^[ -~]*$/.test(value)) return value;
  throw new field.FieldError(
    `${what} is ${field.shown(value)}, expected at most ${requestBytesMax} characters of ASCII`,
  );
};

const names = repeated(field.label, 0, namesMax);

/** A change in a command or a row. */
export const changeCodec: Codec<AdminChange> = checked(
  record<AdminChange>({ id: field.nonce, request, subjects: counted(names), members: names }),
  ({ subjects, members }) => {
    const count = subjects.length + members.length;
    return count > namesMax ? `it has ${count} subjects and members, expected at most ${namesMax}` : undefined;
  },
);
