import { RandomStream } from '../../src/testing/index.ts';
import type { Extras, Role, Scenario, Step } from './steps.ts';

/**
 * Gives threads to the processes of some scenarios. Their pauses and crashes then often hit only one side, and an episode
 * with a blocked application comes before the first fault, where nothing else can explain a loss.
 */
export function withThreads(scenario: Scenario): Scenario {
  const stream = new RandomStream(scenario.seed, 'threads');
  if (!stream.chance(0.35)) return scenario;
  const { sessionTtl: ttlMs } = scenario;
  const limitMs = stream.chance(0.65) ? 1.5 * ttlMs : 0;
  const steps = scenario.steps.map((step) => forOneSide(step, stream));
  const firstFault = steps.findIndex((step) => 'host' in step || step.kind === 'split nodes');
  const episode = stream.pick(episodesOf(stream, ttlMs, limitMs));
  const withEpisode = steps.toSpliced(firstFault < 0 ? steps.length : firstFault, 0, ...episode, resume);
  const threaded = { ...scenario, maxEventLoopBlock: limitMs };
  // Reading `isHeld` would deliver the reply too early, and a later loss of the session would hide a hold that is left.
  if (stream.chance(0.05)) return { ...threaded, polls: false, steps: cancelledTurn };
  return { ...threaded, steps: withEpisode };
}

function forOneSide(step: Step, stream: RandomStream): Step {
  if (step.kind === 'pause')
    return { ...step, kind: stream.pick(['pause', 'block', 'block', 'pause thread'] as const) };
  if (step.kind === 'kill' && stream.chance(0.6)) return { ...step, kind: 'end thread' };
  // The application then gets all that has arrived in one delivery.
  if (step.kind === 'hold back' && stream.chance(0.3)) return { kind: 'block', host: step.host };
  if (step.kind === 'deliver' && step.what !== 'one') return { ...step, endsBlocks: true };
  return step;
}

function episodesOf(stream: RandomStream, ttlMs: number, limitMs: number): readonly (readonly Step[])[] {
  const holding = [request(0), wait(stream.int(20, 400))];
  const blocked = [...holding, block, request(1)];
  const fault = (kind: 'pause thread' | 'end thread' | 'suspend' | 'isolate'): Step => ({ kind, host: 0 });
  const [check, ends] = [{ kind: 'check blocked' }, [{ kind: 'heal' }, { kind: 'resume threads' }]] as const;
  const outage = [wait(stream.pick([300, ttlMs - 500, ttlMs])), ...ends, wait(500), check];
  const untilLimit = [...blocked, wait(Math.max(limitMs, ttlMs / 2)), check];
  const hang = [...blocked, wait(Math.max(limitMs, sweepMs) + ttlMs), check];
  const forced = [...blocked, wait(stream.int(0, ttlMs / 2)), forceRelease, wait(30), check];
  const bounded = [blockAtGrant, request(0, { maxHold: 1_000 }), wait(1_000 + sweepMs + 30), check];
  const withFault = [
    [...blocked, wait(300), fault('suspend'), ...outage],
    [...blocked, wait(300), fault(stream.pick(['pause thread', 'isolate'] as const)), ...outage],
    [...(stream.chance(0.7) ? blocked : holding), fault('end thread'), ...outage, { kind: 'restart' } as const],
    [...holding, fault('pause thread'), request(1), ...outage],
  ];
  return [...(limitMs > 0 ? [untilLimit, untilLimit] : [bounded, bounded, bounded]), hang, forced, ...withFault];
}

/** How late the leader may notice that a session or hold is over, in milliseconds. */
export const sweepMs = 250;

const request = (role: Role, extras: Extras = {}): Step => ({
  kind: 'request',
  role,
  way: 'acquire',
  target: 'y',
  ...(role === 0 ? extras : { isBrief: true }),
});

const wait = (ms: number): Step => ({ kind: 'wait', ms });
const block: Step = { kind: 'block', host: 0 };
const blockAtGrant: Step = { kind: 'block at grant', host: 0 };
const resume: Step = { kind: 'resume' };
const forceRelease: Step = { kind: 'force release', role: 2, target: 'y' };

const turn: Step = { kind: 'request', role: 0, way: 'acquire', target: 'x', localHandOff: true };

/** A hold is passed on within the process. Before the next caller gets it, a reply waits that cancels that caller. */
const cancelledTurn: readonly Step[] = [
  turn,
  wait(30),
  request(0),
  wait(20),
  { ...turn, endsWithHold: true },
  { kind: 'release', role: 0, pick: 1 },
  block,
  forceRelease,
  wait(30),
  resume,
  wait(20),
];
