import type { ReadKind } from '../load-generator/lock-client.ts';
import type { Place } from '../subjects/deployment.ts';
import { HoldfastDeployment } from '../subjects/holdfast-deployment.ts';
import { note, type Round, type Workload } from './round.ts';

const workloadOf = (kind: ReadKind, what: string): Workload => ({
  name: kind,
  about: `${what}: one at a time, and thousands at once`,
  run: async (round) => {
    if (!(round.deployment instanceof HoldfastDeployment)) return;
    for (const place of round.settings.places) await measure(round, kind, place);
  },
});

/** Calls that change nothing. Only for Holdfast. */
export const reads: readonly Workload[] = [
  workloadOf('verify', 'verify of held locks'),
  workloadOf('inspect', 'inspect of held locks'),
  workloadOf('kept-result', 'single flights whose result is kept'),
];

async function measure(round: Round, kind: ReadKind, place: Place): Promise<void> {
  const { reads: count, warmMs, windowMs } = round.settings;
  const reader = await round.deployment.at(place);
  const command = { kind, count, name: `bench/${kind}` };
  // The warm-up after the start makes no reads.
  if (round.round === 0) await reader.ask('read', { ...command, windowMs: warmMs }, warmMs);
  const { single, atOnceMs } = await reader.ask('read', { ...command, windowMs }, windowMs);
  const metric = { part: kind, unit: 'ms' };
  note(round, { ...metric, point: `${place} x 1`, figure: 'read p50' }, single.p50);
  note(round, { ...metric, point: `${place} x ${count}`, figure: 'all reads' }, atOnceMs);
}
