import { type LockOutcome, ShuttingDownError } from '../../errors.ts';
import {
  errorFor,
  type Failure,
  failureWithOutage,
  type Gateway,
  type Query,
  type QueryOutcome,
  type ReadPosition,
  withdrawnQuery,
} from '../../gateway/index.ts';
import { type Clock, rethrow, whenAborted } from '../../platform/index.ts';
import { afterEffect, type SessionPool } from '../../session/index.ts';
import { cancellable, checkSignal, type SignalOptions } from '../arguments.ts';
import { askForEvents, type ClusterEvents, type EventOptions, EventReader, ReadQueue } from '../queries/index.ts';
import { Administration } from './administration.ts';

export interface ClusterCallsDeps {
  readonly gateway: Gateway;
  readonly pool: SessionPool;
  readonly clock: Clock;
  /** For a node that was opened without waiting: resolves when it has caught up or ended. Undefined after that. */
  readonly catchingUp?: (() => Promise<void> | undefined) | undefined;
  readonly isClosed: () => boolean;
}

/** The answer to a query. */
export type Answered = { readonly value: unknown } & ReadPosition;

/** The calls of a provider that need no session: reads, and changes of the cluster itself. None outlives the provider. */
export class ClusterCalls {
  /** What single flights and scheduled jobs read with. */
  readonly reading: { readonly ask: ClusterCalls['ask']; readonly reads: ReadQueue };
  readonly #deps: ClusterCallsDeps;
  /** Ends each read that has no answer yet. */
  readonly #reads = new Set<(outcome: QueryOutcome) => void>();
  /** Rejects each call of `administer` that has not settled. */
  readonly #administering = new Set<(error: ShuttingDownError) => void>();
  /** Why the node of this process has stopped by itself. */
  #failure: Failure | undefined;
  /** Resolves at the next change of the route. Undefined until a call has needed it. */
  #rerouted: Promise<void> | undefined;

  constructor(deps: ClusterCallsDeps) {
    this.#deps = deps;
    this.reading = { ask: (query, signal) => this.ask(query, signal), reads: new ReadQueue(deps.clock) };
  }

  get hasFailed(): boolean {
    return this.#failure !== undefined;
  }

  /** Sends a query, and rejects if this provider is closed or has failed, or when the signal aborts. */
  ask(query: Query, signal?: AbortSignal): Promise<Answered> {
    const refusal = this.#refusal;
    if (refusal !== undefined) return Promise.reject(refusal);
    return cancellable({ signal, what: 'the read', outcome: 'not-applied' }, () => this.#read(query, signal));
  }

  /** See `LockProvider.events`. */
  events(options: EventOptions): ClusterEvents {
    const { clusterId } = this.#deps.gateway;
    // Until a node has caught up, it would report the past as new events.
    const ask = (query: Query, signal: AbortSignal): Promise<Answered> =>
      this.#deps.catchingUp?.()?.then(() => this.ask(query, signal)) ?? this.ask(query, signal);
    return new EventReader((query, signal) => askForEvents((each) => ask(each, signal), query, clusterId), options);
  }

  /**
   * Runs a call that changes the cluster itself. Rejects if this provider is closed or has failed, and when the signal
   * aborts. `run` can send nothing after that.
   */
  async administer<T = void>(
    options: SignalOptions | undefined,
    run: (requests: Administration) => Promise<T>,
  ): Promise<T> {
    const refusal = this.#refusal;
    if (refusal !== undefined) throw refusal;
    const { gateway, clock } = this.#deps;
    const call = new AbortController();
    const start = (): Promise<T> =>
      new Promise((resolve, reject) => {
        this.#administering.add(reject);
        whenAborted(call.signal, () => this.#administering.delete(reject));
        const [nextRoute, newId] = [() => this.#nextRoute(), () => this.#deps.pool.newSecret()];
        const requests = new Administration({ gateway, clock, ended: call.signal, nextRoute, newId });
        const catchingUp = this.#deps.catchingUp?.();
        const ready = catchingUp && requests.awaitLeader(catchingUp, () => this.#deps.pool.outage);
        (ready?.then(() => run(requests)) ?? run(requests)).then(resolve, (error: unknown) =>
          reject(requests.mayHaveEffect ? afterEffect(error) : error),
        );
      });
    try {
      return await cancellable(
        { signal: checkSignal(options?.signal), what: 'the change of the cluster', outcome: 'unknown' },
        start,
      ).catch(rethrow);
    } finally {
      call.abort();
    }
  }

  /** Ends all sessions and reads, and refuses all later calls, because the node has stopped by itself. */
  fail(failure: Failure): void {
    this.#failure ??= failure;
    this.#deps.pool.fail(failure);
    // The gateway may end its reads itself, with an error of its own.
    void Promise.resolve().then(() => [...this.#reads].forEach((end) => void end({ ok: false, failure })));
  }

  /** Rejects the changes that are still pending after the node or connection has closed. */
  abandon(): void {
    for (const reject of [...this.#administering]) reject(closed('unknown'));
  }

  #nextRoute(): Promise<void> {
    if (this.#rerouted !== undefined) return this.#rerouted;
    let resolveFormer = (): void => undefined;
    const renew = (): Promise<void> => {
      resolveFormer();
      this.#rerouted = new Promise((resolve) => {
        resolveFormer = resolve;
      });
      return this.#rerouted;
    };
    this.#deps.gateway.watchRoute?.(() => void renew());
    return renew();
  }

  #read(query: Query, signal: AbortSignal | undefined): Promise<Answered> {
    const { gateway, pool } = this.#deps;
    const end = pool.beginQuery();
    return new Promise<QueryOutcome>((resolve) => {
      const settle = (outcome: QueryOutcome): void => {
        this.#reads.delete(settle);
        forget?.();
        resolve(outcome);
      };
      const forget = signal && whenAborted(signal, () => settle({ ok: false, failure: withdrawnQuery }));
      this.#reads.add(settle);
      gateway.query(query, settle, signal);
    }).then((outcome) => {
      end();
      if (outcome.ok) return { value: outcome.value, clusterId: outcome.clusterId, appliedIndex: outcome.appliedIndex };
      // Made here and not in the callback of the gateway, so that the stack has the lines of the callers.
      throw failureWithOutage(outcome.failure, outcome.failure.code === 'CONNECTION' ? pool.outage : undefined);
    });
  }

  get #refusal(): Error | undefined {
    if (this.#deps.isClosed()) return closed('not-applied');
    return this.#failure && errorFor(this.#failure, { outcome: 'not-applied' });
  }
}

const closed = (outcome: LockOutcome): ShuttingDownError =>
  new ShuttingDownError('this node or client is closed', { outcome });
