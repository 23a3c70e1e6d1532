import { act } from './actions.ts';
import { checkBlocked } from './block-rules.ts';
import { WorkError } from './call.ts';
import { crashWorker, startWorker } from './crash-loop.ts';
import { end } from './ending.ts';
import { endReader, readEvents } from './event-readers.ts';
import { disturb } from './faults.ts';
import type { Journal } from './journal.ts';
import { checkQuery } from './leftovers.ts';
import type { Scenario, Step } from './steps.ts';
import { wait } from './waits.ts';
import { World } from './world.ts';

/** Runs a scenario on a new cluster. It goes on after a violation, so that a known fault hides no other. */
export async function run(scenario: Scenario): Promise<Journal> {
  const world = await World.start(scenario);
  const { journal, cluster } = world;
  const thrown = (error: unknown): void => journal.violate('exception', String(Object(error).stack));
  const forget = watchProcess(journal, thrown);
  world.probe.onQuery = (host, query) => checkQuery(world, host, query);
  journal.count(`level ${scenario.level}`);
  journal.count(`first process: ${scenario.places[0]}`);
  try {
    let callsAtDelivery = 0;
    for (const step of scenario.steps) {
      if (!world.messages.isHolding) callsAtDelivery = world.calls.length;
      else if (step.kind === 'deliver' && world.calls.length >= callsAtDelivery + 3)
        journal.count('three calls in a round trip');
      const passing = take(world, step);
      if (passing !== undefined) await passing;
    }
    await end(world);
  } catch (error) {
    thrown(error);
  }
  journal.close();
  for (const each of world.processes) each.resume();
  await cluster.close().catch(thrown);
  forget();
  return journal;
}

/** Returns a promise only if time passes. */
function take(world: World, step: Step): Promise<void> | undefined {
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
function watchProcess(journal: Journal, thrown: (error: unknown) => void): () => void {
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
