import { type Answer, answers, type Emit, type TakeOver } from '../commands/index.ts';
import type { CommandContext } from './command-context.ts';
import type { LockRecord, Session } from './records.ts';
import type { TableState } from './state.ts';

/**
 * A session cannot take over a bounded hold if its TTL exceeds the bound by more than this factor. An acquire in such a
 * session would be refused too.
 */
const ttlPerHoldMs = 5;

/** Transfers holds between sessions. */
export class HoldTransfers {
  readonly #state: TableState;
  readonly #context: CommandContext;

  constructor(state: TableState, context: CommandContext) {
    this.#state = state;
    this.#context = context;
  }

  /** The previous holder loses the hold at the same moment, and no other request can get the lock in between. */
  execute(session: Session, command: TakeOver, emit: Emit): Answer {
    const hold = this.#targetHold(command);
    if (hold === undefined) return answers.notHeld;
    // A later request of the same session already has the hold. A delayed request must not take it away.
    if (hold.session === session && hold.sequence > command.sequence) return answers.notHeld;
    const refusal = this.#refusal(session, hold);
    if (refusal !== undefined) return refusal;
    const { name } = command;
    const { token: had, session: former, sequence, pendingUpgrade } = hold;
    const { locks, sessions } = this.#context;
    const by = { session: session.id, actor: session.label || `session ${session.id}`, reason: '' };
    if (pendingUpgrade !== undefined) locks.endWait(pendingUpgrade);
    sessions.rememberLoss(hold, by, true);
    locks.move(hold, session, command.sequence);
    sessions.forgetBelowMark(former, sequence);
    emit({ kind: 'lost', name, session: former.id, token: had, reason: 'handed-over', by });
    emit({ kind: 'granted', name, session: session.id, token: hold.token });
    if (pendingUpgrade !== undefined) this.#end(pendingUpgrade, emit);
    return { kind: 'granted', token: hold.token, grantedAt: hold.since, terms: termsOf(hold) };
  }

  #refusal(session: Session, { session: former, details }: LockRecord): Answer | undefined {
    const { holdsPerSessionMax } = this.#state.limits;
    if (former !== session && session.holds.size >= holdsPerSessionMax) {
      return answers.exceeded('holds per session', holdsPerSessionMax);
    }
    // The holder keeps a safety margin of the bound, which grows with the TTL. With a longer TTL, nothing of the bound
    // would be left.
    const ttlMsMax = (details?.options?.holdMsMax ?? Number.POSITIVE_INFINITY) * ttlPerHoldMs;
    return session.ttlMs > ttlMsMax ? answers.exceeded('ms of session TTL under its maxHold', ttlMsMax) : undefined;
  }

  /** A pending upgrade ends with the hold's previous holder. Waiters behind it may be compatible with the hold. */
  #end({ session, sequence, lock }: LockRecord, emit: Emit): void {
    this.#context.sessions.settle(session, sequence, answers.notHeld);
    emit({ kind: 'answered', session: session.id, sequence, answer: answers.notHeld });
    this.#context.grants.next([lock], emit);
  }

  /** Finds the hold by secret. Several holds may have the same secret, but only one for each lock name. */
  #targetHold({ name, secret, token }: TakeOver): LockRecord | undefined {
    for (const hold of this.#state.locks.get(name)?.holders ?? []) {
      if (hold.details?.options?.secret !== secret) continue;
      return token === undefined || hold.token === token ? hold : undefined;
    }
    return undefined;
  }
}

const termsOf = ({ mode, permits, details }: LockRecord) => ({
  mode,
  permits,
  owner: details?.owner,
  options: details?.options ?? {},
});
