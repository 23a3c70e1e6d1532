import { maxHoldMargin } from '../../src/session/index.ts';
import { Call, type CallPlan, type Failure, failureOf, slackMs } from './call.ts';
import { mayShareErrorOf } from './flights.ts';
import type { Hold } from './hold.ts';
import { mayBeForced } from './hold-rules.ts';
import { partitionLocks } from './partitions.ts';
import type { Process } from './process.ts';
import type { ScenarioWorld } from './scenario-world.ts';

/** How to make a call, and what to do with its result. */
export interface CallScript<T> extends CallPlan {
  /** For the journal. */
  readonly text: string;
  /** Its time limit in milliseconds, if it has one. */
  readonly limitMs?: number | undefined;
  readonly start: (call: Call) => Promise<T>;
  readonly resolved?: (value: T, call: Call) => void;
  readonly rejected?: (failure: Failure, call: Call) => void;
}

/** Makes a call, and checks that it settles in time, and fails only for a reason. */
export function makeCall<T>(world: ScenarioWorld, process: Process, script: CallScript<T>): Call {
  const { journal } = world;
  const call = new Call(journal, process, `call ${world.calls.length + 1}`, script);
  const { limitMs } = script;
  const dueAt = world.now + (script.terms?.timeout ?? limitMs ?? Number.POSITIVE_INFINITY);
  world.calls.push(call);
  journal.note(`${call.name}: ${process.name} ${script.text}`);
  if (limitMs !== undefined) call.dueIn(limitMs + graceOf(world, call), 'late-timeout');
  if (process.closingSince !== undefined) expectRefusal(world, call);
  const end = (failure: Failure | undefined): void => {
    call.checkDue();
    call.ended = journal.moment();
    call.failure = failure;
    journal.count('answer');
    if (failure === undefined) return journal.observe(`${call.name} resolves`);
    journal.observe(`${call.name} rejects with ${failure.code} (${failure.outcome}): ${failure.message}`);
    checkFailure(world, call, failure, world.now >= dueAt - 1e-3);
    script.rejected?.(failure, call);
  };
  const { localOwner } = call.terms;
  const start = (): Promise<T> => script.start(call);
  world
    .inContext(call.name, () => (localOwner === undefined ? start() : process.provider.withOwner(localOwner, start)))
    .then(
      (value) => {
        end(undefined);
        script.resolved?.(value, call);
      },
      (error: unknown) => end(failureOf(error)),
    )
    .catch((error: unknown) => journal.violate('exception', String(Object(error).stack)));
  return call;
}

export function abortCall(world: ScenarioWorld, call: Call): void {
  if (!call.isPending || call.signal.aborted) return;
  world.journal.note(`${call.name} is aborted`);
  if (!call.hasWorked || call.kind === 'lead') call.dueIn(graceOf(world, call), 'late-abort');
  call.abort();
}

/** The process of this call is closing. It still serves the owners that hold locks. */
export function expectRefusal(world: ScenarioWorld, call: Call): void {
  // A worker of partitions is no step of other work.
  call.continuesWork ||= call.kind !== 'partitions' && mayOwnerHold(world, call);
  if (!call.isRequest || call.hasWorked || call.continuesWork) return;
  // A flight reads first, which a client gives up after 10 s.
  if (call.kind === 'flight') return call.dueIn(10_000 + slackMs, 'late-close');
  // A tick may have its lock already.
  call.dueIn(call.kind === 'tick' ? 2 * world.ttlMs : graceOf(world, call), 'late-close');
}

function mayOwnerHold({ holds, calls, probe }: ScenarioWorld, call: Call): boolean {
  const { process, asksFor: owner } = call;
  if (owner === undefined) return false;
  const isOwn = (other: Call): boolean => other !== call && other.holdsFor(process, owner);
  // A grant can be on its way to the caller, and a tick has its lock before its work begins.
  const isGranted = ({ kind, names, terms }: Call): boolean => {
    const locks = kind === 'partitions' ? partitionLocks : names;
    const holders = locks.flatMap((name) => probe.views?.inspect(name)?.holders ?? []);
    return holders.some((holder) => holder.owner === (terms.owner ?? null) && holder.label === process.host);
  };
  if (calls.some((other) => isOwn(other) && other.isPending && !other.hasWorked && isGranted(other))) return true;
  return holds.some((hold) => isOwn(hold.call) && !hold.isReleased && !hold.isLost);
}

/** The calls under whose locks the owner of this call has worked since before it, and still does. */
export function workOfOwner(
  { holds, partitions }: ScenarioWorld,
  { process, asksFor: owner, began }: Call,
): readonly Call[] {
  if (owner === undefined) return [];
  const working = holds.filter((hold) => hold.isInUse && hold.granted < began).map(({ call }) => call);
  return [...working, ...partitions.owningSince(began)].filter((call) => call.holdsFor(process, owner));
}

/**
 * How long a call may go on after it should end. An election may have to resign. A tick may have to finish its one attempt,
 * or to write its register before the work. A worker releases its partitions and then its membership, and in an outage each
 * release waits for one TTL.
 */
function graceOf({ ttlMs }: ScenarioWorld, { kind, names, terms }: Call): number {
  if (kind === 'lead') return ttlMs + slackMs;
  if (kind === 'partitions') return 2 * ttlMs + slackMs;
  return kind === 'tick' && (names.includes('y') || terms.timeout === 0) ? 2 * ttlMs + slackMs : slackMs;
}

/** With local hand-off, a caller joins the request of an earlier one. The refusal of that request can be on its way by then. */
const mayShareRequestOf = (call: Call, earlier: Call): boolean =>
  call.terms.localHandOff === true &&
  earlier.terms.localHandOff === true &&
  earlier.process === call.process &&
  earlier.names[0] === call.names[0] &&
  !(earlier.hasWorked || earlier.isWorking) &&
  (earlier.isPending || earlier.failure !== undefined) &&
  earlier.began < call.began &&
  (earlier.ended ?? Number.POSITIVE_INFINITY) > call.began;

/** Checks an error of the call, or one that it has passed to a callback. */
export function checkFailure(world: ScenarioWorld, call: Call, failure: Failure, isTimeUp: boolean): void {
  const { journal } = world;
  const { code, outcome, cause } = failure;
  if (call.process.end === 'killed') return;
  journal.count(`error: ${code}`);
  if (code === 'CANCELLED' || code === 'TIMEOUT') journal.count(`given up: ${outcome}`);
  const isShared = (runner: Call): boolean => mayShareErrorOf(call, runner) && hasReason(world, runner, code, false);
  const isSessionOver = mayCloseUnanswered(world, call) || world.mayLoseSession(call.process);
  const isUnconfirmed = isSessionOver && failure.message.includes('was not confirmed before its session ended');
  if (isUnconfirmed) journal.count('release that its session leaves unconfirmed');
  const mayStay = isStickyUse(call) && world.wasDisturbed && failure.message.includes('was not confirmed within');
  const isMissed = hasMissedItsHold(world, call, failure);
  if (isMissed) journal.count('reentry that misses its hold');
  const isStale = code === 'LOCK_LOST' && outcome === 'not-applied' && call.followsLoss;
  if (isStale) journal.count('reentry after a loss');
  const sharesRefusal = (earlier: Call): boolean =>
    mayShareRequestOf(call, earlier) && world.sessions.hasRefusedLockOf(earlier, failure.message);
  const isLimited =
    code === 'LIMIT_EXCEEDED' &&
    (world.sessions.explainsRefusal(call, failure.message) || world.calls.some(sharesRefusal));
  if (
    !isMissed &&
    !isStale &&
    !isLimited &&
    !hasStartedLate(world, call, failure) &&
    !hasReason(world, call, code, isTimeUp || isUnconfirmed || mayStay) &&
    !world.calls.some(isShared)
  ) {
    journal.violate('wrong-error', `${call.name} (${call.kind}) has no reason to fail with ${code}`);
  }
  if (outcome === 'not-applied' && call.hasWorked && ['use', 'tick', 'flight'].includes(call.kind)) {
    journal.violate('wrong-outcome', `the work of ${call.name} has run, but its ${code} says not-applied`);
  }
  if (code === 'SHUTTING_DOWN' && call.isRequest && call.kind !== 'partitions' && workOfOwner(world, call).length > 0) {
    journal.violate('work-broken-off', `${call.name} is refused, although its owner holds a lock`);
  }
  if (code === 'DEADLOCK' && call.isRequest && !mayWaitForItself(world, call)) {
    journal.violate('false-deadlock', `the owner of ${call.name} holds and awaits nothing else`);
  }
  const saysBusy = code === 'TIMEOUT' && outcome === 'not-applied' && cause === undefined && call.isRequest;
  const isRival = (other: Call): boolean => other !== call && other.names.some((name) => call.names.includes(name));
  if (saysBusy && !world.calls.some(isRival)) {
    journal.violate('false-busy', `the TIMEOUT of ${call.name} has no cause, but nobody else has asked for the lock`);
  }
}

export const isStickyUse = ({ kind, terms }: Call): boolean => kind === 'use' && terms.transfer === 'sticky';

/**
 * Whether the close of its process can leave this release without an answer. Without a fault, that takes a move:
 *
 *   1. A client sends the release and the close of its session.
 *   2. It moves to a better node, and drops the connection on which the answers would come.
 *   3. The session has ended, so the release cannot be repeated.
 */
function mayCloseUnanswered(world: ScenarioWorld, call: Call): boolean {
  return call.process.closingSince !== undefined && (world.wasDisturbed || world.movedWhileClosing.has(call));
}

function hasReason(world: ScenarioWorld, call: Call, code: string, isTimeUp: boolean): boolean {
  // leases.ts compares these with the state of the hold.
  if (call.kind === 'extend' && ['INVALID_ARGUMENT', 'NOT_HELD', 'LOCK_LOST'].includes(code)) return true;
  if (call.kind === 'extend' && code === 'TIMEOUT') return world.wasDisturbed;
  const converts = call.converted !== undefined;
  // The end of the session is a loss, unless the caller has released the hold.
  const needsLoss = call.converted?.isEnding === false;
  const hasHold = converts || call.kind === 'release' || call.hasWorked;
  switch (code) {
    case 'CANCELLED':
      return call.signal.aborted || call.isWithdrawn;
    case 'TIMEOUT':
      return isTimeUp || ((call.kind === 'tick' || (call.kind === 'flight' && call.hasWorked)) && world.wasDisturbed);
    case 'SHUTTING_DOWN':
      return call.process.closingSince !== undefined && !needsLoss;
    case 'SESSION_EXPIRED':
      return world.mayLoseSession(call.process) && !needsLoss;
    case 'CONNECTION':
    case 'NOT_READY':
      return world.wasDisturbed && ['tick', 'query', 'read events', 'close session'].includes(call.kind);
    case 'LOCK_LOST':
      return hasHold || ['use', 'tick', 'lead'].includes(call.kind);
    case 'AbortError':
      return call.kind === 'web lock';
    case 'WORK_FAILED':
      return call.hasWorked && call.terms.fails !== undefined;
    case 'NOT_HELD':
      return converts || call.kind === 'attach';
    case 'DEADLOCK':
      return converts || call.terms.owner !== undefined;
    default:
      return false;
  }
}

/** Whether a reader of events has failed because a session of its client has ended before a node named its start. */
function hasStartedLate(world: ScenarioWorld, call: Call, { code, message }: Failure): boolean {
  const isLate = code === 'EVENTS_LOST' && message.includes('before a node named the start');
  return isLate && call.kind === 'read events' && world.mayLoseSession(call.process);
}

/** Whether a reentry has failed because its hold is lost, or because a fault has let the release of that hold overtake it. */
function hasMissedItsHold(world: ScenarioWorld, call: Call, { code, message }: Failure): boolean {
  const handles = world.holds.filter((hold) => hold.process === call.process && hold.token === call.enters?.token);
  if (handles.length === 0) return code === 'LOCK_LOST' && hasMetLostHold(world, call);
  if (handles.some(({ isLost }) => isLost)) return code === 'LOCK_LOST';
  const isReleased = handles.every(({ isEnding }) => isEnding);
  const blamesJump = isReleased && message.includes('the clocks jumped');
  // The answer to the reentry can come before the news of the loss, or after the last release.
  const mayBeEnded = handles.some((hold) => {
    const hasJumped = hold.call.terms.maxHold !== undefined && hold.process.jumpedAtMs >= hold.grantedAtMs;
    return (blamesJump && hasJumped) || mayBeForced(world, hold) || mayBeOverdue(world, hold);
  });
  if (code === 'LOCK_LOST') return mayBeEnded;
  return code === 'NOT_HELD' && isReleased && (mayBeEnded || world.wasDisturbed);
}

/**
 * Whether a reentry that was called just as the work of a `use` ended has found that hold lost. Either the release noticed the
 * loss at once, or the signal of the hold never aborts:
 *
 *   1. The reentry is called, and `use` releases the hold some microtasks later.
 *   2. The hold becomes overdue before the reentry is answered. A block can cause that, and so can one round trip.
 */
function hasMetLostHold(world: ScenarioWorld, { mayEnter }: Call): boolean {
  const hold = world.holds.find((each) => each === mayEnter);
  if (hold === undefined) return false;
  const isReleaseConfirmed = hold.over !== undefined && !hold.isLost && !hold.isReportedLost;
  return hold.lostAtMs === hold.endedAtMs || (!isReleaseConfirmed && mayBeOverdue(world, hold));
}

function mayBeOverdue({ now, ttlMs }: ScenarioWorld, { call, grantedAtMs }: Hold): boolean {
  const { maxHold } = call.terms;
  return maxHold !== undefined && now - grantedAtMs >= maxHold - maxHoldMargin(maxHold, ttlMs) - slackMs;
}

/** Whether the cluster can rightly count another hold or request for the owner of this call. A lost hold is none. */
function mayWaitForItself({ calls, holds }: ScenarioWorld, call: Call): boolean {
  const { owner } = call.terms;
  const isOpen = (other: Call): boolean => {
    // The owner goes with a ticket to another process, and the shared owner is in all of them.
    if (other.terms.transfer !== undefined || other.process !== call.process) return true;
    // An election does not say whether its last request has been withdrawn.
    if (other.kind === 'lead') return true;
    const hadExpired = other.failure?.code === 'SESSION_EXPIRED' && (other.ended ?? 0) < call.began;
    return !hadExpired && other.mayActAfter(call.began);
  };
  return (
    calls.some((other) => other !== call && other.terms.owner === owner && isOpen(other)) ||
    holds.some((hold) => {
      if (hold.call.terms.owner !== owner || (hold.call === call && hold.isLost)) return false;
      return (hold.over ?? Number.POSITIVE_INFINITY) > call.began;
    })
  );
}
