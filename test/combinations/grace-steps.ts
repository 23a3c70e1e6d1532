import { RandomStream } from '../../src/testing/index.ts';
import type { Scenario, Step, Target, Way } from './steps.ts';

/** The features whose lock work can hold in a grace period, or take next. */
const graceFeatures = ['acquire', 'use', 'campaign', 'tick', 'mutex', 'web lock', 'flight', 'steal', 'attach'] as const;

/** These end when a grace period begins, so they only hold a lock. */
const graceRuns = ['lead', 'partitions'] as const;

/** The cluster knows no owner for the requests of these, so they are drawn more often. */
export const withLocalOwner = ['flight', 'steal', 'attach'] as const;

type Feature = (typeof graceFeatures)[number] | (typeof graceRuns)[number];

/** Some scenarios begin with work that holds the lock of one feature, and takes those of others in a grace period. */
export function withGracePairs(scenario: Scenario): Scenario {
  const stream = new RandomStream(scenario.seed, 'grace pairs');
  // The episodes of tiny limits must come first.
  if (scenario.tinyLimits !== undefined || !stream.chance(0.2)) return scenario;
  const held = stream.pick<Feature>(
    stream.chance(0.5) ? [...graceFeatures, ...graceRuns] : [...withLocalOwner, 'partitions'],
  );
  const next = (): readonly Step[] => [
    ...ask(stream.pick([...graceFeatures, ...withLocalOwner]), 'y', stream.chance(0.8) ? 'ann' : 'bob'),
    wait(stream.pick([0, 3, 40])),
  ];
  const release = [{ kind: 'release', role: 0, pick: 0 }, wait(stream.pick([3, 40, 40]))] as const;
  const opening: readonly Step[] = [
    ...ask(held, 'x', 'ann'),
    wait(200),
    ...(stream.chance(0.3) ? next() : []),
    { kind: 'close', role: 0, gracePeriod: 6_000 },
    ...[next(), release, next(), release, next(), release, release, release].flat(),
    wait(1_100),
    { kind: 'close', role: 0, gracePeriod: 0 },
    wait(1_100),
    { kind: 'restart' },
  ];
  return { ...scenario, steps: [...opening, ...scenario.steps] };
}

function ask(feature: Feature, target: Target, owner: 'ann' | 'bob'): readonly Step[] {
  if (feature === 'steal') return [{ kind: 'steal', role: 0, target, owner }];
  if (feature !== 'attach') return [request(feature, target, owner)];
  const given = { kind: 'request', role: 1, way: 'acquire', target, transfer: 'transferable', timeout: 40 } as const;
  return [given, wait(60), { kind: 'attach', role: 0, pick: 0, owner }];
}

const request = (way: Way, target: Target, owner: 'ann' | 'bob'): Step => ({
  kind: 'request',
  role: 0,
  way,
  target: way === 'web lock' ? 'read' : target,
  owner,
  isScoped: true,
});

const wait = (ms: number): Step => ({ kind: 'wait', ms });
