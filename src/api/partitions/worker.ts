import { CancelledError, EventsLostError, FencedError, LockError, TimeoutError } from '../../errors.ts';
import { whenAborted } from '../../platform/index.ts';
import type { Hold } from '../../session/index.ts';
import { CampaignLoop } from '../election/index.ts';
import type { ClusterEvents, EventOptions, LockInspection, QueryOptions } from '../queries/index.ts';
import { claimsIn, claimsText, leaving, lockPrefixOf } from './claims.ts';
import { type Own, Ownership, type OwnershipContext } from './ownership.ts';
import { planOf } from './plan.ts';

/** The components that a worker uses. */
export interface WorkerContext extends OwnershipContext {
  readonly inspect: (name: string, options?: QueryOptions) => Promise<LockInspection>;
  readonly events: (options: EventOptions) => ClusterEvents;
}

/** What all workers of one run have in common. */
export interface WorkerTask {
  readonly count: number;
  readonly own: Own;
  /** Whether a grace period of `close` has begun, which limits the time for `own` by itself. */
  readonly isClosing: () => boolean;
}

/** A partition that the worker claims, or is giving up. */
interface Slot {
  /** Asks for the lock, again after each ownership. Undefined until the claim is confirmed. */
  loop: CampaignLoop | undefined;
  /** From a grant until the release. */
  ownership: Ownership | undefined;
  /** Why it is given up. */
  reason: unknown;
}

type Failure = { readonly error: unknown } | undefined;

/** The first pause between two ownerships or memberships, in milliseconds. It doubles with each consecutive failure. */
export const retryDelayMs = 1_000;

/** How long to rest after a read has failed, in milliseconds. */
const restMs = 250;

/**
 * One membership of a run. At each change of the semaphore, it computes the plan and moves its own claims towards it:
 *
 *   1. It claims a partition that the plan gives it, and asks for the lock when a later read confirms the claim.
 *   2. The owner sees that claim, ends its work, and releases the lock.
 *
 * An owner lets go only because of such a claim, so it keeps working while its successor is paused.
 */
export class Worker {
  readonly #membership: Hold;
  readonly #task: WorkerTask;
  readonly #context: WorkerContext;
  readonly #ended: (failure: Failure) => void;
  readonly #claimed = new Map<number, Slot>();
  /** The slots whose loop has not ended, claimed or not. */
  readonly #active = new Set<Slot>();
  readonly #leave = new AbortController();
  #published = '';
  #isPublishDue = false;
  #failure: Failure;

  /** `ended` is called when the worker has left, and has released all its partitions. */
  constructor(membership: Hold, task: WorkerTask, context: WorkerContext, ended: (failure: Failure) => void) {
    this.#membership = membership;
    this.#task = task;
    this.#context = context;
    this.#ended = ended;
  }

  get owned(): number {
    return [...this.#active].filter(({ ownership }) => ownership?.isWorking === true).length;
  }

  /** The partitions that it claims, and on which it does not work. */
  get unowned(): number {
    return [...this.#claimed.values()].filter(({ ownership }) => ownership?.isWorking !== true).length;
  }

  begin(): void {
    const membership = this.#membership;
    membership.listen({ jeopardy: () => undefined, recovered: () => undefined, lost: (error) => this.leave(error) });
    if (membership.loss === undefined) void this.#follow();
    else this.leave(membership.loss);
  }

  /** The membership stays until all work has ended, because it keeps out workers with another count. */
  leave(reason: unknown, failure?: Failure): void {
    if (this.#leave.signal.aborted) return;
    this.#failure = failure;
    this.#leave.abort();
    if (this.#active.size === 0) this.#ended(failure);
    else this.#proclaim(leaving);
    for (const index of [...this.#claimed.keys()]) this.#drop(index, reason);
  }

  async #follow(): Promise<void> {
    const { signal } = this.#leave;
    while (!signal.aborted) {
      try {
        const view = await this.#context.inspect(this.#membership.name);
        if (signal.aborted) return;
        this.#step(view);
        await this.#changeAfter(view.appliedIndex);
      } catch (error) {
        const mayPass = error instanceof LockError && (error.retryable || error instanceof EventsLostError);
        if (!mayPass) return this.leave(error, { error });
        if (!signal.aborted) await this.#rest();
      }
    }
  }

  async #changeAfter(after: number): Promise<void> {
    const { name } = this.#membership;
    for await (const event of this.#context.events({ prefix: name, after, signal: this.#leave.signal })) {
      if ('token' in event && event.name === name) return;
    }
  }

  #rest(): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        timer.cancel();
        forget();
        resolve();
      };
      const timer = this.#context.clock.after(restMs, wake);
      const forget = whenAborted(this.#leave.signal, wake);
    });
  }

  #step({ holders }: LockInspection): void {
    const { count } = this.#task;
    const workers = holders.filter(({ metadata }) => metadata !== leaving);
    const self = workers.findIndex(({ token }) => token === this.#membership.token);
    // Newer claims of this worker are on their way, and will cause another step.
    if (self < 0 || (workers[self]?.metadata ?? '') !== this.#published) return;
    const claims = workers.map(({ metadata }) => claimsIn(metadata ?? '', count));
    const plan = planOf(claims, count);
    for (const [index, at = self] of plan.entries()) {
      // A listener of `stop` can end the run.
      if (this.#leave.signal.aborted) return;
      const slot = this.#claimed.get(index);
      if (at === self) {
        if (slot === undefined) this.#claimed.set(index, { loop: undefined, ownership: undefined, reason: undefined });
        else if (slot.loop === undefined) this.#ask(index, slot);
      } else if (slot !== undefined && (slot.ownership === undefined || claims[at]?.wants.includes(index) === true)) {
        this.#drop(index, new CancelledError(`partition ${index} moves to another worker`));
      }
    }
    this.#publishSoon();
  }

  #ask(index: number, slot: Slot): void {
    const { name, token } = this.#membership;
    const request = { kind: 'acquire', name: lockPrefixOf(name) + index, mode: 'X', waits: true } as const;
    slot.loop = new CampaignLoop({ request, guard: { name, token }, again: true, retryDelayMs }, this.#context, {
      leads: (hold, ended) => {
        slot.ownership = new Ownership(hold, this.#context, (failure) => {
          slot.ownership = undefined;
          this.#publishSoon();
          ended(failure);
        });
        slot.ownership.run(index, this.#task.own);
        this.#publishSoon();
      },
      stops: () => slot.ownership?.stop(slot.reason, !this.#task.isClosing()),
      failed: () => undefined,
      over: (failure) => {
        const wasLeaving = this.#leave.signal.aborted;
        this.#active.delete(slot);
        if (wasLeaving && this.#active.size === 0) this.#ended(this.#failure);
        // A fenced request means that the membership is lost, and the run joins again.
        if (failure !== undefined)
          this.leave(failure.error, failure.error instanceof FencedError ? undefined : failure);
      },
    });
    this.#active.add(slot);
    slot.loop.begin();
  }

  #drop(index: number, reason: unknown): void {
    const slot = this.#claimed.get(index);
    if (slot === undefined) return;
    this.#claimed.delete(index);
    slot.reason = reason;
    if (this.#active.has(slot)) slot.loop?.stop();
  }

  /** Many grants arrive in one turn of the event loop, and need only one request. */
  #publishSoon(): void {
    if (this.#isPublishDue) return;
    this.#isPublishDue = true;
    this.#context.clock.soon(() => {
      this.#isPublishDue = false;
      if (this.#leave.signal.aborted) return;
      const indexes = (isOwned: boolean): number[] =>
        [...this.#claimed].flatMap(([index, { ownership }]) => ((ownership !== undefined) === isOwned ? [index] : []));
      this.#proclaim(claimsText({ owns: indexes(true), wants: indexes(false) }));
    });
  }

  #proclaim(value: string): void {
    if (value === this.#published || this.#membership.isGone) return;
    this.#published = value;
    this.#membership.proclaim({ value, limitMs: this.#context.pool.ttlMs }, (error) => {
      // After a timeout, the request goes on.
      if (error !== undefined && !(error instanceof TimeoutError)) this.leave(error);
    });
  }
}
