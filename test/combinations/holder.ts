import type { WebLock } from '../../src/facades/web-locks.ts';
import { CompositeHandle, type LockHandle } from '../../src/index.ts';
import { type Call, type Failure, slackMs, WorkError } from './call.ts';
import { isStickyUse, makeCall, workOfOwner } from './call-rules.ts';
import { Hold } from './hold.ts';
import { checkGrant, checkLoss, expectResult, poll } from './hold-rules.ts';
import type { ScenarioWorld } from './scenario-world.ts';

/** What a caller is given with a grant. */
export type Given = LockHandle | CompositeHandle | WebLock;

/** What a caller does in its listener for `lost`. */
export type LossReaction = (hold: Hold) => void;

/** The caller has a handle, which it releases itself. `release`: another way to do that. */
export function keep(
  world: ScenarioWorld,
  call: Call,
  handle: LockHandle | CompositeHandle,
  { onLost, release }: { readonly onLost?: LossReaction; readonly release?: () => Promise<void> } = {},
): void {
  const holds = receive(world, call, handle, onLost);
  endWith(world, holds, () => {
    const check = expectResult(world, holds);
    const settled = (failure: Failure | undefined): void => {
      for (const hold of holds) hold.isSettled = true;
      check(failure);
    };
    makeCall(world, call.process, {
      kind: 'release',
      names: [],
      text: `releases ${holds[0]?.name}`,
      limitMs: world.ttlMs,
      start: release ?? (() => handle.release()),
      resolved: () => settled(undefined),
      rejected: settled,
    });
    for (const hold of holds) released(world, hold);
  });
}

/** The function that `use`, an election, a tick or a web lock runs under its lock. It lasts until a step ends it. */
export class Work {
  readonly #world: ScenarioWorld;
  readonly #onLost: LossReaction;
  #check: ((failure: Failure | undefined) => void) | undefined;

  constructor(world: ScenarioWorld, onLost: LossReaction) {
    this.#world = world;
    this.#onLost = onLost;
  }

  /** `stop`: the work also ends when this aborts. With `fails`, it throws then, and leaves other branches running. */
  run(call: Call, given: Given, stop?: AbortSignal): Promise<void> {
    const world = this.#world;
    world.calledBack(call.name, `function of ${call.kind}`);
    call.beginWork();
    if (given.signal.aborted)
      world.journal.violate('work-without-lock', `the work of ${call.name} begins after its loss`);
    if (call.kind === 'tick' && 'isHeld' in given && !given.isHeld)
      world.journal.violate('work-without-lock', `the work of ${call.name} begins while its lock is in doubt`);
    const holds = receive(world, call, given, this.#onLost);
    if (call.kind === 'web lock') {
      given.signal.addEventListener('abort', () => {
        if (holds[0]?.isLost) call.dueIn(slackMs, 'late-loss', { evenAtWork: true });
      });
    }
    return new Promise((resolve, reject) => {
      endWith(world, holds, () => {
        world.journal.note(`the work of ${call.name} ends`);
        call.isWorking = false;
        const fails = call.terms.fails !== undefined;
        if (call.kind !== 'lead') this.#check = fails ? expectOwnError(world, call) : expectResult(world, holds);
        // A tick writes its register before it releases, and an election goes on.
        if (call.kind !== 'lead')
          call.dueIn((call.kind === 'tick' || call.kind === 'flight' ? 2 : 1) * world.ttlMs + slackMs, 'never-settles');
        for (const hold of holds) withdrawUpgrades(hold);
        for (const hold of holds)
          hold.branches = [...(fails ? [given.signal, hold.signal] : []), ...(stop ? [stop] : [])];
        // The rules of flights throw for them.
        if (!fails || call.kind === 'flight') return resolve();
        world.journal.count(`work throws: ${call.kind}`);
        reject(new WorkError(call));
      });
      stop?.addEventListener('abort', () => holds[0]?.end());
    });
  }

  /** The call has settled. */
  ended(call: Call): void {
    // A flight does not report the result of its release, and one that has published was not lost before.
    if (call.kind !== 'flight') this.#check?.(call.failure);
    if (isStickyUse(call)) checkStickyUse(this.#world, call);
    for (const hold of this.#world.holds.filter((each) => each.call === call)) {
      hold.isSettled = true;
      if (hold.isEnding) released(this.#world, hold);
    }
  }
}

/** The caller gets the error of its work. Only a web lock that is lost rejects before that. */
const expectOwnError =
  ({ journal }: ScenarioWorld, call: Call) =>
  (failure: Failure | undefined): void => {
    if (failure?.code === 'WORK_FAILED' || (call.kind === 'web lock' && failure?.code === 'AbortError')) return;
    journal.violate(
      'wrong-error',
      `the work of ${call.name} has thrown, but it ends with ${failure?.code ?? 'success'}`,
    );
  };

/** Adds a listener for `lost`, which must be called once if the hold is or was lost. */
export function listenForLoss(world: ScenarioWorld, hold: Hold, onLost?: LossReaction): void {
  const { journal } = world;
  const at = hold.lostEvents.push(0) - 1;
  const listener = (): void => {
    world.calledBack(hold.name, 'lost');
    hold.lostEvents[at] = (hold.lostEvents[at] ?? 0) + 1;
    if (hold.lostEvents[at] > 1) return journal.violate('lost-twice', `${hold.name} emits lost again`);
    const entries = world.holds.filter(({ token }) => token === hold.token);
    if (!hold.isLost || entries.some(({ handle }) => handle?.isHeld)) {
      journal.violate(
        'callback-order',
        `${hold.name} emits lost before its signal has aborted and all entries have ended`,
      );
    }
    onLost?.(hold);
  };
  world.inContext(hold.name, () => hold.handle?.on('lost', listener));
}

/** A release or downgrade ends the upgrades that wait. */
export function withdrawUpgrades({ upgrades }: Hold): void {
  for (const upgrade of upgrades) {
    upgrade.isWithdrawn = true;
    upgrade.dueIn(slackMs, 'late-withdrawal');
  }
}

/** No end of a session frees a sticky hold, so only an error can tell the caller that it stays. */
function checkStickyUse({ calls, holds, probe, journal }: ScenarioWorld, call: Call): void {
  // A further entry of its owner rightly keeps the hold.
  const mayEnter = (other: Call): boolean =>
    other.terms.reentrant === true &&
    other.terms.owner === call.terms.owner &&
    other.names[0] === call.names[0] &&
    other.mayActAfter(call.began);
  if (calls.some(mayEnter)) return;
  const stays = ({ lock: name, token }: Hold): boolean => probe.views?.isCurrent({ name, token }) === true;
  const left = holds.find((hold) => hold.call === call && stays(hold));
  if (left === undefined) return;
  if (call.failure === undefined) journal.violate('sticky-hold-stays', `${call.name} resolves, but ${left.name} stays`);
  else if (call.failure.code === 'TIMEOUT') journal.count('use rejects because its sticky hold stays');
}

function receive(world: ScenarioWorld, call: Call, given: Given, onLost: LossReaction | undefined): readonly Hold[] {
  const { journal } = world;
  const { closingSince, runMs } = call.process;
  // The work of a tick begins some time after its grant.
  if (runMs > (closingSince ?? runMs) && !call.continuesWork && call.kind !== 'tick') {
    journal.violate('grant-while-closing', `${call.name} is granted after the call of close`);
  }
  if (call.continuesWork && !call.terms.reentrant) journal.count('further lock in a grace period');
  if (closingSince !== undefined && call.continuesWork) {
    journal.count(`in a grace period, work takes: ${call.kind}`);
    for (const { kind } of workOfOwner(world, call)) journal.count(`in a grace period, work holds: ${kind}`);
  }
  journal.count('grant');
  if (call.process.thread !== undefined) journal.count('grant through a thread');
  journal.count(`grant: ${call.kind}`);
  for (const option of Object.keys(call.terms)) journal.count(`grant with ${option}`);
  if (given instanceof CompositeHandle) journal.count('grant of several locks');
  return (given instanceof CompositeHandle ? given.parts : [given]).map((part) => {
    const hold = new Hold(`hold ${world.holds.length + 1}`, call, part, {
      nowMs: world.now,
      moment: journal.moment(),
    });
    world.holds.push(hold);
    checkGrant(world, hold, call);
    listen(world, hold, onLost);
    return hold;
  });
}

function listen(world: ScenarioWorld, hold: Hold, onLost: LossReaction | undefined): void {
  const { handle, signal, call } = hold;
  if (signal.aborted) {
    world.journal.count('grant that is lost on arrival');
    lost(world, hold);
  } else signal.addEventListener('abort', () => (hold.isLost ? lost(world, hold) : checkAbort(world, hold)));
  if (handle === undefined) return;
  listenForLoss(world, hold, onLost);
  const events = [
    'jeopardy',
    'recovered',
    'revokeRequested',
    ...(call.terms.watches ? ['contended' as const] : []),
  ] as const;
  world.inContext(hold.name, () => {
    for (const event of events) handle.on(event, () => world.calledBack(hold.name, event));
  });
}

function checkAbort({ journal }: ScenarioWorld, { name, call, signal, isEnding }: Hold): void {
  const { name: kind, cause } = signal.reason;
  if (kind === 'AbortError' && isEnding && cause instanceof WorkError && cause.call === call) return;
  journal.violate('needless-abort', `the signal of ${name} aborts, but it is not lost and its work has not thrown`);
}

function lost(world: ScenarioWorld, hold: Hold): void {
  const { journal } = world;
  journal.observe(`${hold.name} is lost: ${hold.lossReason}`);
  journal.count('loss');
  journal.count(`loss: ${hold.lossReason}`);
  if (hold.process.isBlocked) journal.count(`loss in a block: ${hold.lossReason}`);
  hold.lostAtMs = world.now;
  hold.over ??= journal.moment();
  // A process that runs notices these two before the cluster ends the hold.
  if (['overdue', 'deadline'].includes(hold.lossReason ?? '') && !hold.process.wasEverStopped)
    hold.heldAtMs = world.now;
  checkLoss(world, hold);
  for (const upgrade of hold.upgrades.filter(({ isPending }) => isPending)) {
    journal.count('loss during an upgrade');
    upgrade.dueIn(slackMs, 'late-loss');
  }
}

function released(world: ScenarioWorld, hold: Hold): void {
  hold.isReleased = true;
  withdrawUpgrades(hold);
  poll(world, hold);
}

function endWith(world: ScenarioWorld, holds: readonly Hold[], end: () => void): void {
  const once = (): void => {
    if (holds.some(({ isEnding }) => isEnding)) return;
    for (const hold of holds) Object.assign(hold, { isEnding: true, endedAtMs: world.now });
    end();
  };
  for (const hold of holds) hold.end = once;
  if (world.isEnding || (holds[0]?.call.terms.isBrief && !holds[0].call.terms.hangs)) once();
}
