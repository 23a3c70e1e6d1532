import { type Failure, type Gateway, nodeFull } from '../../gateway/index.ts';
import type { Clock } from '../../platform/index.ts';
import { priorityOf } from './request-kinds.ts';
import type { OrderedRequest } from './request-order.ts';

/** With this many open calls, a process refuses new work. With twice as many, it refuses all but the clean-up of handles. */
export const openCallsMax = 32_768;

export interface RequestLimitsDeps {
  readonly clock: Clock;
  readonly gateway: Pick<Gateway, 'refusal' | 'openRequestsMax' | 'thread'>;
  /** The requests of the process that have no final answer, whether or not they were sent. */
  readonly requests: () => number;
  /** The callers that wait for a hold which they will share. */
  readonly sharingCallers: () => number;
}

/** Load shedding: decides which calls are refused at once. Work that has begun may go on, because its end makes room. */
export class RequestLimits {
  readonly #deps: RequestLimitsDeps;
  #acceptsBurst = false;

  constructor(deps: RequestLimitsDeps) {
    this.#deps = deps;
  }

  refusalOf({ body, enters }: OrderedRequest): Failure | undefined {
    const { gateway } = this.#deps;
    const isNew = priorityOf(body) === 'new-work' && enters === undefined;
    const refusal = gateway.refusal();
    if (refusal !== undefined && (isNew || refusal.code !== 'OVERLOADED')) return refusal;
    const requests = this.#deps.requests();
    const callsMax = isNew ? openCallsMax : 2 * openCallsMax;
    if (requests + this.#deps.sharingCallers() >= callsMax) {
      return { code: 'OVERLOADED', text: `more than ${callsMax} requests of this process are open` };
    }
    return isNew ? this.#refusalByNode(requests) : undefined;
  }

  /** The node cannot count requests that have not reached it. With a thread, one iteration of the loop may exceed its limit. */
  #refusalByNode(requests: number): Failure | undefined {
    const { gateway, clock } = this.#deps;
    const { openRequestsMax = openCallsMax } = gateway;
    if (openRequestsMax >= openCallsMax || this.#acceptsBurst) return undefined;
    if (requests >= openRequestsMax) return nodeFull(openRequestsMax);
    if (gateway.thread === undefined) return undefined;
    this.#acceptsBurst = true;
    clock.soon(() => {
      this.#acceptsBurst = false;
    });
    return undefined;
  }
}
