import { RandomStream } from '../../src/testing/index.ts';
import type { Direction, Extras, Request, Role, Scenario, Step, Target, TinyLimits } from './steps.ts';

/** Gives a quarter of the scenarios tiny limits of sessions. */
export function withTinyLimits(scenario: Scenario): Scenario {
  const stream = new RandomStream(scenario.seed, 'limits');
  if (!stream.chance(0.25)) return scenario;
  const answersMax = stream.pick([8, 12, 24]);
  // A process that keeps to the limits of the table changes its session before the table refuses a waiter.
  const keepsToLimits = stream.chance(0.5);
  const table = {
    holdsPerSessionMax: stream.pick([2, 3, 8, 8]),
    waitersPerSessionMax: keepsToLimits ? 7 : stream.int(2, 4),
    answersPerSessionMax: answersMax,
    lossesPerSessionMax: stream.pick([2, 4]),
  };
  const process = {
    answersMax,
    storedMax: keepsToLimits ? table.waitersPerSessionMax - 1 : answersMax,
    refusalsMax: table.lossesPerSessionMax * (keepsToLimits ? 0.5 : 2),
    pinnedMax: stream.int(1, 3),
  };
  return { ...scenario, tinyLimits: { table, process } };
}

/**
 * Adds episodes that reach those limits, or lose the answer to a wait. Most come first, where the session of the long wait is
 * still in use.
 */
export function withLimitEpisodes(scenario: Scenario): Scenario {
  const { tinyLimits: limits, places, sessionTtl: ttlMs } = scenario;
  if (limits === undefined) return scenario;
  const stream = new RandomStream(scenario.seed, 'episodes of limits');
  const setting = { stream, limits, ttlMs };
  const episodes = [
    manyHolds,
    manyWaits,
    manyEntries,
    stickyUse,
    missedAnswer,
    ...(places[0] === 'client' ? [missedAnswer, missedAnswer, missedAnswer] : [manyEntries]),
    manyExtensions,
    manyExtensions,
  ];
  const some = (count: number): Step[] => Array.from({ length: count }, () => stream.pick(episodes)(setting)).flat();
  // Only a client misses answers.
  const opening = places[0] === 'client' ? missedAnswer(setting) : [];
  const steps: Step[] = [
    ...opening,
    ...some(stream.int(0, 3)),
    ...scenario.steps,
    { kind: 'restart' },
    wait(500),
    ...some(1),
  ];
  return { ...scenario, steps };
}

interface Setting {
  readonly stream: RandomStream;
  readonly limits: TinyLimits;
  readonly ttlMs: number;
}

/** More holds than a session may have. An operator may end them all while their holder is away. */
function manyHolds({ stream }: Setting): readonly Step[] {
  const locks = ['e1', 'e2', 'e3', 'e4'] as const;
  const holds = locks.flatMap((target) => [ask(0, target), wait(stream.pick([0, 20]))]);
  const forced = locks.slice(stream.int(0, 3)).map(forceRelease);
  const revocations = stream.pick([[], forced, [disconnect, ...forced, wait(50), heal, wait(500)]]);
  return [...holds, wait(30), ...revocations, ...times(locks.length, release(0)), wait(30)];
}

/** More waits than a session may have, which are then granted in turn or given up. */
function manyWaits({ stream, limits }: Setting): readonly Step[] {
  const count = limits.table.waitersPerSessionMax + 1;
  const waits = times(count, ask(0, 'e1', { isBrief: true }), wait(stream.pick([0, 10])));
  return [ask(1, 'e1'), wait(30), ...waits, wait(30), ...times(stream.pick([0, count]), abort), release(1), wait(150)];
}

/** More releases in one turn than the table has room for. They may overtake a request whose first copy is lost. */
function manyEntries({ stream, limits }: Setting): readonly Step[] {
  const count = Math.min(2 * limits.process.answersMax + 2, 26);
  const entries = times(count, ask(0, 'e2', { owner: 'bob', reentrant: true }), wait(8));
  const lost = [holdBack('from'), ask(0, 'e3', { isBrief: true }), wait(3), deliver('lose')];
  return [...entries, wait(20), ...(stream.chance(0.6) ? lost : []), ...times(count, release(0)), wait(300)];
}

/** A job extends its hold more often than the table has room for, and then releases it. */
function manyExtensions({ stream, limits }: Setting): readonly Step[] {
  const job = ask(0, 'e2', { maxHold: 1_800, way: stream.pick(['acquire', 'use'] as const) });
  const extend: Step = { kind: 'extend', role: 0, pick: 0, ms: 3_000 };
  const extensions = times(2 * limits.process.answersMax + 2, extend, wait(stream.pick([0, 8, 8])));
  const other = stream.chance(0.5) ? [ask(0, 'e3'), wait(20)] : [];
  return [
    ...other,
    job,
    wait(30),
    ...extensions,
    wait(30),
    release(0),
    ...(other.length > 0 ? [release(0)] : []),
    wait(30),
  ];
}

/** The work under a sticky hold ends during an outage. */
function stickyUse({ stream, ttlMs }: Setting): readonly Step[] {
  const outage: Step[] = [{ kind: 'isolate', host: 0 }, release(0), wait(stream.pick([300, ttlMs + 300])), heal];
  return [
    ask(0, 'e4', { way: 'use', transfer: 'sticky' }),
    wait(30),
    ...outage,
    wait(500),
    forceRelease('e4'),
    wait(30),
  ];
}

/** A wait ends in the table before, just before or after the mark passes it, and a disconnect takes the answer. */
function missedAnswer({ stream, limits }: Setting): readonly Step[] {
  const { waiting, ending, after } = stream.pick([
    grantedWait,
    grantedWait,
    grantedWait,
    cancelledWait,
    refusedUpgrade,
  ])(stream);
  const calls = times(limits.process.pinnedMax, ask(0, 'standby', { way: 'try' }));
  const ended = [holdBack('to'), ...ending, wait(15)];
  // The answers to the calls cause a confirm, which is the first message that is held back.
  const confirm = [holdBack('to'), ...calls, wait(20), deliver('all'), holdBack('from')];
  const race = [...confirm, ...ended, deliver('one'), wait(15)];
  const passed = [...calls, wait(40), ...ended];
  const unseen = stream.pick([ended, passed, passed, race, race]);
  const away = [disconnect, deliver('lose'), ...(stream.chance(0.3) ? [abort] : []), wait(stream.pick([20, 200]))];
  return [...waiting, wait(30), ...unseen, ...away, heal, wait(700), ...after, wait(30)];
}

/** The steps that make the first process wait, those that end its wait, and those that give up what is left. */
type WaitScript = Readonly<Record<'waiting' | 'ending' | 'after', readonly Step[]>>;

function grantedWait(stream: RandomStream): WaitScript {
  const extras = stream.pick<Partial<Request>>([
    {},
    { transfer: 'sticky' },
    { way: 'use' },
    { owner: 'bob', reentrant: true },
  ]);
  const revocation = stream.chance(0.25) ? [wait(10), forceRelease('e1')] : [];
  return {
    waiting: [ask(2, 'e1'), wait(30), ask(0, 'e1', extras)],
    ending: [release(2), ...revocation],
    after: [release(0)],
  };
}

const cancelledWait = (): WaitScript => ({
  waiting: [ask(2, 'e1'), wait(30), ask(0, 'e1')],
  ending: [abort],
  after: [release(2)],
});

const refusedUpgrade = (): WaitScript => ({
  waiting: [ask(2, 'read'), ask(0, 'upgradeable'), wait(30), { kind: 'upgrade', role: 0, pick: 0 }],
  ending: [forceRelease('write')],
  after: [release(0), release(2)],
});

const ask = (role: Role, target: Target, extras: Extras & Partial<Pick<Request, 'way'>> = {}): Step => ({
  kind: 'request',
  role,
  way: 'acquire',
  target,
  ...extras,
});

const times = (count: number, ...steps: readonly Step[]): Step[] => Array.from({ length: count }, () => steps).flat();
const wait = (ms: number): Step => ({ kind: 'wait', ms });
const release = (role: Role): Step => ({ kind: 'release', role, pick: 0 });
const forceRelease = (target: Target): Step => ({ kind: 'force release', role: 1, target });
const holdBack = (direction: Direction): Step => ({ kind: 'hold back', host: 0, direction });
const deliver = (what: 'one' | 'all' | 'lose'): Step => ({ kind: 'deliver', what });
const abort: Step = { kind: 'abort', role: 0, pick: 0 };
const disconnect: Step = { kind: 'disconnect', host: 0 };
const heal: Step = { kind: 'heal' };
