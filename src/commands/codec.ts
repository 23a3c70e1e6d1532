/**
 * Describes the format of a tuple once, for reading and for writing. For example,
 * `record<HoldName>({ name: field.lockName, token: field.positive })` converts between `{ name: 'a', token: 7 }` and
 * `['a', 7]`. The compiler demands a part of the right type for each property, also for an optional one.
 */

import { type Field, FieldError, nonNegative, type RowCell, shown, tuple } from './fields.ts';

/** One value of a tuple. Only messages have more than a `RowCell`. */
export type Cell = RowCell | undefined | Uint8Array | readonly Cell[];

/** The cells of a tuple, and the position of the next one. */
interface Cursor {
  readonly cells: readonly unknown[];
  at: number;
}

/** Reads and writes a value that takes any number of cells. Reading throws only `FieldError`. */
export class Codec<T> {
  readonly read: (from: Cursor, what: string) => T;
  readonly write: (value: T, into: Cell[]) => void;
  /** Whether a record leaves the property out if it is undefined. */
  readonly isOptional: boolean;

  constructor(read: Codec<T>['read'], write: Codec<T>['write'], isOptional = false) {
    this.read = read;
    this.write = write;
    this.isOptional = isOptional;
  }

  /** Reads a whole tuple, and refuses it if cells are left over. */
  parse(value: unknown, what: string): T {
    const from = { cells: tuple(value, what), at: 0 };
    const read = this.read(from, what);
    if (from.at !== from.cells.length) {
      throw new FieldError(`${what} has ${from.cells.length} values, expected ${from.at}`);
    }
    return read;
  }

  /** The inverse of `parse`. It validates nothing. */
  cells(value: T): readonly Cell[] {
    const into: Cell[] = [];
    this.write(value, into);
    return into;
  }

  /** Like `cells`, for a stored format. Those have no nested tuples. */
  flatCells(value: T): readonly RowCell[] {
    return this.cells(value) as readonly RowCell[];
  }
}

/** A `Field` stands for one cell that is written as it is. */
export type Part<T> = Codec<T> | (undefined extends T ? never : Field<T & Cell>);

/** The properties of an object, in the order of their cells. */
export type Parts<T> = { readonly [Name in keyof T & string]: Part<T[Name]> };

/** One cell, which `cellOf` makes of the value. */
export const cell = <T>(read: Field<T>, cellOf: (value: T) => Cell): Codec<T> =>
  new Codec(
    (from, what) => read(from.cells[from.at++], what),
    (value, into) => into.push(cellOf(value)),
  );

const codecOf = <T>(part: Codec<T> | Field<T>): Codec<T> =>
  part instanceof Codec ? part : cell(part, (value) => value as Cell);

/** The properties of an object, one after the other. With `kind`, each object that is read begins with that property. */
export function record<T>(parts: Parts<T>, kind?: string): Codec<T> {
  const steps = Object.entries<unknown>(parts).map(([name, part]) => {
    const { read, write, isOptional } = codecOf(part as Codec<Cell> | Field<Cell>);
    return { name, what: `its ${name}`, read, write, isOptional };
  });
  return new Codec(
    (from) => {
      const object: Record<string, Cell> = kind === undefined ? {} : { kind };
      for (const { name, what, read, isOptional } of steps) {
        const value = read(from, what);
        if (value !== undefined || !isOptional) object[name] = value;
      }
      return object as T;
    },
    (object, into) => {
      for (const { name, write } of steps) write((object as Record<string, Cell>)[name], into);
    },
  );
}

/** Undefined is written as null, in each of the `width` cells of the part. */
export function nullable<T>(part: Codec<T> | Field<T & Cell>, width = 1): Codec<T | undefined> {
  const { read, write } = codecOf<T>(part);
  const nulls = Array.from({ length: width }, () => null);
  return new Codec(
    (from, what) => {
      if (nulls.some((_, at) => from.cells[from.at + at] !== null)) return read(from, what);
      from.at += width;
      return undefined;
    },
    (value, into) => (value === undefined ? into.push(...nulls) : write(value, into)),
  );
}

/** A record leaves this property out if it is read as undefined. */
export const optional = <T>({ read, write }: Codec<T>): Codec<T> => new Codec(read, write, true);

/** An optional property at the end of a tuple. It is written if it is defined and `isWritten` agrees. */
export function trailing<T>(
  part: Codec<T> | Field<T & Cell>,
  isWritten: (value: T) => boolean = () => true,
): Codec<T | undefined> {
  const { read, write } = codecOf<T>(part);
  return new Codec(
    (from, what) => (from.at < from.cells.length ? read(from, what) : undefined),
    (value, into) => (value !== undefined && isWritten(value) ? write(value, into) : undefined),
    true,
  );
}

/** An optional property that this format always has. The `fits` of the format must demand it. */
export const required = <T>(part: Codec<T> | Field<T & Cell>): Codec<T | undefined> =>
  codecOf<T>(part) as Codec<T | undefined>;

/** A property without a cell, which is always read as `value`. */
export const constant = <T>(value: NoInfer<T>): Codec<T> =>
  new Codec(
    () => value,
    () => {},
  );

/** An optional property that this format does not carry. */
export const omitted = <T>(): Codec<T | undefined> => optional(constant<T | undefined>(undefined));

/** A list that takes all remaining cells. */
export function repeated<T>(
  part: Codec<T> | Field<T & Cell>,
  min = 0,
  max: number = Number.POSITIVE_INFINITY,
): Codec<readonly T[]> {
  const { read, write } = codecOf<T>(part);
  return new Codec<readonly T[]>(
    (from, what) => {
      const items: T[] = [];
      const item = `one of ${what}`;
      while (from.at < from.cells.length) {
        if (items.length === max) throw new FieldError(`${what} are too many, expected at most ${max}`);
        items.push(read(from, item));
      }
      if (items.length < min) throw new FieldError(`${what} are ${items.length}, expected at least ${min}`);
      return items;
    },
    (items, into) => {
      for (const item of items) write(item, into);
    },
  );
}

/** A value that takes all remaining cells, and has its own pair of functions. */
export const remaining = <T>(
  parse: (cells: readonly unknown[], what: string) => T,
  cellsOf: (value: T) => readonly Cell[],
): Codec<T> =>
  new Codec(
    (from, what) => {
      const cells = from.cells.slice(from.at);
      from.at += cells.length;
      return parse(cells, what);
    },
    (value, into) => into.push(...cellsOf(value)),
  );

/** The number of the value's cells, and then those cells. So something can follow a list. */
export const counted = <T>(codec: Codec<T>): Codec<T> =>
  new Codec(
    (from, what) => {
      const width = nonNegative(from.cells[from.at++], `the length of ${what}`);
      const cells = from.cells.slice(from.at, from.at + width);
      if (cells.length < width) throw new FieldError(`${what} have ${cells.length} values, expected ${width}`);
      from.at += width;
      return codec.parse(cells, what);
    },
    (value, into) => {
      const cells = codec.cells(value);
      into.push(cells.length, ...cells);
    },
  );

/** One cell that is a tuple itself. */
export const nested = <T>(codec: Codec<T>): Codec<T> =>
  cell(
    (value, what) => codec.parse(value, what),
    (value) => codec.cells(value),
  );

/** A value that is read and written in another form. */
export const mapped = <Form, T>(
  codec: Codec<Form>,
  fromForm: (form: Form) => T,
  toForm: (value: T) => Form,
): Codec<T> =>
  new Codec(
    (from, what) => fromForm(codec.read(from, what)),
    (value, into) => codec.write(toForm(value), into),
  );

/** Adds a rule that involves several cells. `faultOf` says what is wrong with a value that was read, if anything. */
export const checked = <T>(codec: Codec<T>, faultOf: (value: T) => string | undefined): Codec<T> =>
  new Codec((from, what) => {
    const value = codec.read(from, what);
    const fault = faultOf(value);
    if (fault !== undefined) throw new FieldError(fault);
    return value;
  }, codec.write);

interface Kinded {
  readonly kind: string;
}

/** The members of `Union` that have this kind, without that property. */
export type Content<Union, Kind> = Union extends Kinded
  ? Kind extends Union['kind']
    ? Omit<Union, 'kind'>
    : never
  : never;

/** The cells that follow the first one. */
type Layout<T> = Parts<T> | Codec<T>;

type Format<T> = readonly [first: number | string, layout: Layout<T>, fits?: (value: T) => boolean];

/** The format of each kind. Of several formats, all are read, and the first one that fits a value is written. */
export type Formats<Union extends Kinded> = {
  readonly [Kind in Union['kind']]: Format<Content<Union, Kind>> | readonly Format<Content<Union, Kind>>[];
};

export type Layouts<Union extends Kinded> = { readonly [Kind in Union['kind']]: Layout<Content<Union, Kind>> };

/** Objects of several kinds. The first cell identifies the format. */
export function union<Union extends Kinded>(table: Formats<Union>): Codec<Union> {
  const formats = formatsIn(table).map(([kind, first, layout, fits]) => {
    const { read, write } = layout instanceof Codec ? withKind(kind, layout) : record<object>(layout, kind);
    return { kind, first, fits, read, write };
  });
  const byFirst = new Map<unknown, Codec<object>['read']>(formats.map(({ first, read }) => [first, read]));
  const byKind = Map.groupBy(formats, ({ kind }) => kind);
  return new Codec(
    (from, what) => {
      const first = from.cells[from.at++];
      const read = byFirst.get(first);
      if (read === undefined) throw new FieldError(`${what} is of kind ${shown(first)}, expected a known one`);
      return read(from, what) as Union;
    },
    (value, into) => {
      const format = byKind.get(value.kind)?.find(({ fits }) => fits === undefined || fits(value));
      if (format === undefined) throw new TypeError(`no format fits a value of kind ${shown(value.kind)}`);
      into.push(format.first);
      format.write(value, into);
    },
  );
}

/** A union whose first cell is the kind itself. */
export function namedUnion<Union extends Kinded>(layouts: Layouts<Union>): Codec<Union> {
  const rows = Object.entries(layouts).map(([kind, layout]) => [kind, [kind, layout]]);
  return union<Union>(Object.fromEntries(rows));
}

/** The first cells of all formats in a table. */
export const firstCellsOf = (table: Table): readonly (number | string)[] => formatsIn(table).map(([, first]) => first);

/** Any `Formats`. */
type Table = Readonly<Record<string, readonly unknown[]>>;

const formatsIn = (table: Table): readonly (readonly [kind: string, ...Format<object>])[] =>
  Object.entries(table).flatMap(([kind, row]) => {
    const formats = (Array.isArray(row[0]) ? row : [row]) as readonly Format<object>[];
    return formats.map((format) => [kind, ...format] as const);
  });

const withKind = (kind: string, codec: Codec<object>): Codec<object> =>
  new Codec<object>((from, what) => ({ kind, ...codec.read(from, what) }), codec.write);
