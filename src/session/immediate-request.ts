import type { Answer, OperatorRequest, RequestBody } from '../commands/index.ts';
import type { LockError, LockOutcome } from '../errors.ts';
import { type OutageSource, timeoutError } from '../gateway/index.ts';
import type { Timer } from '../platform/index.ts';
import type { ReplyHandler, SessionTermination } from './reply-handler.ts';
import type { RequestSession } from './session-deps.ts';
import type { StateChanges } from './state-changes.ts';

/** The parameters of a request that never waits in a queue. */
export interface ImmediateRequestParams {
  readonly body: RequestBody;
  /** How the error begins if no answer came in time, such as `the limit was not changed`. */
  readonly undone: string;
}

/** The requests of administrators, such as a forced release. */
export type OperatorRequestBody = Extract<RequestBody, { readonly kind: OperatorRequest['kind'] }>;

/**
 * Parameters for the request of an administrator. It cannot be cancelled: after an unknown outcome, check before
 * repeating.
 */
export const operatorRequestOf = (body: OperatorRequestBody): ImmediateRequestParams => ({
  body,
  undone: `the ${body.kind} was not confirmed`,
});

/** The answer of the cluster, or why there is none. */
export type ImmediateOutcome =
  | { readonly ok: true; readonly answer: Answer }
  | { readonly ok: false; readonly error: LockError | RangeError };

/**
 * One request that never waits in a queue. It cannot be cancelled: if it was sent and no answer came in time, its
 * outcome is unknown.
 */
export class ImmediateRequest implements ReplyHandler {
  readonly #params: ImmediateRequestParams;
  readonly #done: (outcome: ImmediateOutcome) => void;
  readonly #left: () => void;
  readonly #timer: Timer;
  #isAsked = false;
  #isDone = false;

  /** `done` is called once. `left` is called if no answer came within `ttlMs`. */
  constructor(
    params: ImmediateRequestParams,
    deps: {
      readonly changes: StateChanges;
      readonly ttlMs: number;
      readonly pool: OutageSource;
      readonly left: (request: ImmediateRequest) => void;
    },
    done: (outcome: ImmediateOutcome) => void,
  ) {
    this.#params = params;
    this.#done = (outcome) => deps.changes.tell(() => done(outcome));
    this.#left = () => deps.left(this);
    this.#timer = deps.changes.after(deps.ttlMs, () => {
      this.#left();
      const outcome = this.#isAsked ? 'unknown' : 'not-applied';
      this.refuse(() => timeoutError(`${params.undone} within ${deps.ttlMs} ms`, outcome, deps.pool.outage));
    });
  }

  begin(session: RequestSession): void {
    if (this.#isDone) return;
    this.#isAsked = true;
    session.ask(this.#params.body, this);
  }

  /** Drops the request if it still waits for a session. One that was sent goes on. `done` is not called after that. */
  withdraw(): 'not-applied' | 'unknown' {
    this.#isDone = true;
    this.#timer.cancel();
    this.#left();
    return this.#isAsked ? 'unknown' : 'not-applied';
  }

  refuse(errorOf: (outcome: LockOutcome) => LockError | RangeError): void {
    this.#settle({ ok: false, error: errorOf('not-applied') });
  }

  answered(answer: Answer): void {
    this.#settle({ ok: true, answer });
  }

  over(over: SessionTermination): void {
    this.refuse(() => over.refuse('unknown'));
  }

  #settle(outcome: ImmediateOutcome): void {
    this.#timer.cancel();
    if (this.#isDone) return;
    this.#isDone = true;
    this.#done(outcome);
  }
}
