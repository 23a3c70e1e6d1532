import type { Metric } from '../figures.ts';
import type { LoadProcess } from '../processes/load-process.ts';
import type { Place } from '../subjects/deployment.ts';
import { HoldfastDeployment } from '../subjects/holdfast-deployment.ts';
import { checkFailures, windowOf } from './load.ts';
import { note, type Round, type Workload } from './round.ts';

/** Just below the 10,000 locks that one session may hold. */
const openCalls = 9_000;

const otherClients = 6;

/** Enough for the other clients to move to the leader, as busy clients do. */
const warmPairs = 600;

/** What one process with thousands of open calls costs the others. Only for Holdfast. */
export const burst: Workload = {
  name: 'burst',
  about: 'one process keeps 9,000 calls open, while six other clients make one pair at a time',
  run: async (round) => {
    const { deployment } = round;
    if (!(deployment instanceof HoldfastDeployment)) return;
    const others = await deployment.clients(otherClients);
    try {
      await others.ask('warm', { pairs: warmPairs, workers: otherClients, name: 'bench/others' });
      for (const place of round.settings.places) await measure(round, place, others);
    } finally {
      await others.stop();
    }
  },
};

async function measure(round: Round, place: Place, others: LoadProcess): Promise<void> {
  const sender = await round.deployment.at(place);
  const { fromMs, untilMs } = windowOf(round);
  const load = { fromMs, untilMs, naming: 'distinct' } as const;
  const [sent, beside] = await Promise.all([
    sender.ask('load', { ...load, workers: openCalls, name: 'bench/burst' }),
    others.ask('load', { ...load, workers: otherClients, name: 'bench/others' }),
  ]);
  checkFailures([sent]);
  checkFailures([beside]);
  const metric = (figure: string, unit: string): Metric => ({
    part: 'burst',
    point: `from ${place}`,
    figure,
    unit,
  });
  note(round, metric('pair p50 of others', 'ms'), beside.pair.p50);
  note(round, metric('pair p99 of others', 'ms'), beside.pair.p99);
  // The calls advance in waves of acquires and of releases, so each of the two counts as half a pair.
  const pairs = (sent.pairs + sent.grants.reduce((sum, count) => sum + count, 0)) / 2;
  note(round, metric('pairs/s of the sender', ''), pairs / ((untilMs - fromMs) / 1_000));
}
