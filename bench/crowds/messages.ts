/** The argument of a process that measures one part with one checkout. */
export interface PartSettings {
  readonly part: PartName;
  /** Where the measured checkout is built. */
  readonly root: string;
  /** Where the drivers of databases are installed. */
  readonly packages: string;
  readonly folder: string;
  /** The factor for all crowds. */
  readonly scale: number;
}

export type PartName = 'flight' | 'timeout' | 'list' | 'owners' | 'sessions' | 'postgresql' | 'mariadb';

/** One call in two situations. */
export interface RowTitle {
  readonly name: string;
  /** The usual situation and the crowded one. */
  readonly sides: readonly [string, string];
}

export type Side = 0 | 1;

export interface PartCommands {
  readonly open: object;
  readonly time: { readonly row: number; readonly side: Side };
  readonly close: object;
}

export interface PartAnswers {
  readonly open: { readonly rows: readonly RowTitle[] };
  /** Processor time for each call, in microseconds. */
  readonly time: { readonly us: number };
  readonly close: object;
}
