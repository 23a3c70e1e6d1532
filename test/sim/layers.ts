import { type CoreFault, type CoreOverrides, coreFaults } from './core-conditions.ts';
import type { Coverage } from './coverage.ts';
import { expectedEvents as expectedCoreEvents, rareEvents as rareCoreEvents } from './expected-events.ts';
import { expectedFleetEvents } from './fleet/counts.ts';
import { fleetFaults } from './fleet/fleet-conditions.ts';
import { simulateFleet } from './fleet/simulate.ts';
import { commandFor, type SeedResult } from './layer.ts';
import { limitsLayer } from './limits/simulate.ts';
import { lossesLayer } from './losses/simulate.ts';
import { expectedEvents as expectedNodeEvents, rareEvents as rareNodeEvents } from './nodes/expected-events.ts';
import { type NodeFault, type NodeOverrides, nodeFaults } from './nodes/node-conditions.ts';
import { replayNodes, reportNodes, shrinkNodes } from './nodes/report.ts';
import { simulateNodes } from './nodes/simulate.ts';
import { overloadLayer } from './overload/simulate.ts';
import { replayCores, reportCores, shrinkCores } from './report.ts';
import { shrink } from './shrink.ts';
import { type SickOverrides, sickFaults } from './sick/sick-conditions.ts';
import { expectedSickEvents, replaySickness, simulateSickness } from './sick/simulate.ts';
import { simulateCores } from './simulate.ts';

/** Options for the run of a seed. A layer ignores options that it does not support. */
export interface SeedOptions extends SickOverrides {
  readonly logs?: boolean;
  readonly without: readonly string[];
  readonly safetyMs?: number;
  readonly clients?: number;
}

/** A kind of simulation: only Raft cores, which is fast, or whole nodes with sessions, locks and clients. */
export interface Layer {
  readonly faults: readonly string[];
  readonly coverage: Coverage;
  run(seed: number, options: SeedOptions): SeedResult | Promise<SeedResult>;
  /** Finds the shortest run with the same failure, and returns its command. */
  shrink(seed: number, rule: string, options: SeedOptions): string | Promise<string>;
}

const isCoreFault = (name: string): name is CoreFault => coreFaults.some((fault) => fault === name);
const isNodeFault = (name: string): name is NodeFault => nodeFaults.some((fault) => fault === name);

const only = <K extends string>(key: K, value: number | undefined): { readonly [key in K]?: number } =>
  (value === undefined ? {} : { [key]: value }) as { readonly [key in K]?: number };

const core: Layer = {
  faults: coreFaults,
  coverage: { seedsMin: 1_000, frequent: expectedCoreEvents, rare: rareCoreEvents },
  run: (seed, options) => {
    const overrides: CoreOverrides = {
      without: options.without.filter(isCoreFault),
      ...only('safetyMs', options.safetyMs),
    };
    const outcome = simulateCores(seed, overrides);
    const { failure: found, steps, counts, hash, virtualMs } = outcome;
    const failure = found && { rule: found.rule, message: found.error.message, report: reportCores(outcome) };
    return { seed, steps, virtualMs, counts: [...counts], hash, failure };
  },
  shrink: (seed, rule) => replayCores(seed, shrinkCores(seed, rule)),
};

const nodes: Layer = {
  faults: nodeFaults,
  coverage: { seedsMin: 1_000, frequent: expectedNodeEvents, rare: rareNodeEvents },
  run: (seed, options) => {
    const overrides: NodeOverrides = {
      without: options.without.filter(isNodeFault),
      ...only('safetyMs', options.safetyMs),
      ...only('clients', options.clients),
    };
    const outcome = simulateNodes(seed, overrides);
    const { failure: found, steps, counts, hash, virtualMs } = outcome;
    const failure = found && { rule: found.rule, message: found.error.message, report: reportNodes(outcome) };
    return { seed, steps, virtualMs, counts: [...counts], hash, failure };
  },
  shrink: (seed, rule) => replayNodes(seed, shrinkNodes(seed, rule)),
};

const fleet: Layer = {
  faults: fleetFaults,
  coverage: { seedsMin: 100, frequent: [], rare: expectedFleetEvents },
  run: simulateFleet,
  shrink: (seed, rule) => {
    const fails = (without: readonly string[]): boolean => simulateFleet(seed, { without }).failure?.rule === rule;
    const without: string[] = [];
    for (const fault of fleetFaults) if (fails([...without, fault])) without.push(fault);
    return `npm run sim -- --layer fleet --seed ${seed}${without.length > 0 ? ` --without ${without.join()}` : ''}`;
  },
};

const sick: Layer = {
  faults: sickFaults,
  coverage: { seedsMin: 200, frequent: [], rare: expectedSickEvents },
  run: simulateSickness,
  shrink: (seed, rule, options) => {
    let { without } = options;
    for (const fault of sickFaults) {
      const fewer = [...new Set([...without, fault])];
      if (simulateSickness(seed, { ...options, without: fewer }).failure?.rule === rule) without = fewer;
    }
    return replaySickness(seed, { ...options, without });
  },
};

const shrinking = (layer: typeof limitsLayer): Layer => ({
  ...layer,
  shrink: async (seed, rule, options) => commandFor(layer.name, seed, await shrink(layer, seed, rule, options)),
});
const [losses, limits, overload] = [shrinking(lossesLayer), shrinking(limitsLayer), shrinking(overloadLayer)];

export const layers = { core, nodes, fleet, sick, losses, limits, overload } as const;

export type LayerName = keyof typeof layers;

export const isLayer = (name: string): name is LayerName => Object.hasOwn(layers, name);
