import type { CountedEvent } from '../invariant-checker.ts';
import { Violation } from '../violation.ts';
import { tableOf } from '../world/node-table.ts';
import { Administrator } from './administrator.ts';
import { BareMajority } from './bare-majority.ts';
import { Disasters } from './disasters.ts';
import { MemberFaults } from './member-faults.ts';
import { NodeNemesis } from './nemesis.ts';
import { drawNodeConditions, type NodeConditions, type NodeOverrides } from './node-conditions.ts';
import { NodeSimulation } from './node-simulation.ts';
import { Recovery } from './recovery.ts';

export interface NodeFailure {
  /** The violated rule, or the name of the error that was thrown. */
  readonly rule: string;
  readonly error: Error;
  /** The last events, oldest first, and one line for each node. */
  readonly tail: readonly string[];
  readonly table: readonly string[];
}

export interface NodeOutcome {
  readonly conditions: NodeConditions;
  readonly failure: NodeFailure | undefined;
  /** Equal for all runs of a seed. If it differs, the code is not deterministic. */
  readonly hash: string;
  readonly steps: number;
  readonly virtualMs: number;
  readonly counts: ReadonlyMap<CountedEvent, number>;
}

/**
 * Runs `seed` with whole nodes, first with its faults, and then without faults until all rules of the recovery are
 * checked.
 */
export function simulateNodes(
  seed: number,
  overrides: NodeOverrides & { readonly ignoredRules?: readonly string[] } = {},
): NodeOutcome {
  const conditions = drawNodeConditions(seed, overrides);
  const simulation = new NodeSimulation(conditions, overrides.ignoredRules);
  const failure = failureOf(simulation, () => {
    const nemesis = new NodeNemesis(simulation);
    const disasters = new Disasters(simulation, nemesis);
    nemesis.start();
    disasters.start();
    new Administrator(simulation, nemesis).start();
    new MemberFaults(simulation, nemesis).start();
    simulation.run(conditions.safetyMs);
    disasters.stop();
    nemesis.stop();
    simulation.endWork();
    if (!disasters.isRestoring) new BareMajority(simulation, nemesis).check();
    new Recovery(simulation, nemesis).check();
  });
  const { time } = simulation.cluster;
  return {
    conditions,
    failure,
    hash: simulation.hash,
    steps: time.steps,
    virtualMs: time.now,
    counts: simulation.checker.counts,
  };
}

/** Calls `run`, and describes what it throws. */
export function failureOf(simulation: NodeSimulation, run: () => void): NodeFailure | undefined {
  try {
    run();
    return undefined;
  } catch (error) {
    // The first violation counts, even if another error was thrown later.
    const cause = simulation.violation ?? error;
    const found = cause instanceof Error ? cause : new Error(String(cause));
    const rule = found instanceof Violation ? found.rule : found.name;
    return { rule, error: found, tail: simulation.tail, table: tableOf(simulation.cluster) };
  }
}
