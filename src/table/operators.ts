import {
  type Answer,
  answers,
  type Emit,
  type ForceRelease,
  kindOf,
  type OperatorAction,
  type RequestRevoke,
  type Steal,
} from '../commands/index.ts';
import type { CommandContext } from './command-context.ts';
import type { LockRecord, Session } from './records.ts';
import type { TableState } from './state.ts';
import { findHold } from './state.ts';

/** Executes requests of operators that affect the holds of other sessions. */
export class Operators {
  readonly #state: TableState;
  readonly #context: CommandContext;

  constructor(state: TableState, context: CommandContext) {
    this.#state = state;
    this.#context = context;
  }

  execute(session: Session, command: ForceRelease | RequestRevoke | Steal, emit: Emit): Answer {
    switch (command.kind) {
      case 'force-release':
        return this.#forceRelease(command, emit);
      case 'request-revoke':
        return this.#requestRevoke(command, emit);
      case 'steal':
        return this.#steal(session, command, emit);
      default:
        return command satisfies never;
    }
  }

  #forceRelease(command: ForceRelease, emit: Emit): Answer {
    const { name, token: meant } = command;
    const holds = this.#targetHolds(command);
    const lock = this.#state.locks.get(name);
    const delay = meant === undefined || lock?.delay?.token === meant ? lock?.delay : undefined;
    if (lock === undefined || (holds.length === 0 && delay === undefined)) return answers.notHeld;
    const { delays } = this.#context;
    // Ends only the existing delay. The holds that end below may start a new one.
    if (delay !== undefined) delays.end(delay);
    const tokens = holds.map(({ token }) => token);
    for (const hold of holds) {
      this.#end(hold, byWhom(command), emit);
      delays.begin(hold, emit);
    }
    this.#context.grants.next([lock], emit);
    return tokens.length === 0 ? answers.notHeld : answers.ofHolds('force-released', tokens);
  }

  #requestRevoke(command: RequestRevoke, emit: Emit): Answer {
    const holds = this.#targetHolds(command);
    if (holds.length === 0) return answers.notHeld;
    const by = byWhom(command);
    for (const { lock, session, token } of holds) {
      emit({ kind: 'revoke-requested', name: lock.name, session: session.id, token, by });
    }
    return answers.ofHolds(
      'revoke-requested',
      holds.map(({ token }) => token),
    );
  }

  #steal(session: Session, command: Steal, emit: Emit): Answer {
    const { name, mode, sequence } = command;
    const { locks: rows, limits } = this.#state;
    const { locks, delays } = this.#context;
    const lock = rows.get(name);
    if (lock !== undefined && lock.kind !== kindOf(mode)) return answers.kindMismatch(name, lock.kind);
    if (session.holds.size >= limits.holdsPerSessionMax) {
      return answers.exceeded('holds per session', limits.holdsPerSessionMax);
    }
    if (lock === undefined && rows.size >= limits.locksMax) return answers.exceeded('locks', limits.locksMax);
    for (const hold of [...(lock?.holders ?? [])]) this.#end(hold, byWhom(command), emit);
    if (lock?.delay !== undefined) delays.end(lock.delay);
    const hold =
      mode === 'X' ? locks.hold(session, { name, mode, sequence }) : locks.holdWrite(session, name, sequence);
    emit({ kind: 'granted', name, session: session.id, token: hold.token });
    return { kind: 'granted', token: hold.token, grantedAt: hold.since };
  }

  /** In order of their tokens. */
  #targetHolds({ name, token }: ForceRelease | RequestRevoke): readonly LockRecord[] {
    if (token === undefined) return [...(this.#state.locks.get(name)?.holders ?? [])];
    const hold = findHold(this.#state, { name, token });
    return hold === undefined ? [] : [hold];
  }

  /**
   * Ends a hold and notifies its holder before any event that follows from it. The caller must then grant the lock to
   * waiters.
   */
  #end(hold: LockRecord, by: OperatorAction, emit: Emit): void {
    const { locks, sessions } = this.#context;
    const { session, lock, token, sequence } = hold;
    const upgrade = hold.pendingUpgrade;
    if (upgrade !== undefined) locks.endWait(upgrade);
    locks.endHold(hold);
    sessions.forgetBelowMark(session, sequence);
    sessions.rememberLoss(hold, by);
    emit({ kind: 'lost', name: lock.name, session: session.id, token, by });
    if (upgrade === undefined) return;
    sessions.settle(session, upgrade.sequence, answers.notHeld);
    emit({ kind: 'answered', session: session.id, sequence: upgrade.sequence, answer: answers.notHeld });
  }
}

const byWhom = ({ session, actor, reason }: OperatorAction): OperatorAction => ({ session, actor, reason });
