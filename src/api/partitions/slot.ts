import { partitionPrefixOf } from '../../commands/index.ts';
import { CancelledError, LockError } from '../../errors.ts';
import { report } from '../../platform/index.ts';
import type { Hold } from '../../session/index.ts';
import { CampaignLoop, mayPass } from '../election/index.ts';
import type { Claims } from './claims.ts';
import { type Own, Ownership, type OwnershipContext } from './ownership.ts';
import { type Retries, retryDelayMs } from './retries.ts';

/** What all workers of one run have in common. */
export interface WorkerTask {
  readonly count: number;
  readonly own: Own;
  /** That of the `withOwner` around the run, which `own` inherits. */
  readonly owner: string | undefined;
  readonly retries: Retries;
}

/** What the slots of a worker have in common. */
export interface SlotDeps {
  readonly membership: Hold;
  readonly task: WorkerTask;
  readonly context: OwnershipContext;
  /** The claim of a slot may have changed. */
  readonly changed: () => void;
  /** A slot is idle again, with the error if the worker cannot go on. */
  readonly idle: (slot: Slot, failure?: { readonly error: unknown }) => void;
}

/** Logs a refusal that a run survives, but that needs an operator. */
export function reportRefusal({ logger }: OwnershipContext, lock: string, err: unknown): void {
  if (err instanceof LockError && err.retryable) return;
  report(logger, {
    logLevel: 'warn',
    text: 'a request for partitions was refused; the worker tries again',
    err,
    about: { lock },
  });
}

/** The attempts of a worker at one partition, one after the other: it asks for the lock, runs `own`, and releases the lock. */
export class Slot {
  readonly index: number;
  /** Whether the partition is in the share of another worker, which has not taken it. */
  isStandIn = false;
  /** Whether it counts as owned during the pause between two ownerships, so that nobody stands in. */
  isKept = false;
  readonly #deps: SlotDeps;
  /** From the request until the release. */
  #attempt: CampaignLoop | undefined;
  /** From the grant until `own` has ended. */
  #ownership: Ownership | undefined;
  #reason: unknown;

  constructor(index: number, deps: SlotDeps) {
    this.index = index;
    this.#deps = deps;
  }

  get isIdle(): boolean {
    return this.#attempt === undefined;
  }

  get isOwner(): boolean {
    return this.#ownership !== undefined;
  }

  get isWorking(): boolean {
    return this.#ownership?.isWorking === true;
  }

  get claim(): keyof Claims | undefined {
    if (this.isOwner || this.isKept) return 'owns';
    return this.isStandIn ? undefined : 'wants';
  }

  /** Begins an attempt. A stand-in does not wait for the lock, because its owner would take that for the successor's request. */
  ask(): void {
    const { membership, context } = this.#deps;
    const guard = { name: membership.name, token: membership.token };
    const name = partitionPrefixOf(membership.name) + this.index;
    const request = { kind: 'acquire', name, mode: 'X', waits: !this.isStandIn } as const;
    let wasGranted = false;
    this.#attempt = new CampaignLoop({ request, guard, again: false, retryDelayMs }, context, {
      leads: (hold, ended) => {
        wasGranted = true;
        this.#own(hold, ended);
      },
      stops: () => this.#ownership?.stop(this.#reason),
      failed: () => undefined,
      over: (failure) => {
        this.#attempt = undefined;
        // After a grant, the error is the loss of the lock, of which `own` was told.
        if (wasGranted || failure === undefined) return this.#deps.idle(this);
        if (!mayPass(failure.error)) return this.#deps.idle(this, failure);
        reportRefusal(context, name, failure.error);
        this.#noteEnd(context.clock.now(), true);
        this.#deps.idle(this);
      },
    });
    this.#attempt.begin();
  }

  /** Calls `listener` when another worker waits for the lock that this slot holds. Undefined ends that. */
  whenContended(listener: (() => void) | undefined): void {
    this.#ownership?.whenContended(listener);
  }

  /** Ends the current attempt, for a planned move unless there is another reason. */
  stop(cause?: { readonly reason: unknown }): void {
    if (this.#attempt === undefined) return;
    this.#reason = cause ? cause.reason : new CancelledError(`partition ${this.index} moves to another worker`);
    this.#attempt.stop();
  }

  #own(hold: Hold, ended: () => void): void {
    const { context, task, changed } = this.#deps;
    const startedAt = context.clock.now();
    this.#ownership = new Ownership(hold, context, (hasFailed) => {
      this.#ownership = undefined;
      this.#noteEnd(startedAt, hasFailed);
      changed();
      ended();
    });
    this.#ownership.run(this.index, task.own, task.owner);
    changed();
  }

  #noteEnd(startedAt: number, hasFailed: boolean): void {
    const { retries } = this.#deps.task;
    if (hasFailed) retries.noteFailure(this.index, startedAt, this.#deps.context.clock.now());
    else retries.noteSuccess(this.index, startedAt);
    this.isKept = !this.isStandIn && !retries.keepsFailing(this.index);
  }
}
