import { onTestFinished } from 'vitest';
import { ScenarioWorld } from './scenario-world.ts';

/** Starts two clients and a leader without any steps, for a test of the rules themselves. The end of the test closes them. */
export async function beginSmallWorld(): Promise<ScenarioWorld> {
  const world = new ScenarioWorld({
    seed: 1,
    sessionTtl: 2_000,
    networkDelay: 1,
    places: ['client', 'client', 'leader'],
    polls: false,
    steps: [],
  });
  onTestFinished(() => world.close());
  await world.begin();
  return world;
}
