import type { Failure } from '../combinations/call.ts';
import { allLeftovers } from '../combinations/leftovers.ts';
import { type Exception, listedOutcomes } from './manual.ts';
import type { Interruption } from './script.ts';
import type { Made, SweepWorld } from './sweep-world.ts';

/** The codes that an interruption explains. A call survives a move. */
const codesOf: Readonly<Record<Interruption, readonly string[]>> = {
  'lost answer': [],
  'late request': [],
  return: [],
  outage: ['TIMEOUT', 'SESSION_EXPIRED', 'LOCK_LOST', 'FENCED', 'CONNECTION', 'NOT_READY'],
  'grace period': ['SHUTTING_DOWN'],
  restore: ['EVENTS_LOST', 'CONNECTION'],
};

/** Judges a call at the end of the run, when nothing of it is under way any more. */
export function checkCall(world: SweepWorld, made: Made, interruption: Interruption | undefined): void {
  const { journal } = world;
  const { attempt, call, result } = made;
  const effects = attempt.effects?.();
  const mayRepeat = interruption === 'outage' && allows(made, 'ownsAgain');
  if (effects !== undefined && effects > 1 && !mayRepeat)
    journal.violate('acts-twice', `${call.name} has acted ${effects} times`);
  if (call.failure !== undefined) {
    checkCode(world, made, call.failure, interruption);
    checkOutcome(world, made, call.failure);
  }
  if (result === undefined) return;
  if (attempt.failsWith !== undefined)
    journal.violate('wrong-result', `${call.name} does not fail with ${attempt.failsWith}`);
  const wrong = attempt.wrongResult?.(result.value) ?? false;
  if (wrong !== false)
    journal.violate(effects === undefined ? 'incomplete-read' : 'wrong-result', `${call.name} ${wrong}`);
  if (effects === undefined) return;
  if (effects !== made.effectsAtEnd) journal.violate('acts-late', `${call.name} has acted after it resolved`);
  const claim = attempt.claims === undefined || attempt.claims(result.value);
  // The table is seen after each entry, so a change is missed if the rival overwrites it in the same one.
  const mayBeHidden = claim === true && made.metRival === true && 'survives' in attempt;
  if (claim !== undefined && claim !== effects > 0 && !mayBeHidden)
    journal.violate(
      'wrong-result',
      `${call.name} says that it has ${claim ? '' : 'not '}acted, but did so ${effects} times`,
    );
}

function checkCode(world: SweepWorld, made: Made, failure: Failure, interruption: Interruption | undefined): void {
  const { journal } = world;
  const { attempt, call } = made;
  const { code, message } = failure;
  journal.count(`error: ${code}`);
  if (code === 'SHUTTING_DOWN' && made.mustFinish === true)
    return journal.violate('work-broken-off', `${call.name} is refused in the grace period: ${message}`);
  const { stoppedWith = [] } = attempt;
  const isStopped = made.metRival === true && (stoppedWith === 'any code' || stoppedWith.includes(code));
  const isDisconnected = interruption !== undefined && code === 'CONNECTION' && allows(made, 'failsWhenDisconnected');
  const isLate = code === 'EVENTS_LOST' && failure.message.includes('before a node named the start');
  if (isLate && interruption === 'outage' && allows(made, 'startsLate')) return;
  if (allows(made, 'refusesTransfer') && missesSuccessor(world, made, failure, interruption)) return;
  // Work passes on the error of a call that it makes, and that call is judged by itself.
  const isPassedOn = world.made.some((inner) => inner.call.began > call.began && inner.call.failure?.code === code);
  const isExplained = interruption !== undefined && codesOf[interruption].includes(code);
  if (code === attempt.failsWith || isStopped || isDisconnected || isPassedOn || isExplained) return;
  journal.violate('wrong-error', `${call.name} has no reason to fail with ${code}: ${message}`);
}

/** Whether a transfer has failed only because the interruption has kept the leader and its successor apart. */
function missesSuccessor(
  world: SweepWorld,
  { attempt }: Made,
  failure: Failure,
  interruption: Interruption | undefined,
): boolean {
  const { code, message, outcome } = failure;
  if (code !== 'NOT_READY' || (interruption !== 'lost answer' && interruption !== 'late request')) return false;
  // No successor answers the poll.
  if (/the leader stays, because \S+ does not answer(, and \S+ does not answer)*$/.test(message))
    return attempt.effects?.() === 0;
  // The order to take over, or the successor's request for votes, arrives only after the call has settled.
  return world.isElectionLate && message.includes('has not taken over in time') && outcome === 'unknown';
}

function checkOutcome(world: SweepWorld, { attempt, call }: Made, { code, outcome }: Failure): void {
  const { journal } = world;
  const effects = attempt.effects?.() ?? 0;
  const text = `${call.name} fails with ${code} (${outcome})`;
  // A RangeError has no outcome. It says that the call was wrong, so nothing may have happened.
  if (code === 'INVALID_ARGUMENT' && outcome === undefined) {
    if (effects > 0) journal.violate('wrong-outcome', `${text}, but has acted`);
    return;
  }
  const hasWorked = attempt.hasWorked?.() === true;
  if (listedOutcomes(code)?.includes(hasWorked ? 'not-applied' : String(outcome)) !== true)
    journal.violate('unlisted-error', `${text}, which docs/errors.md does not list`);
  if (hasWorked && outcome !== 'unknown') journal.violate('wrong-outcome', `${text} after its work has begun`);
  if (outcome === 'not-applied' && effects > 0) journal.violate('wrong-outcome', `${text}, but has acted`);
  const { host } = call.process;
  const wasGranted = world.history.events.some(({ event, label }) => event.kind === 'granted' && label === host);
  if (outcome === 'applied' && effects === 0 && !wasGranted)
    journal.violate('wrong-outcome', `${text}, but has not acted`);
}

/** What is held or queued, although all calls have settled and all handles are released. */
export function leftovers(world: SweepWorld): readonly string[] {
  const isAllowed = (exception: Exception, is: (made: Made) => boolean = () => true): boolean =>
    world.made.some((made) => allows(made, exception) && is(made));
  const mayBeAttached = isAllowed('attachedWithoutHandle', ({ call }) => call.mayActAfter(Number.POSITIVE_INFINITY));
  const withoutSession = world.history.table.views
    .list()
    .filter(({ holders }) => holders.some(({ session }) => session === 0))
    .map(({ name }) => `${name} is held without a session`);
  return [...(mayBeAttached ? [] : allLeftovers(world)), ...(isAllowed('outlivesSession') ? [] : withoutSession)];
}

const allows = ({ attempt }: Made, exception: Exception): boolean => attempt.exceptions?.includes(exception) === true;
