import type { Answer, OperatorRequest, RequestBody } from '../../commands/index.ts';
import type { LockError, LockOutcome } from '../../errors.ts';
import { type Failure, neverLeft, timeoutError } from '../../gateway/index.ts';
import { type Timer, withoutStack } from '../../platform/index.ts';
import type { KeptPlace, Sendable } from '../sending/send-queue.ts';
import type { OpenWrite } from './open-writes.ts';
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
  /** See `Outgoing`. */
  readonly isPatient?: boolean | undefined;
  readonly place?: KeptPlace | undefined;
  /** Called when the request leaves this process. It can return another request about the same lock, which is sent instead. */
  readonly leaving?: (() => RequestBody | undefined) | undefined;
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
  { readonly ok: true; readonly answer: Answer } | { readonly ok: false; readonly error: LockError | RangeError };

/**
 * One request that never waits at a lock. It cannot be cancelled: if it was sent and no answer came in time, its
 * outcome is unknown.
 */
export class ImmediateRequest implements ReplyHandler {
  readonly body: RequestBody;
  readonly deadline: number;
  readonly isPatient: boolean | undefined;
  readonly place: KeptPlace | undefined;
  inFlight: Sendable['inFlight'];
  readonly #deps: SessionDeps;
  readonly #timer: Timer;
  /** Set if the release of a hold must wait for it. */
  readonly #write: OpenWrite | undefined;
  readonly #leaving: ImmediateRequestParams['leaving'];
  #done: ((outcome: ImmediateOutcome) => void) | undefined;
  #isSent = false;

  /** `done` is called once, at the latest after its time limit, unless the request is withdrawn before it was sent. */
  constructor(
    { body, undone, limitMs, timeoutMs, isPatient, place, leaving }: ImmediateRequestParams,
    deps: SessionDeps,
    done: (outcome: ImmediateOutcome) => void,
  ) {
    const waitMs = limitMs ?? deps.ttlMs;
    this.body = body;
    this.isPatient = isPatient;
    this.place = place;
    this.deadline = deps.clock.now() + waitMs;
    this.#deps = deps;
    this.#write = deps.writes.add(body);
    this.#leaving = leaving;
    this.#done = done;
    this.#timer = deps.changes.after(waitMs, () => this.#timeOut(`${undone} within ${timeoutMs ?? waitMs} ms`));
  }

  begin(session: RequestSession): void {
    const body = this.#leaving?.() ?? this.body;
    this.#isSent = true;
    const sequence = session.send(body, this);
    if (sequence > 0 && this.#write !== undefined) this.#write.sent = { session: session.id, sequence };
  }

  /** Drops the request if it has not left this process, and returns why it has not. One that was sent goes on. */
  withdraw(): Failure | undefined {
    const { changes, sends, outage } = this.#deps;
    const delay = this.#isSent ? undefined : sends.delayOf(this);
    changes.batch(() => sends.givenUp(this));
    if (this.#isSent) this.#write?.end();
    else this.#write?.close();
    if (delay === undefined) return undefined;
    this.#timer.cancel();
    return outage?.() ?? delay;
  }

  refuse(errorOf: (outcome: LockOutcome) => LockError | RangeError): void {
    this.#write?.close();
    this.#settle({ ok: false, error: errorOf('not-applied') });
  }

  answered(answer: Answer): void {
    this.#write?.close();
    this.#settle({ ok: true, answer });
  }

  over(over: SessionTermination): void {
    this.refuse(() => over.refuse('unknown'));
  }

  #timeOut(text: string): void {
    const unsent = this.withdraw();
    const error = withoutStack(() =>
      unsent === undefined
        ? timeoutError(text, 'unknown', this.#deps.outage?.())
        : timeoutError(`${text} (${neverLeft})`, 'not-applied', unsent),
    );
    this.#settle({ ok: false, error });
  }

  #settle(outcome: ImmediateOutcome): void {
    const done = this.#done;
    this.#done = undefined;
    this.#timer.cancel();
    if (done !== undefined) this.#deps.changes.defer(() => done(outcome));
  }
}
