import type { HoldfastProvider } from '../api/provider/index.ts';
import { failureBehind } from '../gateway/index.ts';
import { type Clock, messageOf, raceClock } from '../platform/index.ts';
import { type Answer, answerForError, problem } from './answers.ts';
import { readHoldRequest } from './hold-request.ts';
import { Holds, type HoldsDeps } from './holds.ts';

export interface SidecarDeps extends HoldsDeps {
  /** The sidecar closes it when it stops. */
  readonly provider: Pick<HoldfastProvider, 'acquireAll' | 'acquireLock' | 'createSemaphore' | 'status' | 'close'>;
}

/** A request that has arrived completely. */
export interface Call {
  readonly method: string;
  /** The path, with its query if there is one. */
  readonly target: string;
  readonly body: Uint8Array;
  /**
   * Called for a request that may wait for a lock. Returns a controller that is aborted when the caller disconnects, or a refusal
   * if there is no room for another waiting caller.
   */
  readonly beginWait: () => AbortController | Answer;
}

const paths = /^\/(?:(?<probe>readyz|livez)|v1\/holds(?:\/(?<id>[^/?]+)(?<renew>\/renew)?)?)\/?(?:\?|$)/;

const notFound = problem(404, {
  code: 'INVALID_ARGUMENT',
  detail: 'the paths are /v1/holds, /v1/holds/{id}, /v1/holds/{id}/renew, /readyz and /livez',
});

const wrongMethod = (allow: string): Answer => ({
  ...problem(405, { code: 'INVALID_ARGUMENT', detail: `this path takes only ${allow}` }),
  allow,
});

/** Supervisors wait for a second or two, and should get the reason instead of a timeout. */
const readinessMsMax = 800;

/** A client that is rejected says so without asking a node. So an outage need not delay the answer. */
const livenessMsMax = 50;

const ok: Answer = { status: 200, body: { status: 'ok' } };

/** Answers the requests of callers, and knows nothing of sockets. */
export class Sidecar {
  readonly #provider: SidecarDeps['provider'];
  readonly #clock: Clock;
  readonly #holds: Holds;

  constructor(deps: SidecarDeps) {
    this.#provider = deps.provider;
    this.#clock = deps.clock;
    this.#holds = new Holds(deps);
  }

  /** Never rejects. */
  async answer(call: Call): Promise<Answer> {
    try {
      return await this.#route(call);
    } catch (error) {
      return answerForError(error);
    }
  }

  /** Serves the present holds for `graceMs`, waits out its promises, and closes the client. Call it once. */
  async stop(graceMs: number): Promise<void> {
    await this.#holds.stop(graceMs);
    await this.#provider.close();
  }

  #route(call: Call): Answer | Promise<Answer> {
    const { method, target } = call;
    const found = paths.exec(target)?.groups;
    if (found === undefined) return notFound;
    const { probe, id, renew } = found;
    if (probe !== undefined) {
      if (method !== 'GET' && method !== 'HEAD') return wrongMethod('GET, HEAD');
      return probe === 'livez' ? this.#liveness() : this.#readiness();
    }
    if (id === undefined) return method === 'POST' ? this.#acquire(call) : wrongMethod('POST');
    if (renew !== undefined) return method === 'POST' ? this.#holds.renew(id) : wrongMethod('POST');
    return method === 'DELETE' ? this.#holds.release(id) : wrongMethod('DELETE');
  }

  #acquire({ body, beginWait }: Call): Answer | Promise<Answer> {
    const request = readHoldRequest(body, this.#provider);
    const wait = beginWait();
    return wait instanceof AbortController ? this.#holds.acquire(request, wait) : wait;
  }

  /**
   * Fails only if a restart can help and does no harm: it reads the credentials anew. It would also follow any other cluster at the
   * endpoints, which can grant locks that are held in the present one.
   */
  async #liveness(): Promise<Answer> {
    if (!this.#holds.isEmpty) return ok;
    const question = new AbortController();
    const asked = this.#provider.status({ signal: question.signal });
    const failure = await raceClock(
      this.#clock,
      livenessMsMax,
      Promise.resolve(asked).then(() => undefined, failureBehind),
    );
    question.abort();
    return failure?.kind === 'rejected' ? problem(503, { code: 'PERMISSION_DENIED', detail: failure.text }) : ok;
  }

  async #readiness(): Promise<Answer> {
    if (this.#holds.isStopping) return problem(503, { code: 'SHUTTING_DOWN', detail: 'the sidecar is stopping' });
    const detail = await raceClock(this.#clock, readinessMsMax, this.#obstacle());
    if (detail === null) return ok;
    return problem(503, { code: 'NOT_READY', retryable: true, detail: detail ?? 'no node has answered in time' });
  }

  /** Why no hold can be granted, or null. */
  async #obstacle(): Promise<string | null> {
    try {
      const { nodeId, leader, isSealed } = await this.#provider.status();
      if (leader === undefined) return `node ${nodeId} knows no leader`;
      return isSealed === true ? 'the cluster is sealed' : null;
    } catch (error) {
      return messageOf(error);
    }
  }
}
