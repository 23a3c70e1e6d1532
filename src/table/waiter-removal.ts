import { type Answer, answers, type Cancel, type ChangeLimit, type Emit } from '../commands/index.ts';
import type { CommandContext } from './command-context.ts';
import type { LockRecord, Session } from './records.ts';
import type { TableState } from './state.ts';

/** Ends waiting requests without granting them. */
export class WaiterRemoval {
  readonly #state: TableState;
  readonly #context: CommandContext;

  constructor(state: TableState, context: CommandContext) {
    this.#state = state;
    this.#context = context;
  }

  cancel(session: Session, { target }: Cancel, emit: Emit): Answer {
    const request = session.requests.get(target);
    if (request === undefined) {
      if (target <= session.mark) return answers.stale;
      // The request may still arrive. Its sequence is marked as used, so that it is never executed.
      this.#context.sessions.remember(session, target, { asked: { kind: 'withdrawn' }, answer: answers.cancelled });
      emit({ kind: 'answered', session: session.id, sequence: target, answer: answers.cancelled });
      return answers.cancelled;
    }
    if (!request.mayWait) return answers.mismatch;
    if (request.answer.kind === 'granted') return { kind: 'already-granted', token: request.answer.token };
    const waiter = session.waiters.get(target);
    if (waiter !== undefined) this.#withdraw(waiter, emit);
    return answers.cancelled;
  }

  changeLimit({ name, limit }: ChangeLimit, emit: Emit): Answer {
    const { locks, limits } = this.#state;
    const known = locks.get(name);
    if (known !== undefined && known.kind !== 'semaphore') return answers.kindMismatch(name, known.kind);
    if (known === undefined && locks.size >= limits.locksMax) return answers.exceeded('locks', limits.locksMax);
    const lock = this.#context.locks.keepLimit(name, limit);
    const left = new Set([lock]);
    // A request for more permits than the limit could never be granted, and would block the queue forever.
    for (const waiter of [...lock.queue].filter(({ permits }) => permits > limit)) {
      for (const each of waiter.details?.group ?? []) left.add(each.lock);
      this.end(waiter, answers.semaphoreLimit(name, limit), emit);
    }
    this.#context.grants.next([...left], emit);
    return answers.limitChanged;
  }

  /** The caller must then grant the locks that it waited for to other waiters. */
  end(waiter: LockRecord, answer: Answer, emit: Emit): void {
    const { session, sequence } = waiter;
    this.#context.locks.endWait(waiter);
    this.#context.sessions.settle(session, sequence, answer);
    emit({ kind: 'answered', session: session.id, sequence, answer });
  }

  #withdraw(waiter: LockRecord, emit: Emit): void {
    const left = waiter.details?.group?.map(({ lock }) => lock) ?? [waiter.lock];
    this.end(waiter, answers.cancelled, emit);
    this.#context.grants.next(left, emit);
  }
}
