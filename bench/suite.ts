import type { Figures } from './figures.ts';
import type { Journal } from './journal.ts';
import type { Options } from './options.ts';
import type { Comparison } from './report.ts';
import { figureText } from './text-table.ts';

/** Measurements that share a setup and its settings `S`. The first argument of the program names one. */
export interface Suite<S extends object> {
  readonly name: string;
  readonly about: string;
  /** What `--only` chooses from. Without parts, the suite lacks that option. */
  readonly parts: readonly Part[];
  readonly takesCompare: boolean;
  /** Default: `rounds`. */
  readonly comparison?: Comparison;
  readonly needsLinux: boolean;
  readonly options: Options<S>;
  readonly defaults: S;
  /** The defaults that change with what is given, as with `--quick`. */
  defaultsFor?(given: Partial<S> & SharedSettings): Partial<S>;
  measure(run: Run, settings: S): Promise<void>;
}

export interface Part {
  readonly name: string;
  /** One line for the help. */
  readonly about: string;
  /** It runs only if `--only` names it. */
  readonly isOnlyByName?: boolean;
}

/** The settings that the program itself acts on. */
export interface SharedSettings {
  readonly only?: readonly string[];
  readonly compare?: string;
  readonly out?: string;
}

/** What the program gives to a suite. */
export interface Run {
  /** Where this checkout is built. */
  readonly root: string;
  /** Where the checkout of `--compare` is built. */
  readonly otherRoot: string | undefined;
  /** For everything that the measured services write. It is removed at the end. */
  readonly folder: string;
  /** The names that `--only` gives. */
  readonly only: readonly string[] | undefined;
  /** The program prints them at the end, even after a failure. */
  readonly figures: Figures;
  readonly journal: Journal;
  /** Reports progress, on the error output. */
  readonly say: (line: string) => void;
  /** Prints a table of results that are not in `figures`. */
  readonly print: (table: string) => void;
  /** `tidyUp` runs however the program ends, after its children have been killed. */
  readonly atExit: (tidyUp: () => void) => void;
}

/** The parts that are to run, in their order. */
export function chosenParts<P extends Part>({ only }: Run, parts: readonly P[]): readonly P[] {
  if (only === undefined) return parts.filter(({ isOnlyByName }) => isOnlyByName !== true);
  return only.flatMap((name) => parts.filter((part) => part.name === name));
}

/**
 * If `work` fails, the program goes on, so that other results are not lost, and exits with 1 in the end. The result is
 * then undefined.
 */
export async function attempt<T>(
  run: Run,
  what: string,
  work: () => Promise<T>,
  subject?: string,
): Promise<T | undefined> {
  try {
    return await work();
  } catch (error) {
    recordFailure(run, what, error, subject);
    console.error(error);
    process.exitCode = 1;
    return undefined;
  }
}

/** Also marks the printed results and the journal, which would otherwise look complete. */
export function recordFailure({ say, print, journal }: Run, what: string, error: unknown, subject?: string): void {
  say(`FAILED: ${what}`);
  print(`FAILED: ${what}`);
  journal.write({ line: 'failed', what, subject, reason: error instanceof Error ? error.message : String(error) });
}

/** Adds one sample for each of `values`. */
export type Report = (figure: string, unit: string, ...values: readonly number[]) => void;

/** Its figures also appear in the progress at once, because the tables can be many minutes away. */
export const reportFor =
  ({ figures, say }: Run, subject: string, part: string, point: string): Report =>
  (figure, unit, ...values) => {
    for (const [round, value] of values.entries()) figures.add({ subject, part, point, figure, unit, round, value });
    say(`  ${subject}, ${point}: ${figure} = ${values.map(figureText).join('; ')} ${unit}`.trimEnd());
  };
