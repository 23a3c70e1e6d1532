import type { Layer, SeedOptions, SeedResult } from '../sim/layer.ts';
import type { Journal } from '../sim/world/journal.ts';
import { runWorld } from '../sim/world/run-world.ts';
import { act } from './actions.ts';
import { checkBlocked } from './block-rules.ts';
import { WorkError } from './call.ts';
import { coverage } from './coverage.ts';
import { crashWorker, startWorker } from './crash-loop.ts';
import { end } from './ending.ts';
import { endReader, readEvents } from './event-readers.ts';
import { disturb } from './faults.ts';
import { checkQuery } from './leftovers.ts';
import { beginLongWait, renewLongWait } from './long-wait.ts';
import { partsOf, scenarioOf, stepsWithout } from './scenario.ts';
import { ScenarioWorld } from './scenario-world.ts';
import { countPostponed } from './session-watch.ts';
import type { Step } from './steps.ts';
import { wait } from './waits.ts';

export const combinationsLayer: Layer = {
  name: 'combinations',
  faults: [],
  coverage,
  run: simulateScenario,
  partsOf: async (seed) => partsOf((await scenarioOf(seed)).steps),
};

/** Runs the scenario of a seed. It goes on after a violation, so that a known fault hides no other. */
export async function simulateScenario(seed: number, options: SeedOptions = {}): Promise<SeedResult> {
  const { steps, ...conditions } = await scenarioOf(seed);
  const world = new ScenarioWorld({ ...conditions, steps: stepsWithout(steps, options.without ?? []) });
  const { journal } = world;
  const forget = watchProcess(journal, (error) => journal.violate('exception', String(Object(error).stack)));
  const endCount = countPostponed(journal);
  try {
    return await runWorld(world, { layer: 'combinations', options, conditions }, () => play(world));
  } finally {
    endCount();
    forget();
  }
}

async function play(world: ScenarioWorld): Promise<void> {
  const { journal, scenario } = world;
  await world.begin();
  world.probe.onQuery = (host, query) => checkQuery(world, host, query);
  journal.count(`first process: ${scenario.places[0]}`);
  await beginLongWait(world);

  let callsAtDelivery = 0;
  for (const step of scenario.steps) {
    if (!world.messages.isHolding) callsAtDelivery = world.calls.length;
    else if (step.kind === 'deliver' && world.calls.length >= callsAtDelivery + 3)
      journal.count('three calls in a round trip');
    const passing = take(world, step);
    if (passing === undefined) continue;
    await passing;
    renewLongWait(world);
  }
  await end(world);
}

/** Returns a promise only if time passes. */
function take(world: ScenarioWorld, step: Step): Promise<void> | undefined {
  if (step.kind === 'read events') return void readEvents(world, step);
  if (step.kind === 'end reader') return void endReader(world);
  if (step.kind === 'start worker') return void startWorker(world);
  if (step.kind === 'crash worker') return crashWorker(world);
  if ('role' in step) return void act(world, step);
  if (step.kind === 'check blocked') return checkBlocked(world);
  if (step.kind === 'wait' || step.kind === 'wait for' || step.kind === 'approach deadline') return wait(world, step);
  return disturb(world, step);
}

/** Records uncaught exceptions and process warnings, in place of printing them. Returns a function that ends this. */
export function watchProcess(journal: Journal, thrown: (error: unknown) => void): () => void {
  const printers = process.listeners('warning');
  const warned = (warning: Error): void => {
    if (warning.message.startsWith('a mutex was lost')) journal.count('mutex warns of a loss');
    else if (warning.message.includes(WorkError.text)) journal.count('warning of failed work');
    else thrown(warning);
  };
  process.removeAllListeners('warning').on('warning', warned).on('uncaughtException', thrown);
  return () => {
    process.off('warning', warned).off('uncaughtException', thrown);
    for (const printer of printers) process.on('warning', printer);
  };
}
