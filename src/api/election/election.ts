import { defaultRetryDelayMs } from '../../defaults.ts';
import { outOfRange, wrongType } from '../../errors.ts';
import { bindContext, type Clock, report, rethrow, whenAborted } from '../../platform/index.ts';
import {
  cancellable,
  checkKeys,
  checkSignal,
  denyBareValue,
  denyCallback,
  type SignalOptions,
  signalIn,
} from '../arguments.ts';
import {
  type AcquireOptions,
  type AcquireTarget,
  acquireHandle,
  afterEffect,
  checkOwner,
  checkWork,
  copyOptions,
  type LockContext,
} from '../locks/index.ts';
import { CampaignLoop } from './campaign-loop.ts';
import { LeaderIterator, type Leaders, type ObserveOptions } from './leader-iterator.ts';
import { type ElectionView, LeaderWatch, type QueryCluster } from './leader-watch.ts';
import { LeaderWork } from './leader-work.ts';
import { checkValue, Leadership } from './leadership.ts';

/**
 * Options of a campaign: those of an acquire, without `metadata`, which holds the value of the leadership, and without
 * the options for transfers, because a leadership ends with its session.
 */
export type CampaignOptions = Omit<AcquireOptions, 'metadata' | 'transferable' | 'sticky' | 'secret'>;

const notOfCampaigns = ['metadata', 'reentrant', 'localHandOff', 'transferable', 'sticky', 'secret'] as const;

/** Options of `Election.run`. */
export interface RunOptions {
  /** The value that observers see, such as an address: at most 1,024 bytes of UTF-8. Default: empty. */
  readonly value?: string | undefined;
  /**
   * Called each time this process is elected, but never before the previous call of this run has ended. `stop` aborts
   * when the work must end: with a `LockLostError` if the leadership is lost, or with the reason of `signal`. The
   * leadership is resigned when the returned promise settles, so the function must await everything that it starts.
   */
  readonly lead: (leadership: Leadership, stop: AbortSignal) => Promise<unknown> | unknown;
  /**
   * Ends the run. A pending campaign is withdrawn. During a term, `stop` aborts, and the leadership is resigned when
   * `lead` has ended.
   */
  readonly signal?: AbortSignal | undefined;
  /** If true, campaigns again after each term, however it ended. If false, leads for one term only. Default true. */
  readonly again?: boolean | undefined;
  /**
   * Minimum time in milliseconds from one election to the next campaign of this run, 1 to 3,600,000. After a failure,
   * the time counts from the failure, and doubles with each consecutive one up to 30 seconds. Default 1,000.
   */
  readonly retryDelay?: number | undefined;
  /**
   * Receives each error of `lead` and of a failed campaign before the next campaign starts. If it throws, the run ends
   * and rejects with that error. Default: errors are logged, or become process warnings if there is no logger.
   */
  readonly onError?: ((error: unknown) => void) | undefined;
  /** The owner for deadlock detection, as in `AcquireOptions`. */
  readonly owner?: string | undefined;
}

/** The components that an election uses. */
export interface ElectionContext extends LockContext {
  readonly clock: Clock;
  readonly ask: QueryCluster;
}

const retryDelayMsMax = 3_600_000;

/**
 * An election by name. Creating one makes no network request. The leader is the process that holds the exclusive lock
 * of that name, so there is at most one at a time. Candidates are elected in the order of their requests.
 *
 * @example
 * ```ts
 * await holdfast.createElection('scheduler').run({ signal, lead: (_leadership, stop) => work(stop) });
 * ```
 */
export class Election {
  readonly name: string;
  readonly #context: ElectionContext;

  /** Internal: use `createElection`, which checks the name. */
  constructor(name: string, context: ElectionContext) {
    this.name = name;
    this.#context = context;
  }

  /**
   * Waits until this process is elected. Observers see `value` from then on.
   *
   * @example
   * ```ts
   * await using leadership = await holdfast.createElection('scheduler').campaign('10.0.0.7:8080');
   * await work(leadership.signal);
   * ```
   * @throws Synchronously: a TypeError or RangeError for invalid options or an invalid value.
   * @throws Rejects like {@link DistributedLock.acquire}. This process does not lead then.
   */
  campaign(value: string, options?: CampaignOptions): Promise<Leadership> {
    const checked = checkValue(value);
    // biome-ignore lint/complexity/noArguments: surplus arguments are checked, and must not be declared.
    denyCallback('campaign', arguments, 2);
    denyBareValue('campaign', options);
    const foreign = notOfCampaigns.find((key) => typeof options === 'object' && options !== null && key in options);
    if (foreign !== undefined) {
      throw wrongType(
        `a campaign takes no ${foreign}: its metadata is its value, one leadership has one handle, and it ends with its session`,
      );
    }
    const { name } = this;
    const target: AcquireTarget<Leadership> = {
      name,
      shown: () => `election ${JSON.stringify(name)}`,
      handleOf: (hold) => new Leadership(hold, this.#handles, checked),
    };
    return acquireHandle(this.#context, target, { ...(options && copyOptions(options)), metadata: checked });
  }

  /**
   * Campaigns, calls `lead`, resigns when `lead` has ended, and campaigns again. Resolves when `signal` has aborted and
   * the current term has ended, or with `again: false` after one term.
   *
   * Nobody else is elected while `lead` is running, unless the leadership is lost. If `lead` throws, the leadership is
   * resigned as well, and the next campaign starts after a delay; see `onError`.
   *
   * @example
   * ```ts
   * await holdfast.createElection('scheduler').run({
   *   signal,
   *   lead: async (leadership, stop) => {
   *     console.log(`leading with token ${leadership.fencingToken}`);
   *     await work(stop);
   *   },
   * });
   * ```
   * @throws Synchronously: a TypeError or RangeError for invalid options.
   * @throws Rejects with an error that `onError` throws.
   * @throws Rejects with a {@link LockError} of a campaign that is not retryable, such as {@link ShuttingDownError}.
   * A refusal because of a full disk is tried again.
   * @throws Rejects, with `again: false`, with any error of the campaign or of `lead`, or with {@link LockLostError}.
   */
  run(options: RunOptions): Promise<void> {
    const { value, owner, signal, again, retryDelayMs, lead, onError } = checkRunOptions(options);
    if (signal?.aborted === true) return Promise.resolve();
    const { name } = this;
    const { logger, scope } = this.#context;
    const parts = [{ name, mode: 'X', permits: 1, limit: 0 }] as const;
    const request = {
      ...({ kind: 'acquire-all', parts, waits: true, reenters: false } as const),
      owner: owner ?? scope.owner,
      options: { metadata: value },
    };
    return new Promise<void>((resolve, reject) => {
      let work: LeaderWork | undefined;
      const loop = new CampaignLoop({ request, again, retryDelayMs }, this.#context, {
        leads: (hold, ended) => {
          work = new LeaderWork(new Leadership(hold, this.#handles, value), lead);
          work.run(ended);
        },
        stops: () => work?.stop(signal?.reason),
        failed: (error) => {
          if (onError === undefined) {
            const text = 'a term or a campaign failed; this process campaigns again';
            report(logger, { logLevel: 'error', text, err: error, about: { election: name } });
            return undefined;
          }
          return thrownBy(() => onError(error));
        },
        over: (failure) => {
          forget?.();
          if (failure === undefined) resolve();
          else reject(failure.error === work?.loss ? afterEffect(failure.error) : failure.error);
        },
      });
      const forget = signal && whenAborted(signal, () => loop.stop());
      loop.begin();
    }).catch(rethrow);
  }

  /**
   * Returns an iterator that yields the current state of the leadership and then each change. The state never goes
   * backwards, whichever node answers. The iterator survives the loss of nodes and of the quorum. See
   * docs/sharing-work.md#leader-election.
   *
   * @example
   * ```ts
   * for await (const { leader, value } of holdfast.createElection('scheduler').observe({ signal })) {
   *   console.log(leader, value);
   * }
   * ```
   * @throws Synchronously: a TypeError for invalid options.
   * @throws Rejects a step with {@link KindMismatchError} if the name is in use as another kind of lock, and with the
   * failure of the node if it has stopped.
   */
  observe(options: ObserveOptions = {}): Leaders {
    return new LeaderIterator(new LeaderWatch(this.name, this.#context.ask, this.#context.clock), options);
  }

  /**
   * Resolves to the current leader, or to a view without one; the answer is linearizable.
   *
   * @example
   * ```ts
   * const { leader, value } = await holdfast.createElection('scheduler').leader();
   * ```
   * @throws Rejects with {@link KindMismatchError} if the name is in use as another kind of lock.
   * @throws Rejects with {@link ConnectionError} if no quorum confirms the answer, or no node is reachable.
   */
  async leader(options?: SignalOptions): Promise<ElectionView> {
    const watch = new LeaderWatch(this.name, this.#context.ask, this.#context.clock);
    return await cancellable({ signal: signalIn(options, 'leader'), what: 'the read', outcome: 'not-applied' }, () =>
      this.#readLeader(watch),
    ).finally(() => watch.close());
  }

  #readLeader(watch: LeaderWatch): Promise<ElectionView> {
    return new Promise<ElectionView>((resolve, reject) => {
      watch.once((result) => {
        if (result.ok) resolve(result.view);
        else reject(result.error);
      });
    }).catch(rethrow);
  }

  get #handles() {
    const { logger, verify, pool } = this.#context;
    return { logger, verify, ttlMs: pool.ttlMs, pool };
  }
}

const thrownBy = (run: () => void): { readonly error: unknown } | undefined => {
  try {
    run();
    return undefined;
  } catch (error) {
    return { error };
  }
};

const known = ['value', 'lead', 'signal', 'again', 'retryDelay', 'onError', 'owner'];

const checkRunOptions = (options: RunOptions) => {
  checkKeys(options, known, 'run');
  const { value = '', lead, signal, again = true, retryDelay = defaultRetryDelayMs, onError, owner } = options;
  if (typeof lead !== 'function') throw wrongType('lead must be a function');
  checkWork(lead, 'lead');
  if (typeof again !== 'boolean') throw wrongType('again must be a boolean');
  if (onError !== undefined && typeof onError !== 'function') throw wrongType('onError must be a function');
  if (typeof retryDelay !== 'number') throw wrongType('retryDelay must be a number of milliseconds');
  if (!(retryDelay >= 1 && retryDelay <= retryDelayMsMax)) {
    throw outOfRange(`retryDelay must be 1 to ${retryDelayMsMax} milliseconds, not ${retryDelay}`);
  }
  return {
    value: checkValue(value),
    lead: bindContext(lead),
    signal: checkSignal(signal),
    again,
    retryDelayMs: retryDelay,
    onError: onError && bindContext(onError),
    owner: owner === undefined ? undefined : checkOwner(owner),
  };
};
