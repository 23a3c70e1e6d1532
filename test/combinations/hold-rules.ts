import { SemaphoreHandle } from '../../src/index.ts';
import type { Call, Failure } from './call.ts';
import type { Grant, Hold } from './hold.ts';
import type { ScenarioWorld } from './scenario-world.ts';

/** The permits of the semaphore. */
export const permitsMax = 3;

/** A process has seen a new hold, or the upgrade of one. `call` has asked for that. */
export function checkGrant(world: ScenarioWorld, hold: Hold, call: Call): void {
  const { journal, holds, grants } = world;
  const grant: Grant = { hold, token: hold.token, mode: hold.mode, atMs: world.now, moment: journal.moment() };
  journal.observe(`${hold.name}: ${hold.process.name} has ${hold.lock} (${hold.mode}) with token ${hold.token}`);
  // An entry or turn has the token of a hold that may be older than its request.
  const isShared = call.terms.reentrant === true || call.terms.localHandOff === true;
  const newer = grants.find(({ token, moment }) => moment < call.began && token >= hold.token);
  if (newer !== undefined && !isShared) {
    journal.violate(
      'token-order',
      `${hold.name} has no higher token than ${newer.hold.name}, which came before its call`,
    );
  }
  if (call.enters !== undefined && call.enters.token !== hold.token)
    journal.violate('stray-entry', `${hold.name} is a new hold, but was to enter that with token ${call.enters.token}`);
  if (call.followsLostWork)
    journal.violate('stray-entry', `${hold.name} is granted to an owner whose work has lost that lock`);
  grants.push(grant);
  world.leases.resolved(
    world.leases.begin({ kind: 'lock', name: hold.lock, id: undefined, from: world.now }),
    world.now,
    { fencingToken: hold.token, remaining: () => 0 },
  );
  for (const other of holds) {
    if (other === hold || other.lock !== hold.lock) continue;
    if (other.token === hold.token) checkSameToken(world, hold, other);
    if (!other.isSupersededBy(grant)) continue;
    poll(world, other);
    checkLockDelay(world, other, grant);
    checkBranches(world, other, grant);
  }
  if (supersededAt(world, hold) !== undefined) poll(world, hold);
  if (hold.mode === 'permits') checkPermits(world);
}

/** Reads `isHeld`, and checks that it may be true. A stopped process is not asked, unless only its application is blocked. */
export function poll(world: ScenarioWorld, hold: Hold): boolean {
  const { journal } = world;
  const { process } = hold;
  if ((process.isStopped && !(process.isBlocked && process.canAct)) || hold.handle === undefined) return false;
  if (!hold.handle.isHeld) {
    if (hold.isInUse) journal.count('hold in doubt');
    if (hold.isInUse && process.isBlocked && !world.mayLoseSession(process))
      journal.violate('needless-loss', `${hold.name} is in doubt, although its process was only blocked`);
    return false;
  }
  if (process.blockedMs > world.ttlMs) journal.count('held in a block beyond the TTL');
  if (process.thread?.revoked.has(hold.token) === true)
    journal.violate('revocation-unseen', `${hold.name} says that it is held, but its thread knows better`);
  const superseded = supersededAt(world, hold);
  if (hold.isReleased || hold.isLost) journal.violate('held-after-end', `${hold.name} says that it is held`);
  if (superseded !== undefined && !mayBeForced(world, hold)) {
    journal.violate('two-holders', `${hold.name} says that it is held, but a later holder has had ${hold.lock}`);
  } else if (superseded !== undefined) journal.count('forced holder does not know yet');
  if (world.now > (endedAt(world, hold) ?? Number.POSITIVE_INFINITY) + world.ttlMs) {
    journal.violate('forced-loss-unnoticed', `${hold.name} says that it is held, a session TTL after its end`);
  }
  const maxHold = Math.max(
    ...possibleOrigins(world, hold).map(({ terms }) => terms.maxHold ?? Number.POSITIVE_INFINITY),
  );
  const [first = hold] = world.holds.filter(({ token }) => token === hold.token);
  if (world.now > Math.max(first.grantedAtMs + maxHold, extendedUntil(world, hold)))
    journal.violate('max-hold', `${hold.name} is held beyond its maxHold`);
  hold.heldAtMs = world.now;
  return true;
}

/** The latest end of any extension of this hold, through whichever of its entries. */
export function extendedUntil({ holds }: ScenarioWorld, { token }: Hold): number {
  const extensions = holds.flatMap((each) => (each.token === token ? [...each.extensions] : []));
  return Math.max(...extensions.map(({ ms, settledAtMs }) => settledAtMs + ms));
}

/** Since when another process knows that the cluster has ended this hold. */
export const endedAt = (world: ScenarioWorld, hold: Hold): number | undefined =>
  hold.forcedAtMs ?? supersededAt(world, hold);

/** Whether an operator or a transfer may have ended it. Only then may its holder learn of the end after others. */
export function mayBeForced({ calls }: ScenarioWorld, hold: Hold): boolean {
  // A turn can belong to a hold that is older than its request.
  const began = hold.call.terms.localHandOff ? 0 : hold.call.began;
  return calls.some(
    (call) =>
      call !== hold.call &&
      (call.kind === 'close session' || (forcing.includes(call.kind) && call.names.includes(hold.lock))) &&
      call.mayActAfter(began),
  );
}

const forcing: readonly Call['kind'][] = ['force release', 'steal', 'attach'];

/** The signal of the hold has aborted with a loss. */
export function checkLoss(world: ScenarioWorld, hold: Hold): void {
  const { journal, calls } = world;
  const reason = hold.lossReason;
  // A flight asks for one lock for several callers, but the limit must be that of the caller who runs.
  const origins = hold.call.kind === 'flight' ? [hold.call] : calls;
  const reasons: Readonly<Record<string, boolean>> = {
    deadline: world.mayLoseSession(hold.process),
    session: world.mayLoseSession(hold.process) || mayBeForced(world, hold),
    overdue: origins.some(({ names, terms }) => names.includes(hold.lock) && terms.maxHold !== undefined),
    forced: mayBeForced(world, hold),
    'handed-over': mayBeForced(world, hold),
    closed: hold.process.closingSince !== undefined,
    failed: hold.process.end === 'killed',
  };
  if (reasons[reason ?? ''] !== true)
    journal.violate('needless-loss', `nothing explains the loss of ${hold.name} (${reason})`);
}

/**
 * Call it when the caller gives up these holds, and the returned function with the result of the call that releases them.
 * That result must be a loss if the signal says so, or if another holder has had the lock before the release.
 */
export function expectResult(world: ScenarioWorld, holds: readonly Hold[]): (failure: Failure | undefined) => void {
  const { journal } = world;
  const releasedAt = world.now;
  const superseded = holds.filter((hold) => endedAt(world, hold) !== undefined);
  // Reading a handle compares the clocks, which the release must do by itself in the other scenarios.
  const leftMs = world.scenario.polls ? Math.min(...holds.map(({ handle }) => handle?.remaining() ?? 0)) : 0;
  // A tick writes its register before it releases.
  const isInTime = leftMs > 0 && holds[0]?.call.kind !== 'tick';
  // After a fault, the session can end before the answer: by a close, or after its deadline.
  const mayLackAnswer = ({ process, token }: Hold): boolean => {
    if (!world.hadFaults || world.probe.toldRevoked.has(token)) return false;
    const isOwnClose = process.closingSince !== undefined && (world.probe.toldEnds.get(token) ?? 'closed') === 'closed';
    return isOwnClose || world.now >= releasedAt + (leftMs || world.ttlMs / 2);
  };
  const isBounded = world.calls.some(({ terms }) => terms.maxHold !== undefined);
  return (failure) => {
    const isUntouched = (hold: Hold): boolean =>
      !hold.isLost && !mayBeForced(world, hold) && hold.process.end !== 'killed';
    if (isInTime && holds.every(isUntouched)) {
      if (holds[0]?.process.closingSince !== undefined) journal.count('release that meets a close');
      if (
        failure?.code === 'LOCK_LOST' &&
        !(isBounded && /maximum hold|no such hold|was bounded/.test(failure.message))
      )
        journal.violate('loss-after-release', `${holds[0]?.name} was released in time, but is reported as lost`);
    }
    if (failure === undefined || failure.code === 'LOCK_LOST') {
      const isConfirmed = world.now < releasedAt + world.ttlMs;
      if (isConfirmed) for (const hold of holds) hold.over ??= journal.moment();
    }
    if (failure?.code === 'LOCK_LOST') for (const hold of holds) hold.isReportedLost = true;
    if (failure?.code === 'LOCK_LOST' || failure?.code === 'AbortError') return journal.count('release reports a loss');
    // A holder that is not told of a forced release can pass the lock on, or wait in vain for the answer to its release.
    const cannotKnow = (hold: Hold): boolean =>
      mayBeForced(world, hold) &&
      (hold.call.terms.localHandOff === true || world.now >= releasedAt + world.ttlMs - 1 || mayLackAnswer(hold));
    const lost = holds.find((hold) => hold.isLost || (superseded.includes(hold) && !cannotKnow(hold)));
    if (lost === undefined || lost.process.end === 'killed') return;
    journal.violate(
      failure === undefined ? 'hidden-loss' : 'disguised-loss',
      `${lost.name} was lost, but its ${lost.call.kind} ends with ${failure?.code ?? 'success'}`,
    );
  };
}

const supersededAt = ({ grants }: ScenarioWorld, hold: Hold): number | undefined =>
  grants.find((grant) => hold.isSupersededBy(grant))?.atMs;

/** The requests whose options the hold may have. A reentrant request can enter the hold of any other one of its owner. */
function possibleOrigins({ calls }: ScenarioWorld, hold: Hold): readonly Call[] {
  const { reentrant, owner } = hold.call.terms;
  if (!reentrant) return [hold.call];
  return calls.filter(
    ({ began, terms, names }) => began < hold.granted && terms.owner === owner && names.includes(hold.lock),
  );
}

function checkSameToken(world: ScenarioWorld, hold: Hold, earlier: Hold): void {
  const { journal } = world;
  const [terms, others] = [hold.call.terms, earlier.call.terms];
  const isEntry = (terms.reentrant || others.reentrant) && terms.owner === others.owner;
  const isTurn = terms.localHandOff && others.localHandOff && hold.turn > earlier.turn;
  if (hold.process !== earlier.process || !(isEntry || isTurn)) {
    journal.violate('token-order', `${hold.name} has the token of ${earlier.name}, but is no further entry or turn`);
  }
  journal.count(isTurn ? 'further turn' : 'further entry');
  if (earlier.isEnding && !isTurn) journal.count('entry after the release of another');
  if (earlier.lostAtMs === undefined) return;
  if (poll(world, hold))
    journal.violate('held-after-end', `${hold.name} is held with the token of the lost ${earlier.name}`);
  if (earlier.lossReason === 'overdue' && earlier.lostAtMs < world.now) {
    journal.violate('overdue-entry', `${hold.name} has entered ${earlier.name}, which was overdue`);
  }
}

/** Work that has just ended under a hold that the cluster had ended before needs some microtasks to learn that. */
function checkBranches(world: ScenarioWorld, former: Hold, next: Grant): void {
  if (former.branches.length === 0) return;
  if (former.endedAtMs === world.now && (mayBeForced(world, former) || former.process.wasEverStopped)) return;
  world.journal.count('grant after work that has left branches');
  if (former.branches.every(({ aborted }) => aborted)) return;
  world.journal.violate('branch-goes-on', `a branch of the work of ${former.name} runs beside ${next.hold.name}`);
}

/** A forced release can end a delay. */
function checkLockDelay(world: ScenarioWorld, former: Hold, next: Grant): void {
  const delayMs = Math.min(...possibleOrigins(world, former).map(({ terms }) => terms.lockDelay ?? 0));
  if (delayMs === 0 || mayBeForced(world, former)) return;
  if (!former.isLost && former.isEnding) return;
  world.journal.count('grant after a lock delay');
  const earlyMs = former.heldAtMs + delayMs - next.atMs;
  if (earlyMs < 1) return;
  world.journal.violate(
    'lock-delay',
    `${next.hold.name} is granted ${Math.ceil(earlyMs)} ms before the delay of ${former.name} ends`,
  );
}

function checkPermits(world: ScenarioWorld): void {
  let permits = 0;
  for (const hold of world.holds) {
    const { handle } = hold;
    if (handle instanceof SemaphoreHandle && !mayBeForced(world, hold) && poll(world, hold)) permits += handle.permits;
  }
  if (permits > permitsMax) world.journal.violate('two-holders', `${permits} of ${permitsMax} permits are held`);
}
