import type { AcquireOutcome, AcquireParams } from '../acquire/acquisition.ts';
import { answerMs } from '../holds/grant-request.ts';
import type { HoldView } from '../holds/hold-view.ts';
import type { AcquireRequest } from '../requests/acquire-request.ts';
import { handOverSoon } from '../requests/after-deliveries.ts';
import type { AbandonReason, AskPosition, PendingCall } from '../requests/reply-handler.ts';
import type { LocalWaiter } from './local-waiter.ts';
import { SharedHold, type TurnQueue } from './shared-hold.ts';

export interface LocalQueueDeps {
  /** Sends a request to the cluster. */
  readonly acquire: (params: AcquireParams, done: (outcome: AcquireOutcome<HoldView>) => void) => PendingCall;
  /** No caller waits for the lock or holds it any more. */
  readonly empty: () => void;
}

/** The request that represents all callers of the queue. */
interface ClusterRequest {
  acquisition?: PendingCall;
  /** Asks for its position in the cluster's queue. Set once the cluster has said that it waits. */
  askPosition?: AskPosition;
  /** The last caller has given up, and the request with it. The caller gets its outcome. */
  lastWaiter?: LocalWaiter;
}

/**
 * The callers of this process that share their holds of one lock. One request in the cluster's queue stands for all of
 * them. When it is granted, they have the hold in turns, in the order of their calls. When the hold is lost or goes back
 * to the cluster, those who still wait make the next request.
 */
export class LocalQueue implements TurnQueue {
  readonly #request: AcquireRequest;
  readonly #deps: LocalQueueDeps;
  readonly #waiters = new Set<LocalWaiter>();
  #asked: ClusterRequest | undefined;
  #shared: SharedHold | undefined;
  /** The next turn, until a caller gets it. */
  #passed: HoldView | undefined;

  constructor(request: AcquireRequest, deps: LocalQueueDeps) {
    this.#request = request;
    this.#deps = deps;
  }

  get isWaitedFor(): boolean {
    return this.#waiters.size > 0;
  }

  join(waiter: LocalWaiter): void {
    this.#waiters.add(waiter);
    const isFirst = this.#waiters.size === 1;
    if (this.#shared === undefined && this.#asked === undefined) return this.#ask();
    // Until the cluster has answered, it is unknown whether the other callers will wait long.
    if (this.#shared !== undefined || this.#asked?.askPosition !== undefined) this.#notifyQueued([waiter]);
    if (isFirst) this.#shared?.joined();
  }

  /** The process is granted no more locks. */
  close(): void {
    for (const waiter of [...this.#waiters]) waiter.giveUp({ kind: 'closing' });
  }

  /** Called by a waiter that gives up. */
  leave(waiter: LocalWaiter, why: AbandonReason): void {
    this.#waiters.delete(waiter);
    const asked = this.#asked;
    if (asked === undefined || this.#waiters.size > 0) {
      const [isUngranted, unsent] = [asked !== undefined, asked?.acquisition?.unsent];
      const outcome = { kind: 'given-up', why, outcome: 'not-applied', isUngranted, unsent } as const;
      const unneeded = this.isWaitedFor ? undefined : this.#passed;
      if (unneeded === undefined) return waiter.settle(outcome);
      // The turn was passed on for this caller, whose process may exit as soon as it is told.
      const { changes } = unneeded.grant.session.deps;
      const tell = changes.firstOutcome(
        (first: typeof outcome) => waiter.settle(first),
        answerMs,
        () => outcome,
      );
      this.#passed = undefined;
      return unneeded.release(() => tell(outcome));
    }
    this.#asked = undefined;
    asked.lastWaiter = waiter;
    asked.acquisition?.giveUp(why);
    this.#closeIfIdle();
  }

  /**
   * The next caller gets its turn from the event loop, because a chain of promises would keep timers and messages from
   * being handled.
   */
  passed(hold: HoldView): void {
    const check = (): boolean => hold.isHeld;
    this.#passed = hold;
    hold.isUnclaimed = true;
    handOverSoon(hold.grant.session.deps, check, () => this.#grant(hold));
  }

  ended(): void {
    this.#shared = undefined;
    if (this.isWaitedFor) this.#ask();
    this.#closeIfIdle();
  }

  #ask(): void {
    const asked: ClusterRequest = {};
    this.#asked = asked;
    const onQueued = (askPosition: AskPosition): void => {
      asked.askPosition = askPosition;
      this.#notifyQueued(this.#waiters);
    };
    const [first] = this.#waiters;
    const params = { request: this.#request, onQueued, limitMs: undefined, isPatient: first?.isPatient };
    asked.acquisition = this.#deps.acquire(params, (outcome) => this.#answered(asked, outcome));
  }

  #answered(asked: ClusterRequest, outcome: AcquireOutcome<HoldView>): void {
    if (asked.lastWaiter !== undefined) return asked.lastWaiter.settle(outcome);
    this.#asked = undefined;
    if (outcome.kind === 'granted') {
      const { hold } = outcome;
      // A hold can be lost before its grant arrives. Nothing more is heard of it then.
      if (hold.loss !== undefined) return this.ended();
      const wasQueued = asked.askPosition !== undefined;
      this.#shared = new SharedHold(hold, this, wasQueued);
      this.#grant(hold);
      return this.#notifyQueued(this.#waiters);
    }
    const refused = [...this.#waiters];
    this.#waiters.clear();
    this.#closeIfIdle();
    for (const waiter of refused) waiter.settle(outcome);
  }

  /** Gives the turn to the first caller that still waits. Without one, the hold goes back to the cluster. */
  #grant(hold: HoldView): void {
    // First, because it can run listeners, and one of them can cancel a waiter.
    const { isHeld } = hold;
    const [next] = this.#waiters;
    if (this.#passed === hold) this.#passed = undefined;
    if (next === undefined || !isHeld) return hold.release(() => undefined);
    this.#waiters.delete(next);
    hold.isUnclaimed = false;
    next.settle({ kind: 'granted', hold, others: [] });
  }

  #notifyQueued(waiters: Iterable<LocalWaiter>): void {
    for (const waiter of waiters) waiter.queued((done) => this.#askPosition(waiter, done));
  }

  /** Callers that are ahead in this process count, and requests that are ahead in the cluster. */
  #askPosition(waiter: LocalWaiter, done: Parameters<AskPosition>[0]): void {
    const ahead = [...this.#waiters].indexOf(waiter);
    const answer = (position: number | null): void => done({ ok: true, value: position, appliedIndex: 0 });
    if (ahead < 0) return answer(null);
    const ask = this.#asked?.askPosition;
    if (ask === undefined) return answer(ahead + 1);
    ask((outcome) => (outcome.ok ? answer(ahead + Number(outcome.value ?? 1)) : done(outcome)));
  }

  #closeIfIdle(): void {
    if (this.#shared === undefined && this.#asked === undefined) this.#deps.empty();
  }
}
