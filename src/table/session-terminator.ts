import {
  type Answer,
  answers,
  type Emit,
  type EndSession,
  type LockDelayExpired,
  type OperatorAction,
  type SessionEnd,
} from '../commands/index.ts';
import type { CommandContext } from './command-context.ts';
import type { Lock, Session } from './records.ts';
import type { TableState } from './state.ts';

/** Why a session ends. `abandoned`: its client has closed it as lost. An `OperatorAction`: another session ends it. */
export type Ending = SessionEnd | 'abandoned' | OperatorAction;

/** Ends sessions with all their holds and waiters, and ends lock delays. */
export class SessionTerminator {
  readonly #state: TableState;
  readonly #context: CommandContext;

  constructor(state: TableState, context: CommandContext) {
    this.#state = state;
    this.#context = context;
  }

  /** Ends all sessions before it grants their locks, so that no lock passes to a session that is about to end. */
  endAll(sessions: readonly Session[], ending: Ending, emit: Emit): void {
    const { locks, delays } = this.#context;
    const left = new Set<Lock>();
    for (const session of sessions) {
      for (const hold of session.holds.values()) {
        if (hold.isSticky) {
          emit({ kind: 'orphaned', name: hold.lock.name, session: session.id, token: hold.token });
          locks.orphan(hold);
          continue;
        }
        locks.endHold(hold);
        left.add(hold.lock);
        emit({ kind: 'lost', name: hold.lock.name, session: session.id, token: hold.token });
        // A client that closes its own session releases its holds voluntarily, so there is no delay.
        if (ending !== 'closed') delays.begin(hold, emit);
      }
      for (const waiter of session.waiters.values()) {
        left.add(waiter.lock);
        for (const { lock } of waiter.details?.group ?? []) left.add(lock);
        locks.endWait(waiter);
      }
      this.#context.sessions.drop(session);
      emit({ kind: 'session-ended', session: session.id, ...reportOf(ending) });
    }
    this.#context.grants.next([...left], emit);
  }

  /** The leader reports the end of a delay. Ignored if the lock has another delay by then. */
  delayOver({ name, token }: LockDelayExpired, emit: Emit): void {
    const lock = this.#state.locks.get(name);
    if (lock?.delay?.token !== token) return;
    this.#context.delays.end(lock.delay);
    this.#context.grants.next([lock], emit);
  }

  /**
   * Ends another session on behalf of an operator. A session cannot end itself in this way, because it could not
   * receive the answer. It uses `close` instead.
   */
  endOther({ session, target, actor, reason }: EndSession, emit: Emit): Answer {
    const other = this.#state.sessions.get(target);
    if (other === undefined) return answers.notClosed('unknown');
    if (target === session) return answers.notClosed('own');
    this.endAll([other], { session, actor, reason }, emit);
    return answers.sessionClosed;
  }
}

/** Clients and readers of events of every release know only the values of `SessionEnd`. */
function reportOf(ending: Ending): { readonly end: SessionEnd; readonly by?: OperatorAction } {
  if (typeof ending !== 'string') return { end: 'closed', by: ending };
  return { end: ending === 'abandoned' ? 'closed' : ending };
}
