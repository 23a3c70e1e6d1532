import { setTimeout as pause } from 'node:timers/promises';
import type { Metric } from '../figures.ts';
import type { Window } from '../load-generator/messages.ts';
import type { Place } from '../subjects/deployment.ts';
import { HoldfastDeployment } from '../subjects/holdfast-deployment.ts';
import { note, type Round, type Workload } from './round.ts';

/** Enough for the other client to move to the leader, as busy clients do. */
const neighbourWarmUp = { pairs: 100, workers: 20, name: 'bench/neighbour' } as const;

/** What another client costs a process that starts thousands of pairs at once. Only for Holdfast. */
export const batch: Workload = {
  name: 'batch',
  about: 'the time for thousands of pairs that start at once, alone and beside one other client',
  run: async (round) => {
    if (!(round.deployment instanceof HoldfastDeployment)) return;
    for (const place of round.settings.places) await measure(round, place);
  },
};

const lengthOf = ({ fromMs, untilMs }: Window): number => untilMs - fromMs;

async function measure(round: Round, place: Place): Promise<void> {
  const { deployment, settings } = round;
  const sender = await deployment.at(place);
  // After a pause, TCP begins with a small window again. So each measured batch follows one that does not count.
  const timeBatch = async (): Promise<Window> => {
    const command = { pairs: settings.batchPairs, name: 'bench/batch' };
    await pause(settings.warmMs);
    await sender.ask('batch', command);
    return await sender.ask('batch', command);
  };
  const point = `${place} x ${settings.batchPairs}`;
  const metric = (figure: string, unit: string): Metric => ({ part: 'batch', point, figure, unit });

  // Cold code would slow down only the batch that runs alone.
  if (round.round === 0) await timeBatch();
  const alone = await timeBatch();
  const neighbour = await deployment.contender(0);
  try {
    await neighbour.ask('warm', neighbourWarmUp);
    await neighbour.ask('startNeighbour', { name: neighbourWarmUp.name });
    const beside = await timeBatch();
    const pair = await neighbour.ask('stopNeighbour', beside);
    note(round, metric('alone', 'ms'), lengthOf(alone));
    note(round, metric('beside another client', 'ms'), lengthOf(beside));
    note(round, metric('beside / alone', ''), lengthOf(beside) / lengthOf(alone));
    note(round, metric('pair p50 of the other client', 'ms'), pair.p50);
  } finally {
    await neighbour.stop();
  }
}
