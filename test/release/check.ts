/** What the caller has chosen. */
export interface Settings {
  /** For each check that has no end of its own. */
  readonly minutes: number;
  /** The context of `kubectl`. There is no default, because the check deletes pods and volumes. */
  readonly context: string | undefined;
  /** The Node.js that runs the fuzzers. */
  readonly fuzzNode: string;
}

/** Says what this machine lacks, or returns undefined. */
export type Need = (settings: Settings) => string | undefined | Promise<string | undefined>;

export interface Check {
  readonly name: string;
  readonly about: string;
  /**
   * For `bash -c`. The settings are in `$CHECK_MINUTES`, `$CHECK_CONTEXT` and `$CHECK_FUZZ_NODE`. `$CHECK_PROGRESS` is a
   * folder that it gets again when it is resumed.
   */
  readonly command: string;
  readonly variables?: Readonly<Record<string, string>>;
  /** Without one of these, it is skipped. */
  readonly needs?: readonly Need[];
  /** Without one of these, it runs, but skips some of its tests. */
  readonly wants?: readonly Need[];
  /** It runs in real time, so other work can fail it or spoil its figures. */
  readonly needsQuiet?: true;
  /** It runs for `$CHECK_MINUTES`. */
  readonly isOpenEnded?: true;
  /** It runs in a temporary clone, because it replaces `node_modules`. */
  readonly isInClone?: true;
}
