import { RandomStream } from '../../src/testing/index.ts';
import type { Role, Scenario, Step } from './steps.ts';

/**
 * Lets a client of some scenarios lose its connections: in place of an isolation, and in an episode in which it waits ahead
 * of another process. It waits with one of the requests of the scenario, so that all features get there.
 */
export function withDisconnects(scenario: Scenario): Scenario {
  const stream = new RandomStream(scenario.seed, 'disconnects');
  if (scenario.places[0] !== 'client' || !stream.chance(0.6)) return scenario;
  const disconnect: Step = { kind: 'disconnect', host: 0 };
  const steps = scenario.steps.map((step) =>
    step.kind === 'isolate' && step.host === 0 && stream.chance(0.5) ? disconnect : step,
  );
  const requests = steps.filter((step) => step.kind === 'request');
  const plain = { kind: 'request', way: 'acquire', target: 'y' } as const;
  const request = requests.length > 0 && stream.chance(0.6) ? stream.pick(requests) : plain;
  const wait = (ms: number): Step => ({ kind: 'wait', ms });
  const ask = (role: Role): Step[] => [{ ...request, role }, wait(30)];
  const release = (role: Role): Step => ({ kind: 'release', role, pick: 0 });
  const away = [disconnect, wait(stream.pick([0, 20, 20])), release(2), wait(stream.pick([200, 1_000, 1_200, 1_200]))];
  const episode: Step[] = [...ask(2), ...ask(0), ...ask(1), ...away, { kind: 'heal' }, release(1), wait(500)];
  // After a fault, some rules allow more. So the episode is mostly the last one.
  return { ...scenario, steps: stream.chance(0.3) ? [...episode, ...steps] : [...steps, ...episode] };
}
