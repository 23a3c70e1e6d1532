import { type FaultKind, type FaultResult, faultKinds } from './faults/fault.ts';
import type { NetworkKind } from './network.ts';
import type { JournalCounts } from './node-journals.ts';
import type { Problem } from './problems.ts';
import type { SharedWorkCounts } from './shared-work-checker.ts';
import type { Tally } from './tally.ts';
import type { ThreadMode } from './threads.ts';

/** How often a fault was injected, and how often it had an effect. */
export interface FaultCount {
  readonly tried: number;
  readonly acted: number;
}

/** Counts faults by kind and by description. */
export class FaultCounts {
  readonly #byKind: Map<FaultKind, FaultCount> = new Map();
  readonly #byShape: Map<string, FaultCount> = new Map();

  add(kind: FaultKind, { what, acted }: FaultResult): void {
    raise(this.#byKind, kind, acted);
    raise(this.#byShape, what, acted);
  }

  of(kind: FaultKind): FaultCount {
    return this.#byKind.get(kind) ?? { tried: 0, acted: 0 };
  }

  /** The number of faults with an effect. */
  get acted(): number {
    return faultKinds.reduce((sum, kind) => sum + this.of(kind).acted, 0);
  }

  get shapes(): Readonly<Record<string, FaultCount>> {
    return Object.fromEntries([...this.#byShape].toSorted());
  }
}

function raise<K>(counts: Map<K, FaultCount>, key: K, acted: boolean): void {
  const before = counts.get(key) ?? { tried: 0, acted: 0 };
  counts.set(key, { tried: before.tried + 1, acted: before.acted + (acted ? 1 : 0) });
}

/** The options of a run. */
export interface RunOptions {
  readonly minutes: number;
  /** The faults end as soon as this many have had an effect. */
  readonly count: number | undefined;
  readonly kinds: readonly FaultKind[];
  readonly nodes: number;
  readonly network: NetworkKind;
  readonly threads: ThreadMode;
  readonly seed: number;
  /** The path of the history. By default it is in the folder of the run. */
  readonly history: string | undefined;
  /** The repository whose `dist` is tested. */
  readonly root: string;
  /** Leaves out faults that cannot be injected on this machine, instead of failing. */
  readonly allowMissing: boolean;
  /** A factor for all minimum counts. Use less than 1 on a slow or busy machine. */
  readonly gates: number;
  /** When to keep the folder of the run. */
  readonly keep: 'always' | 'on-failure' | 'never';
  /** Ends the run at the first problem. That is enough to find a planted bug. */
  readonly endsEarly: boolean;
  /** Receives progress messages. */
  readonly say: (line: string) => void;
}

/** The result of a run. */
export interface RunResult {
  readonly seed: number;
  readonly nodes: number;
  /** The number of processes with the option `thread`. */
  readonly threads: number;
  /** The duration of the faults. */
  readonly minutes: number;
  /** As in the options. */
  readonly count: number | undefined;
  /** As in the options. */
  readonly gates: number;
  /** The duration of the whole run. */
  readonly seconds: number;
  readonly tally: Tally;
  readonly faults: FaultCounts;
  readonly kinds: readonly FaultKind[];
  /** The number of lock names that were used. */
  readonly locks: number;
  readonly journals: JournalCounts;
  readonly sharedWork: SharedWorkCounts;
  readonly problems: readonly Problem[];
  /** The verdict of the checker, for example `linearizable`. */
  readonly verdict: string;
  /** How often each outcome occurred. */
  readonly outcomes: Readonly<Record<string, number>>;
  /** The report of the checker if the history is not linearizable. */
  readonly report: string | undefined;
  readonly historyPath: string;
  /** The folder of the run, or undefined if it was removed. */
  readonly folder: string | undefined;
}
