import { forceRelease } from './actions.ts';
import type { Call } from './call.ts';
import { abortCall } from './call-rules.ts';
import { recover } from './faults.ts';
import type { Hold } from './hold.ts';
import { mayBeForced, poll } from './hold-rules.ts';
import { listenForLoss } from './holder.ts';
import { allLeftovers } from './leftovers.ts';
import { checkPinnedAnswers, isLongWait, longWaitLock, renewLongWait } from './long-wait.ts';
import type { Process } from './process.ts';
import type { ScenarioWorld } from './scenario-world.ts';
import { needsOperator } from './tickets.ts';
import { checkTime } from './waits.ts';

/** Without faults, everything must have ended after this time. It covers an election, sessions, `maxHold` and delays. */
const endingMsMax = 30_000;

/**
 * Ends all faults and all work, and checks that every call settles and nothing stays in the cluster. The processes stay
 * open until then, because the end of their sessions would remove what they have left behind.
 */
export async function end(world: ScenarioWorld): Promise<void> {
  const { journal, holds, calls } = world;
  journal.note('the end: no more faults');
  world.killCrasher();
  await recover(world);
  renewLongWait(world);
  await compareWithCluster(world);
  if (!(await world.until(() => world.partitions.isBalanced, endingMsMax)))
    journal.violate('unbalanced', 'the workers have not shared the partitions evenly');
  await awaitCleanUp(world);
  journal.note('the end: all work ends');
  world.isEnding = true;
  for (const hold of [...holds]) hold.end();
  for (const call of calls) if (['lead', 'partitions', 'read events'].includes(call.kind)) abortCall(world, call);
  if (world.scenario.tinyLimits !== undefined) await endLongWait(world);
  await drain(world);
  for (const text of world.leases.violations()) journal.violate('lease', text);
  for (const hold of holds) if (hold.handle !== undefined) listenForLoss(world, hold);
  await world.advance(0);
  for (const hold of holds) {
    poll(world, hold);
    const missed = hold.lostEvents.findIndex((count) => count !== Number(hold.isLost));
    if (missed < 0) continue;
    journal.violate(
      'lost-event',
      `a listener that was added to ${hold.name} ${missed === 0 ? 'at once' : 'late'} was not called`,
    );
  }
}

/** Before the work ends, because a request that nobody needs would then get its lock, and release it unseen. */
async function awaitCleanUp(world: ScenarioWorld): Promise<void> {
  const { journal, probe } = world;
  const stalled = (): Call | undefined =>
    world.calls.find(
      ({ kind, isPending, hasWorked, process, names: [key = ''] }) =>
        kind === 'flight' && isPending && !hasWorked && process.end === undefined && !probe.views?.inspect(key),
    );
  // While a majority is closing, nothing can be cleaned up.
  const isDue = (): boolean => world.processes.every((each) => !each.isNode || each.closingSince === undefined);
  if (await world.until(() => !isDue() || (allLeftovers(world).length === 0 && !stalled()), endingMsMax)) return;
  for (const leftover of allLeftovers(world)) journal.violate('left-by-call', `long after the faults, ${leftover}`);
  if (stalled()) journal.violate('flight-stalls', `${stalled()?.name} waits, although its key is free`);
}

/** All other work must end beside the long wait, because the end of that wait makes room in its session. */
async function endLongWait(world: ScenarioWorld): Promise<void> {
  await drain(world, { sparesLongWait: true });
  await checkPinnedAnswers(world);
  world.journal.note('the end: the long wait ends');
}

/** Each hold that is in use must be one that the cluster has, or be lost soon. */
async function compareWithCluster(world: ScenarioWorld): Promise<void> {
  const { journal, ttlMs } = world;
  const inUse = () => world.holds.filter(({ isInUse, handle }) => isInUse && handle !== undefined);
  for (const hold of inUse()) {
    const { lock: name, token } = hold;
    const isCurrent = await ask(world, ({ provider }) => provider.verify({ name, token }));
    if (isCurrent === false && (await isUpgraded(world, hold, token))) {
      await world.until(() => token !== hold.token || !hold.isInUse, ttlMs);
    }
    if (isCurrent === false && token === hold.token) {
      hold.forcedAtMs ??= world.now;
      if (poll(world, hold) && !mayBeForced(world, hold))
        journal.violate('two-holders', `the cluster has ended ${hold.name}`);
      await world.until(() => !hold.isInUse, ttlMs + 1);
    }
    if (poll(world, hold) || (await world.until(() => !hold.isInUse || poll(world, hold), ttlMs + 1))) continue;
    journal.violate('endless-doubt', `${hold.name} is neither held nor lost`);
  }
}

/** Whether the cluster has executed an upgrade whose answer, with the new token, is still on its way. */
async function isUpgraded(world: ScenarioWorld, { lock, upgrades, process }: Hold, token: number): Promise<boolean> {
  if (upgrades.length === 0) return false;
  const holders = (await ask(world, ({ provider }) => provider.inspect(lock)))?.holders ?? [];
  return holders.some((holder) => holder.label === process.host && holder.token > token);
}

async function drain(world: ScenarioWorld, { sparesLongWait = false } = {}): Promise<void> {
  const { journal } = world;
  const limit = world.now + endingMsMax;
  const pending = (): readonly Call[] =>
    world.calls.filter(
      (call) => call.isPending && call.process.end !== 'killed' && !(sparesLongWait && isLongWait(call)),
    );
  let left = '';
  for (let restMs = 20; world.now < limit; restMs = Math.min(2 * restMs, 500)) {
    await world.advance(restMs);
    checkTime(world);
    if (world.processes.some(({ end, isNode }) => isNode && end !== undefined)) await world.replaceEnded();
    const list = await ask(world, ({ provider }) => provider.list());
    const locks = list?.locks.filter(({ name }) => !sparesLongWait || name !== longWaitLock);
    const reader = readerOf(world);
    if (locks === undefined || reader === undefined) continue;
    if (locks.length === 0 && pending().length === 0) return;
    left = locks.length === 0 ? '' : JSON.stringify(locks);
    for (const { name, holders } of locks) {
      const blocker = name === longWaitLock ? holders.find(({ sticky }) => sticky) : undefined;
      if (blocker !== undefined) forceRelease(world, reader, name, blocker.token);
      for (const holder of holders.filter((each) => needsOperator(world, name, each))) {
        journal.count(holder.session === 0 ? 'sticky hold without a session' : 'hold attached too late');
        forceRelease(world, reader, name, holder.token);
      }
    }
  }
  if (left !== '') journal.violate('left-behind', `the cluster still has ${left}`);
  else journal.violate('never-settles', `${pending()[0]?.name ?? 'the list of locks'} is still pending`);
}

const readerOf = ({ processes }: ScenarioWorld): Process | undefined =>
  processes.find(({ isNode, closingSince, end }) => isNode && closingSince === undefined && end === undefined);

/** Resolves to undefined if there is no answer, as while a majority is closing. */
async function ask<T>(world: ScenarioWorld, query: (reader: Process) => Promise<T>): Promise<T | undefined> {
  const reader = readerOf(world);
  if (reader === undefined) return undefined;
  world.inspector = reader;
  const answer = query(reader).catch(() => undefined);
  world.inspector = undefined;
  return await world.settle(answer);
}
