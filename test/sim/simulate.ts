import { BareMajority } from './bare-majority.ts';
import { type CoreConditions, type CoreOverrides, drawCoreConditions } from './core-conditions.ts';
import { CoreSimulation } from './core-simulation.ts';
import { HeldMessages } from './held-messages.ts';
import { Liveness } from './liveness.ts';
import { LostChanges } from './lost-changes.ts';
import { type Mutant, noMutant } from './mutant.ts';
import { Nemesis } from './nemesis.ts';
import { countRareElections } from './rare-elections.ts';
import { Replacement } from './replacement.ts';
import { Violation } from './violation.ts';
import { VoterChanges } from './voter-changes.ts';
import { Workload } from './workload.ts';

export interface CoreRunOptions extends CoreOverrides {
  readonly mutant?: Mutant;
  /** Rules that are not checked, to test whether others find the same bug. */
  readonly ignoredRules?: readonly string[];
}

export interface CoreOutcome {
  readonly conditions: CoreConditions;
  /** Undefined if the run passed. */
  readonly failure: CoreFailure | undefined;
  /** Equal for all runs of a seed. If it differs, the code is not deterministic. */
  readonly hash: string;
  readonly steps: number;
  readonly virtualMs: number;
  readonly counts: ReadonlyMap<string, number>;
}

export interface CoreFailure {
  /** The violated rule, or the name of the error that the core threw. */
  readonly rule: string;
  readonly error: Error;
  /** The last events, oldest first, and one line for each member. */
  readonly tail: readonly string[];
  readonly table: readonly string[];
}

/** Runs `seed`, first with its faults, then with a healed majority, and at last without faults. */
export function simulateCores(
  seed: number,
  { mutant = noMutant, ignoredRules = [], ...overrides }: CoreRunOptions = {},
): CoreOutcome {
  const conditions = drawCoreConditions(seed, overrides);
  const simulation = new CoreSimulation(conditions, { mutant, ignoredRules });
  const failure = caught(simulation, () => {
    const nemesis = new Nemesis(simulation);
    const workload = new Workload(simulation);
    const replacement = new Replacement(simulation, nemesis);
    const bareMajority = new BareMajority(simulation, nemesis, workload);
    countRareElections(simulation);
    nemesis.start();
    const voterChanges = new VoterChanges(simulation, nemesis, replacement);
    replacement.start();
    voterChanges.start();
    new LostChanges(simulation, { nemesis, workload, replacement }).start();
    new HeldMessages(simulation, nemesis).start();
    workload.start(() => !nemesis.isOver);
    simulation.runUntil(conditions.safetyMs);
    if (conditions.faults.includes('bare-majority')) bareMajority.check();
    nemesis.stop();
    new Liveness(simulation, { workload, changes: [replacement, voterChanges] }).check();
  });
  const { steps, trace, checker, time } = simulation;
  return { conditions, failure, hash: trace.hash, steps, virtualMs: time.now, counts: checker.counts };
}

function caught(simulation: CoreSimulation, run: () => void): CoreFailure | undefined {
  try {
    run();
    return undefined;
  } catch (error) {
    // All errors are reported with their seed.
    const cause = error instanceof Error ? error : new Error(String(error));
    const rule = cause instanceof Violation ? cause.rule : cause.name;
    return { rule, error: cause, tail: simulation.trace.tail, table: simulation.table };
  }
}
