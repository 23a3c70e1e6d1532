import * as fc from 'fast-check';
import { hasSmallBounds } from '../sim/backlogs.ts';
import { isCrowdedSeed } from '../sim/crowd.ts';
import { oneOf } from './arbitraries.ts';
import { withDisconnects } from './disconnect-steps.ts';
import { stepsOf } from './episodes.ts';
import { withFailures } from './failure-steps.ts';
import { withGracePairs } from './grace-steps.ts';
import { withLimitEpisodes, withTinyLimits } from './limit-steps.ts';
import type { Place, Request, Scenario, Step } from './steps.ts';
import { mixedThemes } from './themes.ts';
import { withThreads } from './thread-steps.ts';

/** The scenario of a seed. */
export async function scenarioOf(seed: number): Promise<Scenario> {
  const [scenario] = await fc.sample(fc.noBias(scenarios), { seed, numRuns: 1 });
  if (scenario === undefined) throw new Error(`seed ${seed} has no scenario`);
  const load = { isCrowded: isCrowdedSeed(seed), hasSmallBounds: hasSmallBounds(seed) };
  const drawn = withTinyLimits({ ...scenario, seed, ...load });
  return withGracePairs(withLimitEpisodes(withThreads(withFailures(withDisconnects(withClosingLeader(drawn))))));
}

/** What a shorter run can do without: steps by their number, and options of requests, as in `7.owner`. */
export const partsOf = (steps: readonly Step[]): readonly string[] =>
  steps.flatMap((step, at) => [
    `${at}`,
    ...(step.kind === 'request' ? extrasOf(step) : []).map(([name]) => `${at}.${name}`),
  ]);

export const stepsWithout = (steps: readonly Step[], parts: readonly string[]): readonly Step[] =>
  steps.flatMap((step, at): readonly Step[] => {
    if (parts.includes(`${at}`)) return [];
    if (step.kind !== 'request') return [step];
    const { kind, role, way, target } = step;
    const kept = extrasOf(step).filter(([name]) => !parts.includes(`${at}.${name}`));
    return [{ kind, role, way, target, ...Object.fromEntries(kept) }];
  });

const extrasOf = (request: Request): readonly (readonly [string, unknown])[] =>
  Object.entries(request).filter(([name]) => !['kind', 'role', 'way', 'target'].includes(name));

/** A crowded node ends the streams of its clients in a way of its own, which episodes reach too rarely. */
function withClosingLeader(scenario: Scenario): Scenario {
  const { isCrowded, places, steps } = scenario;
  if (isCrowded !== true || places[0] !== 'client' || places.indexOf('leader') !== 2) return scenario;
  const closing: Step[] = [
    { kind: 'restart' },
    { kind: 'close', role: 2, gracePeriod: 0 },
    { kind: 'wait', ms: 1_100 },
  ];
  return { ...scenario, steps: [...steps, ...closing] };
}

const scenarios: fc.Arbitrary<Omit<Scenario, 'seed'>> = fc
  .tuple(mixedThemes, oneOf(2_000, 2_000, 2_000, 4_000))
  .chain(([theme, sessionTtl]) =>
    fc.record({
      sessionTtl: fc.constant(sessionTtl),
      networkDelay: oneOf(0, 1, 1, 1),
      places: fc.tuple(
        oneOf<Place>('client', 'client', 'client', 'follower', 'follower', 'leader'),
        oneOf<Place>('client', 'follower', 'leader'),
        oneOf<Place>('follower', 'leader'),
      ),
      polls: fc.boolean(),
      steps: stepsOf(theme, sessionTtl),
    }),
  );
