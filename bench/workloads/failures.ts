import { setTimeout as pause } from 'node:timers/promises';
import { nowMs, until } from '../clock.ts';
import type { Metric } from '../figures.ts';
import type { LoadProcess } from '../processes/load-process.ts';
import type { Deployment } from '../subjects/deployment.ts';
import { share } from './contended.ts';
import { note, type Round, type Workload } from './round.ts';

/** Enough for a load that a kill interrupts, and no more than survivors of two cores can carry. */
const watchersPerGenerator = 8;

/** How long a load runs before the kill, so that it has settled. */
const settledMs = 500;

const metric = (part: string, figure: string): Metric => ({ part, point: 'SIGKILL', figure, unit: 'ms' });

/** Leader killed under load: when is the first acquire granted that was asked for afterwards, at a survivor? */
export const failover: Workload = {
  name: 'failover',
  about: 'SIGKILL of the leader under load until the next acquire elsewhere, --kills times in all',
  run: async (round) => {
    const { kills, rounds } = round.settings;
    for (let kill = 0; kill < share(kills, rounds, round.round); kill += 1) await killLeader(round);
  },
};

async function killLeader(round: Round): Promise<void> {
  const { deployment } = round;
  for (const generator of deployment.three) {
    await generator.ask('watch', { workers: watchersPerGenerator, name: `bench/watch/${generator.name}` });
  }
  const startedAt = nowMs();
  await Promise.all(deployment.three.map((generator) => firstSince(generator, startedAt)));
  // At any phase of the heartbeat, under a load that has settled.
  await pause(settledMs * (1 + Math.random()));
  const killedAt = await deployment.killLeader();
  if (killedAt === undefined) return await recover(deployment, deployment.three);
  const survivors = deployment.three.filter(({ isAlive }) => isAlive);
  const grantedAt = await Promise.any(survivors.map((generator) => firstSince(generator, killedAt)));
  const gapMs = grantedAt - killedAt;
  note(round, metric('failover', 'kill -> next acquire'), gapMs);
  round.say(`${round.subject.name}: leader killed, next acquire after ${Math.round(gapMs)} ms`);
  await recover(deployment, survivors);
}

async function recover(deployment: Deployment, survivors: readonly LoadProcess[]): Promise<void> {
  await Promise.all(survivors.map((generator) => generator.ask('unwatch', {})));
  await deployment.restartKilled();
}

const firstSince = (generator: LoadProcess, atMs: number): Promise<number> =>
  until(`a grant at ${generator.name}`, async () => (await generator.ask('since', { atMs })).grantedAtMs);
