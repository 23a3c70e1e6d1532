import { type Query, wholeSession } from '../../src/gateway/index.ts';
import type { HolderView } from '../../src/index.ts';
import type { Call } from './call.ts';
import type { Hold } from './hold.ts';
import type { Process } from './process.ts';
import type { ScenarioWorld } from './scenario-world.ts';

/**
 * What the cluster has for any process, although none of its calls or handles needs it. A clean-up may follow its call, so
 * random scenarios ask only once all is quiet.
 */
export const allLeftovers = (world: ScenarioWorld): readonly string[] =>
  world.processes.flatMap((process) => leftoversOf(world, process));

/** For scripted calls without a fault or a rival call: nothing that only this call needed is left when it has settled. */
export function checkSettled(world: ScenarioWorld, call: Call): void {
  const [leftover] = leftoversOf(world, call.process);
  if (leftover === undefined || world.wasDisturbed) return;
  world.journal.violate('left-by-call', `${call.name} (${call.kind}) has settled; ${leftover}`);
}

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

/** Each pending call explains one request or unknown hold of each of its locks. */
function leftoversOf(world: ScenarioWorld, process: Process): readonly string[] {
  const { views } = world.probe;
  // A `close` rejects the other calls, and cleans up for all of them.
  const isClosing = pendingCalls(world, process).some(({ kind }) => kind === 'close');
  if (views === undefined || process.end === 'killed' || isClosing) return [];
  const pending = pendingRequests(world, process);
  return views.list().flatMap(({ name, holders, waiting }) => {
    const calls = pending.filter((call) => concerns(call, name));
    const holds = world.holds.filter((hold) => hold.process === process && hold.lock === name);
    const left: string[] = [];
    let unknown = 0;
    for (const holder of holders.filter((each) => each.label === process.host && !outlivesCalls(world, each))) {
      const entries = holds.filter(({ token }) => token === holder.token);
      if (entries.length === 0) unknown += Number(!holds.some(mayBeUpgraded));
      else if (!isNeeded(entries, calls)) left.push(`the cluster still has ${entries[0]?.name}`);
    }
    const queue = waiting === 0 ? [] : (views.inspect(name)?.queue ?? []);
    const claims = unknown + queue.filter((waiter) => waiter.label === process.host).length;
    if (claims > calls.length)
      left.push(`${process.name} has ${claims} holds or requests of ${name} for ${calls.length} calls`);
    return left;
  });
}

/** `entries`: the handles of one hold. A further entry or turn may be on its way to its caller. */
function isNeeded(entries: readonly Hold[], calls: readonly Call[]): boolean {
  if (entries.some(({ isLost }) => isLost)) return false;
  return (
    entries.some(({ isSettled }) => !isSettled) || calls.some(({ terms }) => terms.reentrant || terms.localHandOff)
  );
}

/** The cluster shows the new token of an upgrade before the handle does. */
const mayBeUpgraded = ({ upgrades, isSettled }: Hold): boolean => upgrades.length > 0 && !isSettled;

/** A sticky hold stays when it is lost, and so does a hold that was attached after its caller had given up. */
function outlivesCalls({ tickets, holds }: ScenarioWorld, { session, sticky, token, metadata }: HolderView): boolean {
  if (session === 0) return true;
  if (sticky && holds.some((hold) => hold.token === token && hold.isLost)) return true;
  const attaches = tickets.find(({ request }) => request.name === metadata)?.attaches ?? [];
  return attaches.some(({ failure }) => failure !== undefined && failure.outcome !== 'not-applied');
}
