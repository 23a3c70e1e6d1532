import {
  type Abandon,
  type Acquire,
  type AcquireAll,
  type Answer,
  answers,
  type Downgrade,
  type Emit,
  type ExtendHold,
  type Guarded,
  type HoldStarted,
  kindOf,
  type MaxHoldExpired,
  type PlainRequest,
  type Proclaim,
  type Release,
  type TableEvent,
  type Upgrade,
} from '../commands/index.ts';
import type { CommandContext } from './command-context.ts';
import { cycleThrough } from './deadlock.ts';
import { Grants, grantOf } from './grants.ts';
import { HoldTransfers } from './hold-transfers.ts';
import { Leases } from './leases.ts';
import { LockDelays } from './lock-delays.ts';
import type { Locks } from './locks.ts';
import { Operators } from './operators.ts';
import type { LockRecord, Session } from './records.ts';
import { Registers } from './registers.ts';
import { Results } from './results.ts';
import { SessionMarks } from './session-marks.ts';
import { SessionTerminator } from './session-terminator.ts';
import type { Sessions } from './sessions.ts';
import { findHold, type TableState } from './state.ts';
import { WaiterRemoval } from './waiter-removal.ts';

/** Executes the requests of sessions. Repetitions never get here. */
export class Requests {
  readonly #state: TableState;
  readonly #locks: Locks;
  readonly #sessions: Sessions;
  /** Ends sessions and lock delays. */
  readonly endings: SessionTerminator;
  readonly results: Results;
  readonly marks: SessionMarks;
  readonly #waiterRemoval: WaiterRemoval;
  readonly #registers: Registers;
  readonly #operators: Operators;
  readonly #transfers: HoldTransfers;
  readonly #leases: Leases;
  readonly #delays: LockDelays;
  readonly #grants: Grants;

  constructor(state: TableState, locks: Locks, sessions: Sessions) {
    this.#state = state;
    this.#locks = locks;
    this.#sessions = sessions;
    this.#delays = new LockDelays(state);
    this.#grants = new Grants(locks, sessions);
    const context: CommandContext = { locks, sessions, delays: this.#delays, grants: this.#grants };
    this.endings = new SessionTerminator(state, context);
    this.marks = new SessionMarks(state, this.#grants);
    this.#waiterRemoval = new WaiterRemoval(state, context);
    this.#registers = new Registers(state);
    this.results = new Results(state);
    this.#operators = new Operators(state, context);
    this.#transfers = new HoldTransfers(state, context);
    this.#leases = new Leases(state, context);
  }

  execute(session: Session, command: PlainRequest | Guarded, emit: Emit): Answer {
    switch (command.kind) {
      case 'acquire':
        return this.#acquire(session, command, emit);
      case 'acquire-all':
        return this.#acquireAll(session, command, emit);
      case 'upgrade':
        return this.#upgrade(session, command, emit);
      case 'downgrade':
        return this.#downgrade(session, command, emit);
      case 'limit':
        return this.#waiterRemoval.changeLimit(command, emit);
      case 'begun':
        return this.#begin(session, command);
      case 'extend':
        return this.#extend(session, command);
      case 'take-lease':
      case 'extend-lease':
      case 'release-lease':
        return this.#leases.execute(command, emit);
      case 'cancel':
        return this.#waiterRemoval.cancel(session, command, emit);
      case 'release':
      case 'abandon':
        return this.#release(session, command, emit);
      case 'proclaim':
        return this.#proclaim(session, command, emit);
      case 'publish':
        return this.results.publish(command);
      case 'guarded':
        return this.#guarded(session, command, emit);
      case 'take-over':
        return this.#transfers.execute(session, command, emit);
      case 'force-release':
      case 'request-revoke':
      case 'steal':
        return this.#operators.execute(session, command, emit);
      case 'end-session':
        return this.endings.endOther(command, emit);
      default:
        return command satisfies never;
    }
  }

  #guarded(session: Session, { guard, request }: Guarded, emit: Emit): Answer {
    if (findHold(this.#state, guard) === undefined) return answers.fenced(0);
    return request.kind === 'write'
      ? this.#registers.write(request, guard.token)
      : this.execute(session, request, emit);
  }

  #acquire(session: Session, command: Acquire, emit: Emit): Answer {
    const { name, mode } = command;
    const lock = this.#state.locks.get(name);
    if (lock !== undefined && lock.kind !== 'exclusive') return answers.kindMismatch(name, lock.kind);
    const isFree = lock === undefined || (lock.admits(mode, 1) && this.#locks.skipsQueue(lock, session, command));
    if (!isFree && !command.waits) return answers.busy;
    const newLocks = lock === undefined ? 1 : 0;
    const refusal = exceededLimit(this.#state, session, { isFree, parts: 1, newLocks, isSticky: false });
    if (refusal !== undefined) return refusal;
    if (!isFree) {
      this.#locks.wait(session, command);
      return answers.queued;
    }
    const hold = this.#locks.hold(session, command);
    this.#grants.emitGranted(hold, emit);
    return grantOf(hold);
  }

  #acquireAll(session: Session, command: AcquireAll, emit: Emit): Answer {
    const { parts, waits } = command;
    let newLocks = 0;
    let isFree = true;
    for (const part of parts) {
      const lock = this.#state.locks.get(part.name);
      if (lock === undefined) newLocks += 1;
      else if (lock.kind !== kindOf(part.mode)) return answers.kindMismatch(part.name, lock.kind);
      else if (lock.limit !== part.limit) return answers.semaphoreLimit(part.name, lock.limit);
      else isFree &&= lock.admits(part.mode, part.permits) && this.#locks.skipsQueue(lock, session, command);
    }
    const entered = command.reenters ? this.#reenter(session, command) : undefined;
    if (entered !== undefined) return entered;
    if (!isFree && !waits) return answers.busy;
    const full = isFree ? undefined : this.#locks.fullFor(command);
    if (full !== undefined) return full;
    const isSticky = command.options?.sticky === true;
    const refusal = exceededLimit(this.#state, session, { isFree, parts: parts.length, newLocks, isSticky });
    if (refusal !== undefined) return refusal;
    if (!isFree) return this.#unlessDeadlocked(this.#locks.waitAll(session, command));
    const holds = this.#locks.holdAll(session, command);
    for (const hold of holds) this.#grants.emitGranted(hold, emit);
    return { kind: 'granted', token: holds[0]?.token ?? 0, grantedAt: this.#state.counters.time };
  }

  /** Handles a reentrant acquire: the same session and owner already hold the lock. Otherwise returns undefined. */
  #reenter(session: Session, { parts: [part], owner }: AcquireAll): Answer | undefined {
    const hold = part && this.#state.locks.get(part.name)?.holders.head;
    if (hold === undefined || hold.session !== session || hold.details?.owner !== owner) return undefined;
    this.#locks.enter(hold, 1);
    return grantOf(hold);
  }

  /** Removes a new waiting request from its queues if it causes a deadlock. */
  #unlessDeadlocked(request: readonly LockRecord[]): Answer {
    const [first] = request;
    const cycle = cycleThrough(request, this.#state.owners);
    if (first === undefined || cycle === undefined) return answers.queued;
    this.#locks.endWait(first);
    for (const { lock } of request) this.#locks.forgetIdle(lock);
    return answers.deadlock(cycle);
  }

  #upgrade(session: Session, { name, token, sequence, waits }: Upgrade, emit: Emit): Answer {
    const hold = session.holds.get(token);
    if (hold?.lock.name !== name) return answers.notHeld;
    if (hold.mode !== 'U' || hold.pendingUpgrade !== undefined) return answers.wrongMode(hold.mode);
    if (hold.lock.admitsUpgrade) {
      this.#grants.convert(hold, sequence, emit);
      return grantOf(hold);
    }
    if (!waits) return answers.busy;
    const { waitersPerSessionMax } = this.#state.limits;
    if (session.waiters.size >= waitersPerSessionMax) {
      return answers.exceeded('waiters per session', waitersPerSessionMax);
    }
    return this.#unlessDeadlocked([this.#locks.waitForUpgrade(hold, sequence)]);
  }

  #downgrade(session: Session, { name, token, to }: Downgrade, emit: Emit): Answer {
    const hold = session.holds.get(token);
    if (hold?.lock.name !== name) return answers.notHeld;
    const isWeaker = hold.mode === 'W' || (hold.mode === 'U' && to === 'R');
    if (!isWeaker || hold.pendingUpgrade !== undefined) return answers.wrongMode(hold.mode);
    this.#locks.downgrade(hold, to);
    this.#grants.emitConverted(hold, token, emit);
    this.#grants.next([hold.lock], emit);
    return answers.downgraded;
  }

  #release(session: Session, { kind, name, token }: Release | Abandon, emit: Emit): Answer {
    const hold = session.holds.get(token);
    if (hold?.lock.name !== name) {
      this.#sessions.forgetLoss(session, token);
      return answers.notHeld;
    }
    if (kind === 'abandon') {
      this.#leave(hold, { kind: 'lost', name, session: session.id, token, reason: 'overdue' }, emit);
      return answers.released;
    }
    if (hold.details !== undefined && hold.details.reentries > 1) {
      this.#locks.enter(hold, -1);
      return answers.released;
    }
    this.#leave(hold, { kind: 'released', name, session: session.id, token }, emit);
    return answers.released;
  }

  /** Ends a hold whose session continues. */
  #leave(hold: LockRecord, event: TableEvent, emit: Emit): void {
    const upgrade = hold.pendingUpgrade;
    if (upgrade !== undefined) this.#waiterRemoval.end(upgrade, answers.cancelled, emit);
    this.#locks.endHold(hold);
    this.#sessions.forgetBelowMark(hold.session, hold.sequence);
    emit(event);
    if (event.kind === 'lost') this.#delays.begin(hold, emit);
    this.#grants.nextOf(hold.lock, emit);
  }

  #begin(session: Session, { name, token }: HoldStarted): Answer {
    const hold = session.holds.get(token);
    if (hold?.lock.name !== name || hold.details?.options?.holdMsMax === undefined) return answers.notHeld;
    if (hold.awaitsStart) this.#locks.begin(hold);
    return answers.begun;
  }

  #extend(session: Session, { name, token, ms }: ExtendHold): Answer {
    const bounded = session.holds.get(token);
    if (bounded?.lock.name !== name) return answers.notHeld;
    if (bounded.details?.options?.holdMsMax === undefined) return answers.unbounded;
    // The extension can overtake the report of the start, and may be shorter than the limit.
    if (bounded.awaitsStart) this.#locks.begin(bounded);
    this.#locks.extend(bounded, ms);
    return answers.extended;
  }

  /** The time of a bounded hold or a lease has passed. */
  overdue({ name, token, extensions = 0 }: MaxHoldExpired, emit: Emit): void {
    const hold = findHold(this.#state, { name, token });
    if (hold?.details?.timeLimit === undefined) return;
    if (hold.details.timeLimit.extensions !== extensions) return;
    if (hold.isLease) return this.#leases.end(hold, emit);
    this.#leave(hold, { kind: 'lost', name, session: hold.session.id, token, reason: 'overdue' }, emit);
  }

  #proclaim(session: Session, { name, token, metadata }: Proclaim, emit: Emit): Answer {
    const hold = session.holds.get(token);
    if (hold?.lock.name !== name) return answers.notHeld;
    this.#locks.label(hold, metadata);
    emit({ kind: 'proclaimed', name, session: session.id, token, metadata });
    return answers.proclaimed;
  }
}

/** The refusal if a request for this number of parts exceeds a limit; otherwise undefined. */
function exceededLimit(
  { limits, locks, totals }: TableState,
  session: Session,
  params: { readonly isFree: boolean; readonly parts: number; readonly newLocks: number; readonly isSticky: boolean },
): Answer | undefined {
  if (session.holds.size + params.parts > limits.holdsPerSessionMax) {
    return answers.exceeded('holds per session', limits.holdsPerSessionMax);
  }
  if (!params.isFree && session.waiters.size >= limits.waitersPerSessionMax) {
    return answers.exceeded('waiters per session', limits.waitersPerSessionMax);
  }
  if (params.newLocks > 0 && locks.size + params.newLocks > limits.locksMax) {
    return answers.exceeded('locks', limits.locksMax);
  }
  if (params.isSticky && totals.sticky + params.parts > limits.stickyMax) {
    return answers.exceeded('sticky holds', limits.stickyMax);
  }
  return undefined;
}
