import { partiesTextOf } from '../../../src/errors.ts';
import { RandomStream } from '../../../src/testing/index.ts';
import type { Coverage } from '../coverage.ts';
import type { Layer, SeedOptions, SeedResult } from '../layer.ts';
import { runWorld } from '../world/run-world.ts';
import { World } from '../world/world.ts';
import { type Fault, faults, type Injected, type Scene } from './faults.ts';
import { type HarmlessEvent, harmless, harmlessEvents } from './harmless.ts';
import { HoldingProcess, modes } from './holding-process.ts';
import { causesIn, type NamedCause } from './named-causes.ts';

const isFault = (name: string): name is Fault => Object.hasOwn(faults, name);

const singleFaults: readonly Fault[] = Object.keys(faults).filter(isFault);

/** With `mixed`, some runs have a second fault. With `harmless`, some have a second cluster for rule D3. */
const lossFaults: readonly string[] = [...singleFaults, 'mixed', 'harmless'];

const leaderlessOther = 'unserved clients that name a node without a leader';

const coverage: Coverage = {
  seedsMin: 1_000,
  frequent: [...singleFaults.map((fault) => `${fault}: named`), 'mixed: named'],
  rare: [
    leaderlessOther,
    ...modes.flatMap((mode) => [`mode: ${mode}`, `mode: ${mode}, thread`]),
    ...harmlessEvents.map((event) => `harmless: ${event}`),
  ],
  // A delay that outgrows a client's timeouts looks like a cut, so the holder rightly calls some of those losses unclear.
  shares: [...singleFaults, 'any single fault'].map((fault) => ({
    good: `${fault}: named`,
    bad: `${fault}: not named`,
    min: fault === 'late' ? 0.8 : 0.95,
  })),
};

export const lossesLayer: Layer = {
  name: 'losses',
  faults: lossFaults,
  coverage,
  run: simulateLoss,
  // Without one of the others, a seed has another fault.
  partsOf: () => ['mixed', 'harmless'],
};

/** Returns how the event has violated D3, if it has. */
export function simulateHarmless(seed: number, event: HarmlessEvent): string | undefined {
  const scene = prepare(seed, new RandomStream(seed, 'harmless event'), ['harmless']);
  const { world, holder, stream } = scene;
  world.time.advance(holder.options.ttlMs * stream.between(0, 0.8));
  const wrong = harmless[event](scene);
  return wrong && `${event} [${JSON.stringify(holder.options)}]: ${wrong}`;
}

/** A holder in a healthy cluster loses its lock by a fault, and must not name a cause that did not occur. */
export async function simulateLoss(
  seed: number,
  options: SeedOptions = {},
): Promise<SeedResult & { readonly loss: string | undefined }> {
  const { without = [] } = options;
  const stream = new RandomStream(seed, 'loss');
  const allowed = singleFaults.filter((fault) => !without.includes(fault));
  const first = allowed[seed % allowed.length] ?? 'block';
  const isMixed = stream.chance(0.2) && !without.includes('mixed');
  const chosen = isMixed ? [first, stream.pick(allowed.filter((fault) => fault !== first))] : [first];
  const scene = prepare(seed, stream, chosen);
  const { world, holder } = scene;
  const result = await runWorld(
    world,
    { layer: 'losses', options, conditions: { ...holder.options, faults: chosen } },
    () => {
      loseLock(scene, chosen);
      const choice = world.stream('choice of a harmless event');
      if (without.includes('harmless') || !choice.chance(0.15)) return;
      const event = choice.pick(harmlessEvents);
      world.count(`harmless: ${event}`);
      const wrong = simulateHarmless(seed, event);
      if (wrong !== undefined) world.journal.violate('D3', wrong);
    },
  );
  return { ...result, loss: holder.loss?.message };
}

function loseLock(scene: Scene, chosen: readonly Fault[]): void {
  const { world, holder, stream } = scene;
  const { time, journal } = world;
  const { ttlMs, mode, blockMsMax } = holder.options;
  const injected: Injected[] = [];
  let meetsRequest = false;
  for (const fault of chosen) {
    time.at(ttlMs * stream.between(0, 0.8), () => {
      // A holder with `maxHold` tells the leader that its work has begun.
      meetsRequest ||= fault !== 'max-hold' && chosen.includes('max-hold') && holder.pool.openRequests > 0;
      injected.push(faults[fault](scene));
    });
  }
  time.until(() => holder.loss !== undefined || time.now > 100 * ttlMs, Number.POSITIVE_INFINITY, 'a loss');

  const message = holder.loss?.message ?? 'no loss';
  const named = causesIn(message);
  const isNamed = named.some(({ cause }) => injected.some((each) => each.cause === cause));
  const outcome = holder.loss === undefined ? 'no loss' : isNamed ? 'named' : 'not named';
  journal.count(`${chosen.length > 1 ? 'mixed' : chosen[0]}: ${outcome}`, message);
  journal.count(`mode: ${mode}${blockMsMax === undefined ? '' : ', thread'}`);
  if (chosen.length === 1) journal.count(`any single fault: ${outcome}`);
  const isRemote = mode === 'client' || mode === 'fleet client' || mode === 'guest';
  const isCutOff = isRemote
    ? isLastNodeTooLate(message, holder.options.nodeId, injected) ||
      isLastDialTooLate(message, holder, injected) ||
      areAllTooLate(message, injected)
    : isLastPeerTooLate(message, world.cluster.timings.electionTimeoutMs, injected);
  if (/could be reached \(.*: it knows no leader/.test(message)) journal.count(leaderlessOther);
  if (isCutOff && named.some((each) => each.cause === 'unreachable' && !hasOccurred(each, injected)))
    journal.count('nodes that answer too late are called unreachable');
  if (named.some((each) => !hasOccurred(each, injected) && !(isCutOff && each.cause === 'unreachable')))
    journal.violate('D1', `after ${chosen.join(' and ')}: ${message}`);
  if (!isWarned(holder, meetsRequest))
    journal.violate('D2', `${message}, with the warnings ${JSON.stringify(holder.warnings)}`);
}

function prepare(seed: number, stream: RandomStream, chosen: readonly (Fault | 'harmless')[]): Scene {
  const isHarmless = chosen.includes('harmless');
  const ttlMs = Math.round(stream.logUniform(1_000, 30_000));
  const mode = stream.pick(modes);
  // With less, a node cannot notice before the deadline that its leader is gone.
  const electionTimeoutMs = Math.round(ttlMs / stream.between(5, 20));
  const timings = { electionTimeoutMs, heartbeatIntervalMs: electionTimeoutMs / 5, diskStallTimeoutMs: 1_000 };
  // Among three nodes, one without a majority is also alone.
  const needsFive = chosen.includes('leaderless') && (mode === 'embedded' || mode === 'host');
  const nodeIds = ['n1', 'n2', 'n3', 'n4', 'n5'].slice(0, needsFive || isHarmless || stream.chance(0.2) ? 5 : 3);
  const world = new World(nodeIds, { seed, ttlMs, timings, redialMs: electionTimeoutMs / 2 });
  const { cluster } = world;
  const delayMs = electionTimeoutMs * stream.logUniform(0.001, 0.04);
  cluster.linkMs = () => delayMs * stream.between(0.8, 1.2);
  cluster.hasTimedTokens = true;
  cluster.startAll();
  cluster.untilReady();
  // A leader with a slow network or a hanging disk would be replaced.
  const nodeId = stream.pick(chosen.includes('late') || isHarmless ? cluster.followers() : nodeIds);
  const blockMsMax = stream.chance(0.4) ? undefined : stream.pick([0, Math.round(ttlMs * stream.logUniform(0.1, 4))]);
  const holder = new HoldingProcess(cluster, { mode, nodeId, ttlMs, blockMsMax });
  holder.acquire('x', chosen.includes('max-hold') ? Math.round(ttlMs * stream.between(1.2, 3)) : undefined);
  return { world, holder, stream };
}

/** D1. Two faults can make a statement true that neither does alone. */
function hasOccurred({ cause, ms }: NamedCause, injected: readonly Injected[]): boolean {
  const has = (one: Injected['cause']): boolean => injected.some((each) => each.cause === one);
  const totalMs = injected.reduce((sum, { msMax = Number.POSITIVE_INFINITY }) => sum + msMax, 0);
  const own = injected.filter((each) => each.cause === cause || each.also?.includes(cause) === true);
  if (own.length > 0) return ms <= (own.length > 1 ? totalMs : (own[0]?.msMax ?? ms)) + 1;
  if (cause === 'stopped') return has('blocked') && has('thread stopped');
  if (cause === 'thread stopped' || cause === 'blocked') return has('stopped') && injected.length > 1;
  return false;
}

/** Most nodes do not answer at all, and a round trip to the others takes longer than the silence that the client reports. */
function isLastNodeTooLate(message: string, nodeId: string, injected: readonly Injected[]): boolean {
  const silence = new RegExp(`(?:silent for at least|${nodeId}:7400: no answer within) (\\d+) ms`, 'g');
  const silentMs = Math.min(...[...message.matchAll(silence)].map(([, ms]) => Number(ms)));
  return (
    injected.some(({ silencesMajority }) => silencesMajority) &&
    injected.some(({ delayMs }) => (delayMs?.() ?? 0) >= silentMs)
  );
}

/** Two of three nodes hang, and the third was dialled less than a round trip ago. */
function isLastDialTooLate(message: string, holder: HoldingProcess, injected: readonly Injected[]): boolean {
  const reasons = `[^;]+; [^;]+; ${holder.options.nodeId}:7400: no answer yet`;
  return (
    new RegExp(`could be reached \\(${reasons}\\)`).test(message) &&
    injected.some(({ silencesMajority }) => silencesMajority) &&
    injected.some(({ delayMs }) => delayMs !== undefined && delayMs() >= holder.msSinceFirstDial)
  );
}

/** Without a leader, no heartbeat shows the delay. Each node in the message has had less time than a round trip takes. */
function areAllTooLate(message: string, injected: readonly Injected[]): boolean {
  const delayMs = Math.max(...injected.map((each) => each.delayMs?.() ?? 0));
  const reasons = /could be reached \((.*?)\)/.exec(message)?.[1]?.split('; ') ?? [];
  const isTooLate = (reason: string): boolean =>
    Number(/: (?:silent for at least|no answer within) (\d+) ms$/.exec(reason)?.[1]) <= delayMs;
  return injected.some(({ cause }) => cause === 'leaderless') && reasons.length > 0 && reasons.every(isTooLate);
}

/** A node without a leader allows a quarter of an election timeout for the reply to its request for votes. */
function isLastPeerTooLate(message: string, electionTimeoutMs: number, injected: readonly Injected[]): boolean {
  return (
    message.includes('knows no leader; it hears from no other node') &&
    injected.some(({ cause }) => cause === 'leaderless') &&
    injected.some(({ delayMs }) => (delayMs?.() ?? 0) > electionTimeoutMs / 4)
  );
}

/** D2: a loss gives one warning, with the cause that its error has. A request that the fault has met may cause one before. */
function isWarned({ loss, warnings }: HoldingProcess, meetsRequest: boolean): boolean {
  const isAboutRequest = meetsRequest && warnings[0]?.startsWith('requests wait for a cluster that cannot be reached');
  const expected =
    loss === undefined ? [] : [loss.message.replace(/^.*? is lost: /, 'lost lock "x": ') + partiesTextOf(loss)];
  return JSON.stringify(warnings.slice(isAboutRequest ? 1 : 0)) === JSON.stringify(expected);
}
