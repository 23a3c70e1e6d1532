import { type Codec, remaining } from './codec.ts';
import * as field from './fields.ts';
import { FieldError, type RowCell } from './fields.ts';

/** Options of the holds that a request creates. They do not affect the order of the queue. */
export interface HoldOptions {
  /**
   * Information for people and programs that inspect the lock. The table does not use it. At most `metadataBytesMax`
   * bytes.
   */
  readonly metadata?: string | undefined;
  /** The request is refused if it has to wait and the queue already has this many waiters. */
  readonly queueLengthMax?: number | undefined;
  /**
   * Maximum duration of the hold in milliseconds, measured from the holder's `begun`. The leader measures the time and
   * reports its end with `overdue`.
   */
  readonly holdMsMax?: number | undefined;
  /**
   * Duration of the lock delay in milliseconds, if the hold is lost. At most `delayMsMax`. The leader measures the time
   * and reports its end with `delay-over`.
   */
  readonly delayMs?: number | undefined;
  /**
   * 128 random bits in hex. Any session that knows the secret can take over the hold; see `TakeOver`. It is not shown
   * in any view.
   */
  readonly secret?: string | undefined;
  /** The hold outlives its session and can then be taken over. Requires a secret. */
  readonly sticky?: true | undefined;
}

/** The number of each option, in ascending order. The numbers are stored in logs and checkpoints and must not change. */
const formats: { readonly [Name in keyof HoldOptions & string]: readonly [number, field.Field<HoldOptions[Name]>] } = {
  metadata: [1, field.metadata],
  queueLengthMax: [2, field.nonNegative],
  holdMsMax: [3, field.holdMs],
  delayMs: [4, field.delayMs],
  secret: [5, field.nonce],
  sticky: [6, field.oneOf(true)],
};

export const optionNames: readonly (keyof HoldOptions)[] = Object.keys(formats) as readonly (keyof HoldOptions)[];

const known = optionNames.map((name) => ({ name, number: formats[name][0], read: formats[name][1] }));

/** The number and value of each defined option, in ascending order. Equal options have equal cells. */
export function optionCells(options: HoldOptions): RowCell[] {
  const cells: RowCell[] = [];
  for (const { name, number } of known) {
    const value = options[name];
    if (value !== undefined) cells.push(number, value);
  }
  return cells;
}

/** The inverse of `optionCells`. It requires at least one option and refuses unknown options. */
export const optionsField: field.Field<HoldOptions> = (value, what) => {
  const cells = field.tuple(value, what);
  if (cells.length === 0) throw new FieldError(`${what} are empty, expected at least one option`);
  const options: Record<string, unknown> = {};
  let at = 0;
  for (const { name, number, read } of known) {
    if (cells[at] !== number) continue;
    options[name] = read(cells[at + 1], `its ${name}`);
    at += 2;
  }
  if (at < cells.length) {
    throw new FieldError(`option ${field.shown(cells[at])} is out of place, expected known numbers in rising order`);
  }
  if (options['sticky'] === true && options['secret'] === undefined)
    throw new FieldError(`${what} are sticky without a secret`);
  return options;
};

export const optionsCodec: Codec<HoldOptions> = remaining(optionsField, optionCells);

export const areSameOptions = (one: HoldOptions | undefined, other: HoldOptions | undefined): boolean =>
  one === undefined || other === undefined ? one === other : field.areSameCells(optionCells(one), optionCells(other));
