import { type Query, wholeSession } from '../../src/gateway/index.ts';
import type { HolderView } from '../../src/index.ts';
import type { Call } from './call.ts';
import type { Hold } from './hold.ts';
import type { Process } from './process.ts';
import type { ScenarioWorld } from './scenario-world.ts';

/**
 * A settled call leaves no hold and no waiting request that only it needed. Without a fault, that is so at once. After a
 * fault, the clean-up may follow, and the ending waits for it. The same goes while the process has a backlog, because
 * an acquire that is given up waits only a few milliseconds for its withdrawal.
 */
export function checkSettled(world: ScenarioWorld, call: Call): void {
  const { journal } = world;
  const [leftover] = leftoversOf(world, call.process, { sparesLostHolds: true });
  noteCleanUps(world, call);
  if (world.wasDisturbed) return journal.count(leftover ? 'clean-up that follows a fault' : 'clean after a fault');
  if (leftover !== undefined && world.backlogs.delays(call.process.host)) {
    return journal.count('clean-up behind a backlog');
  }
  journal.count(`clean at once: ${call.kind}`);
  if (leftover !== undefined) journal.violate('left-by-call', `${call.name} (${call.kind}) has settled; ${leftover}`);
}

/** Lost reentries whose clean-up was seen to be over. They explain nothing any more. */
const cleanedUp = new WeakSet<Call>();

/**
 * The request of the call that has just settled may not have reached the table yet. And a pending request may explain what a lost
 * reentry has left, so the clean-up is only seen to be over while no request for its locks is pending.
 */
function noteCleanUps(world: ScenarioWorld, settled: Call): void {
  const { process } = settled;
  const open = world.calls.filter((call) => call !== settled && call.process === process && isLostReentry(call));
  if (open.length === 0 || world.probe.views === undefined) return;
  if (leftoversOf(world, process, { sparesLostHolds: false }).length > 0) return;
  const pending = pendingRequests(world, process);
  for (const call of open) {
    if (!pending.some((other) => call.names.some((name) => concerns(other, name)))) cleanedUp.add(call);
  }
}

/** What the cluster has for any process, although none of its calls or handles needs it. */
export const allLeftovers = (world: ScenarioWorld): readonly string[] =>
  world.processes.flatMap((process) => leftoversOf(world, process, { sparesLostHolds: false }));

/** A process makes a query only for a call that has not settled, or to learn that its lost session is gone. Also during faults. */
export function checkQuery(world: ScenarioWorld, host: string, query: Query): void {
  const process = world.processes.find((each) => each.host === host);
  // The test verifies holds outside of any call. That cannot be told from the `verify` of a scheduled job.
  if (process === undefined || process.end === 'killed' || process === world.inspector || query.kind === 'verify')
    return;
  world.journal.count(`query: ${query.kind}`);
  const hasReason =
    query.kind === 'position' && query.sequence === wholeSession
      ? world.sessions.mayLinger(host, query.session)
      : pendingCalls(world, process).some((call) => mayAsk(call, query));
  if (hasReason) return;
  world.journal.violate('polls-after-call', `no call of ${process.name} needs the query ${JSON.stringify(query)}`);
}

function mayAsk(call: Call, query: Query): boolean {
  switch (query.kind) {
    case 'result':
      return call.kind === 'flight' && concerns(call, query.name);
    case 'events':
      return call.kind === 'partitions' ? concerns(call, query.prefix) : call.names[0] === `events of ${query.prefix}`;
    case 'inspect':
      return concerns(call, query.name);
    default:
      return true;
  }
}

const concerns = ({ names }: Call, lock: string): boolean => names.includes(lock.replace(/\/partition\/\d+$/, ''));

const pendingCalls = ({ calls }: ScenarioWorld, process: Process): readonly Call[] =>
  calls.filter((call) => call.process === process && call.isPending);

/** The pending calls that can have a place in a queue, or a hold. */
const pendingRequests = (world: ScenarioWorld, process: Process): readonly Call[] =>
  pendingCalls(world, process).filter((call) => call.isRequest || call.converted !== undefined);

/**
 * Each pending call explains one request or unknown hold of each of its locks. `sparesLostHolds`: the release of a lost hold
 * only reports the loss, so the cluster may learn of it later.
 */
function leftoversOf(
  world: ScenarioWorld,
  process: Process,
  options: { readonly sparesLostHolds: boolean },
): readonly string[] {
  const { views } = world.probe;
  // A `close` rejects the other calls, and cleans up for all of them.
  const isClosing = pendingCalls(world, process).some(({ kind }) => kind === 'close');
  if (views === undefined || process.end === 'killed' || isClosing) return [];
  const pending = pendingRequests(world, process);
  return views.list().flatMap(({ name, holders, waiting }) => {
    const calls = pending.filter((call) => concerns(call, name));
    const holds = world.holds.filter((hold) => hold.process === process && hold.lock === name);
    const lostReentries = world.calls.filter(
      (call) => options.sparesLostHolds && call.process === process && concerns(call, name) && isLostReentry(call),
    );
    const left: string[] = [];
    let unknown = 0;
    let givenBack = 0;
    for (const holder of holders.filter((each) => each.label === process.host && !outlivesCalls(world, each))) {
      const entries = holds.filter(({ token }) => token === holder.token);
      const isGivenBack = lostReentries.some(({ enters, mayEnter }) => (enters ?? mayEnter)?.token === holder.token);
      if (entries.length === 0) unknown += Number(!holds.some(mayBeUpgraded));
      else if (isNeeded(entries, calls, options)) continue;
      else if (isGivenBack) givenBack += 1;
      else left.push(`the cluster still has ${entries[0]?.name}`);
    }
    const queue = waiting === 0 ? [] : (views.inspect(name)?.queue ?? []);
    const claims = unknown + queue.filter((waiter) => waiter.label === process.host).length;
    // An upgrade fails with the loss of its hold, and leaves the queue when that hold is given back.
    const lostUpgrades = holds.filter(({ signal, upgrades }) => signal.aborted && upgrades.length > 0).length;
    if (claims + givenBack > calls.length + lostReentries.length + (options.sparesLostHolds ? lostUpgrades : 0))
      left.push(`${process.name} has ${claims + givenBack} holds or requests of ${name} for ${calls.length} calls`);
    return left;
  });
}

/** `entries`: the handles of one hold. A further entry or turn may be on its way to its caller. */
function isNeeded(
  entries: readonly Hold[],
  calls: readonly Call[],
  options: { readonly sparesLostHolds: boolean },
): boolean {
  if (entries.some(({ signal }) => signal.aborted)) return options.sparesLostHolds;
  return (
    entries.some(({ isSettled }) => !isSettled) || calls.some(({ terms }) => terms.reentrant || terms.localHandOff)
  );
}

/**
 * A reentry that was sent fails as soon as its answer shows that its hold is lost. Only then does its process withdraw the
 * request, or give back what it was granted: a new hold, or a further entry of the overdue one.
 */
function isLostReentry(call: Call): boolean {
  const { enters, mayEnter, hasWorked, failure } = call;
  const isReentry = (enters !== undefined || mayEnter !== undefined) && !cleanedUp.has(call);
  return isReentry && !hasWorked && failure?.code === 'LOCK_LOST' && failure.outcome === 'unknown';
}

/** The cluster shows the new token of an upgrade before the handle does. */
const mayBeUpgraded = ({ upgrades, isSettled }: Hold): boolean => upgrades.length > 0 && !isSettled;

/** A sticky hold stays when it is lost, and so does a hold that was attached after its caller had given up. */
function outlivesCalls({ tickets, holds }: ScenarioWorld, { session, sticky, token, metadata }: HolderView): boolean {
  if (session === 0) return true;
  if (sticky && holds.some((hold) => hold.token === token && hold.signal.aborted)) return true;
  const attaches = tickets.find(({ request }) => request.name === metadata)?.attaches ?? [];
  return attaches.some(({ failure }) => failure !== undefined && failure.outcome !== 'not-applied');
}
