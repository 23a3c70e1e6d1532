import type { Answer, OperatorRequest, RequestBody } from '../../commands/index.ts';
import type { LockError, LockOutcome } from '../../errors.ts';
import { timeoutError } from '../../gateway/index.ts';
import type { ReplyHandler, SessionTermination } from './reply-handler.ts';
import type { RequestSession, SessionDeps } from './request-session.ts';

/** The parameters of a request that never waits in a queue. */
export interface ImmediateRequestParams {
  readonly body: RequestBody;
  /** How the error begins if no answer came in time, such as `the limit was not changed`. */
  readonly undone: string;
  /** How long the caller waits, in milliseconds. Default: one session TTL. */
  readonly limitMs?: number | undefined;
  /** For the message: the time limit of the whole call, if `limitMs` is only what is left of it. */
  readonly timeoutMs?: number | undefined;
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
  readonly #body: RequestBody;
  readonly #settle: (outcome: ImmediateOutcome) => void;
  readonly #left: (request: ImmediateRequest) => void;
  #isAsked = false;

  /** `done` is called once, at the latest after its time limit. `left`: the request waits for a session no longer. */
  constructor(
    { body, undone, limitMs, timeoutMs }: ImmediateRequestParams,
    { changes, ttlMs, outage }: SessionDeps,
    left: (request: ImmediateRequest) => void,
    done: (outcome: ImmediateOutcome) => void,
  ) {
    this.#body = body;
    this.#left = left;
    const waitMs = limitMs ?? ttlMs;
    this.#settle = changes.firstOutcome(done, waitMs, () => ({
      ok: false,
      error: timeoutError(`${undone} within ${timeoutMs ?? waitMs} ms`, this.withdraw(), outage?.()),
    }));
  }

  begin(session: RequestSession): void {
    this.#isAsked = true;
    session.ask(this.#body, this);
  }

  /** Drops the request if it still waits for a session. One that was sent goes on. */
  withdraw(): 'not-applied' | 'unknown' {
    this.#left(this);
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
}
