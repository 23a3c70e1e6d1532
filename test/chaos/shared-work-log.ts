import { appendFileSync, existsSync, readFileSync } from 'node:fs';

/** The name and the number of the partitions. */
export const partitions = { name: 'shards', count: 8 } as const;

/** For how many milliseconds the result of a single flight is kept, by its key. */
export const flightKeys: Readonly<Record<string, number>> = { 'flight/fresh': 0, 'flight/kept': 400 };

/** One call of `own`, or of the work of a single flight. */
export interface WorkRun {
  /** Different for each run. The work of a single flight returns it. */
  readonly run: string;
  /** The name of its lock. */
  readonly name: string;
  readonly token: number;
  readonly host: string;
}

/** What a process has done or seen. `at` is a time of `machineNow`. */
export type WorkEvent = { readonly at: number } & (
  | ({ readonly kind: 'began' } & WorkRun)
  /** A write to the fenced resource, after `isHeld` was true at `at` or later. */
  | { readonly kind: 'wrote'; readonly run: string }
  /** `knowsLoss`: the signal of its lock had aborted, at `at` or just after. */
  | { readonly kind: 'returned' | 'threw'; readonly run: string; readonly knowsLoss: boolean }
  /** A call of `singleFlight` has resolved. `ownRun`: the run of its own work, if that was called. */
  | {
      readonly kind: 'result';
      readonly name: string;
      readonly calledAt: number;
      readonly ran: boolean;
      readonly value: unknown;
      readonly ownRun: string | undefined;
    }
);

/** Milliseconds on the monotonic clock that all processes of the machine share. No fault changes it. */
export const machineNow = (): number => Number(process.hrtime.bigint() / 1_000n) / 1_000;

/** All processes append to one file. So its lines have one order, and a kill loses none. */
export const appendEvent = (path: string, event: WorkEvent): void => appendFileSync(path, `${JSON.stringify(event)}\n`);

/** Leaves out a last line that is still being written. */
export function readEvents(path: string): readonly WorkEvent[] {
  const lines = existsSync(path) ? readFileSync(path, 'utf8').split('\n') : [];
  return lines.slice(0, -1).map((line) => JSON.parse(line));
}
