import { RandomStream } from '../../src/testing/index.ts';
import type { Extras, Request, Role, Scenario, Step, Way } from './steps.ts';

/**
 * Adds what goes wrong in applications: work that fails or hangs, workers in a crash loop, and readers of events that end.
 * Some scenarios begin with an episode of that kind, because the strictest rules apply only before the first fault.
 */
export function withFailures(scenario: Scenario): Scenario {
  const stream = new RandomStream(scenario.seed, 'failures');
  const hasWorkers = scenario.steps.some((step) => step.kind === 'request' && step.way === 'partitions');
  const hasReaders = stream.chance(0.25);
  const throwing = new RandomStream(scenario.seed, 'throwing work');
  const steps = scenario.steps.flatMap((step): readonly Step[] => {
    if (step.kind === 'request' && waysWithWork.includes(step.way))
      return [{ ...step, ...sometimes(throwing, 0.2, { fails: 'always' }) }];
    if (step.kind === 'request') return [withFailingWork(step, stream)];
    if (step.kind !== 'wait') return [step];
    if (hasWorkers && stream.chance(0.04)) return [step, ...crashLoop(stream)];
    return hasReaders && stream.chance(0.15) ? [reader(stream), step, { kind: 'end reader' }] : [step];
  });
  const openings = [failingFlight, hungFlight, badWorker, badWorker, shortCalls, shortCalls];
  const opening = stream.chance(0.33) ? stream.pick(openings)(stream) : [];
  return { ...scenario, steps: [...opening, ...steps] };
}

/** Apart from single flights and partitions, which fail in further ways. */
const waysWithWork: readonly Way[] = ['use', 'lead', 'tick', 'web lock'];

function withFailingWork(step: Request, stream: RandomStream): Request {
  if (step.way === 'partitions') return { ...step, ...sometimes(stream, 0.25, failingOwn(stream)) };
  if (step.way !== 'flight') return step;
  return {
    ...step,
    ...sometimes(stream, 0.3, { fails: 'always' }),
    ...sometimes(stream, 0.1, { hangs: true }),
    ...sometimes(stream, 0.4, { maxHold: 1_000 }),
    ...sometimes(stream, 0.5, { shareErrors: true }),
  };
}

const failingFlight = (stream: RandomStream): readonly Step[] => [
  ...runnerAndWaiters(stream, { fails: 'always' }),
  release,
  wait(stream.pick([0, 3, 30])),
  release,
  wait(30),
];

const hungFlight = (stream: RandomStream): readonly Step[] => [
  ...runnerAndWaiters(stream, { hangs: true, maxHold: 1_000 }),
  wait(stream.pick([900, 1_300, 1_300, 1_300])),
];

function runnerAndWaiters(stream: RandomStream, work: Extras): readonly Step[] {
  const flight = { kind: 'request', way: 'flight', target: stream.pick(['x', 'y'] as const) } as const;
  const waiter = (role: Role): Step => ({
    ...flight,
    role,
    isBrief: true,
    ...sometimes(stream, 0.65, { shareErrors: true }),
    ...sometimes(stream, 0.3, { fails: 'always' }),
    ...sometimes(stream, 0.2, { timeout: stream.pick([0, 3, 40]) }),
  });
  return [{ ...flight, role: 0, ...work }, wait(60), waiter(0), waiter(1), waiter(0), wait(stream.pick([0, 3, 50]))];
}

/** Healthy workers, and then one that crashes again and again, or whose `own` fails. */
function badWorker(stream: RandomStream): readonly Step[] {
  const worker = (role: Role): Request => ({ kind: 'request', role, way: 'partitions', target: 'x' });
  const healthy = stream.chance(0.7) ? [worker(1), worker(2)] : [worker(1)];
  const bad = stream.chance(0.6) ? crashLoop(stream) : [{ ...worker(0), ...failingOwn(stream) }, wait(2_500)];
  const ends = healthy.flatMap(({ role }): Step[] => [{ kind: 'abort', role, pick: 0 }, wait(stream.pick([0, 3, 50]))]);
  return [...healthy, wait(200), ...bad, ...(stream.chance(0.6) ? ends : [])];
}

/** Calls of all kinds, each of which ends by itself or is given up at any stage, perhaps behind another holder. */
function shortCalls(stream: RandomStream): readonly Step[] {
  const ways = [
    'acquire',
    'try',
    'use',
    'campaign',
    'lead',
    'tick',
    'mutex',
    'web lock',
    'flight',
    'partitions',
  ] as const;
  const call = (way: Way): readonly Step[] => {
    const target = way === 'web lock' ? 'write' : stream.pick(['x', 'y'] as const);
    const extras = { isBrief: true, ...sometimes(stream, 0.3, { timeout: stream.pick([0, 1, 3, 8]) }) } as const;
    const own: Step[] = [
      { kind: 'request', role: 0, way, target, ...extras },
      wait(stream.pick([0, 1, 2, 3, 5, 8, 12, 20, 40])),
      { kind: 'abort', role: 0, pick: 0 },
    ];
    if (stream.chance(0.6)) return [...own, wait(40)];
    const rival: Step = { kind: 'request', role: 1, way: 'acquire', target };
    return [rival, wait(20), ...own, wait(stream.pick([0, 40])), { kind: 'release', role: 1, pick: 0 }, wait(40)];
  };
  return Array.from({ length: 8 }, () => call(stream.pick(ways))).flat();
}

/** The shortest runs end while they join. */
function crashLoop(stream: RandomStream): readonly Step[] {
  const run = (): readonly Step[] => [
    { kind: 'start worker' },
    wait(stream.pick([10, 15, 20, 100, 100, 300, 700])),
    { kind: 'crash worker' },
  ];
  return Array.from({ length: stream.int(3, 5) }, run).flat();
}

function reader(stream: RandomStream): Step {
  const endsBy = stream.pick(['signal', 'return', 'break'] as const);
  const prefix = endsBy === 'break' ? '' : stream.pick(['', 'x', 'nothing']);
  return { kind: 'read events', role: stream.pick([0, 0, 1, 2] as const), prefix, endsBy };
}

const failingOwn = (stream: RandomStream): Extras => ({ fails: stream.pick(['always', 'on one partition'] as const) });

const sometimes = (stream: RandomStream, chance: number, extras: Extras): Extras =>
  stream.chance(chance) ? extras : {};

const wait = (ms: number): Step => ({ kind: 'wait', ms });
const release: Step = { kind: 'release', role: 0, pick: 0 };
