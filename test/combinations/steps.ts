import type { TableLimits } from '../../src/commands/index.ts';
import type { PageLimits } from '../../src/gateway/index.ts';
import type { SessionLimits } from '../../src/session/index.ts';

/** A scenario has three processes with roles. The first takes most steps, so that its calls race with each other. */
export type Role = 0 | 1 | 2;

/** Where the process of a role runs, as of the start of the scenario. */
export type Place = 'client' | 'leader' | 'follower';

export interface Scenario {
  readonly seed: number;
  readonly sessionTtl: number;
  readonly networkDelay: number;
  readonly places: readonly [Place, Place, Place];
  /** Whether `isHeld` is read after each wait. Reading it can end a hold, which hides what happens otherwise. */
  readonly polls: boolean;
  /** If it is set, most processes have a thread, and most of those this option. 0: none has the option. */
  readonly maxEventLoopBlock?: number;
  /** Whether the nodes treat their few clients like thousands. */
  readonly isCrowded?: boolean;
  /** Whether the nodes treat two calls of a process like a burst of thousands. */
  readonly hasSmallBounds?: boolean;
  /** With them, the first process also waits for a lock during the whole run. */
  readonly tinyLimits?: TinyLimits;
  /** Default: those of real nodes and clients. */
  readonly pages?: PageLimits;
  readonly steps: readonly Step[];
}

/** Limits of sessions that a few calls reach. */
export interface TinyLimits {
  readonly table: Pick<TableLimits, Extract<keyof TableLimits, `${string}PerSessionMax`>>;
  readonly process: SessionLimits;
}

/** How a lock is requested: by which call or facade. */
export type Way =
  'acquire' | 'try' | 'use' | 'campaign' | 'lead' | 'tick' | 'mutex' | 'web lock' | 'flight' | 'partitions';

/** Themes use `x` and `y`. The others are for the episodes of `limit-steps.ts`, and for the long wait. */
const exclusiveLocks = ['x', 'y', 'e1', 'e2', 'e3', 'e4', 'standby'] as const;

export type ExclusiveLock = (typeof exclusiveLocks)[number];

/** The modes are those of the lock `rw`, and the permits those of the semaphore `s`. */
export type Target = ExclusiveLock | 'read' | 'upgradeable' | 'write' | 'one permit' | 'two permits' | 'x and rw';

export const isExclusiveLock = (target: Target): target is ExclusiveLock =>
  exclusiveLocks.some((name) => name === target);

/** The optional parts of a request. Those that its way or target does not allow are left out when it is made. */
export interface Extras {
  /** Each process has its own `ann` and `bob`. `shared` is the same owner in all processes. */
  readonly owner?: 'ann' | 'bob' | 'shared';
  /** The owner comes from `withOwner`. */
  readonly isScoped?: true;
  readonly reentrant?: true;
  readonly localHandOff?: true;
  readonly maxHold?: number;
  readonly lockDelay?: number;
  readonly transfer?: 'transferable' | 'sticky';
  readonly timeout?: number;
  /** The request is aborted when the newest hold of its process is lost. */
  readonly endsWithHold?: true;
  /** It listens for `onQueued` and `contended`, which cause further messages. */
  readonly watches?: true;
  /** The work ends as soon as it has begun. */
  readonly isBrief?: true;
  /** Work throws when it ends, and `own` at once. */
  readonly fails?: 'always' | 'on one partition';
  /** No step ends the work of a single flight before the ending. */
  readonly hangs?: true;
  readonly shareErrors?: true;
  /** What the listener for `lost` does. */
  readonly onLost?: 'request again' | 'release' | 'close';
}

export interface Request extends Extras {
  readonly kind: 'request';
  readonly role: Role;
  readonly way: Way;
  readonly target: Target;
}

/** A loop over `events`. With `break`, it ends at the first event, or else by its signal. */
export interface ReadEvents {
  readonly kind: 'read events';
  readonly role: Role;
  readonly prefix: string;
  readonly endsBy: 'signal' | 'return' | 'break';
}

export interface LeaseStep {
  readonly kind: 'lease';
  readonly role: Role;
  readonly call: 'tryAcquire' | 'extend' | 'release';
  readonly id: string;
  readonly ttl: number;
  /** 0 is the default. */
  readonly timeout: number;
}

/** What a process does. `pick` counts back from the newest hold, call or ticket. A step with nothing to pick is skipped. */
export type Action =
  | Request
  | LeaseStep
  | { readonly kind: 'extend'; readonly role: Role; readonly pick: number; readonly ms: number }
  | { readonly kind: 'release' | 'abort' | 'downgrade' | 'try upgrade'; readonly role: Role; readonly pick: number }
  | ({
      readonly kind: 'upgrade' | 'attach';
      readonly role: Role;
      readonly pick: number;
      readonly timeout?: number;
    } & Scoped)
  | ({
      readonly kind: 'force release' | 'steal' | 'request revoke';
      readonly role: Role;
      readonly target: Target;
    } & Scoped)
  | { readonly kind: 'close session'; readonly role: Role; readonly of: Role }
  | { readonly kind: 'close'; readonly role: Role; readonly gracePeriod: number };

/** The host of a role, or a node by its present part in the cluster. */
export type Host = Role | 'leader' | 'follower' | 'other follower';

/** The messages that a host receives, those that it sends, or only the log entries that it receives. */
export type Direction = 'to' | 'from' | 'entries to';

/**
 * What happens to messages that are held back. `lose` drops those between nodes and delivers the others: messages of
 * clients are lost only when a client gives up its stream.
 */
export type Delivery = 'one' | 'all' | 'all but entries' | 'lose';

export type Fault =
  | { readonly kind: 'hold back'; readonly host: Host; readonly direction: Direction }
  | { readonly kind: 'deliver'; readonly what: Delivery; readonly endsBlocks?: true }
  | { readonly kind: 'isolate' | 'disconnect' | 'pause' | 'suspend' | 'kill'; readonly host: Host }
  /**
   * These hit one side of a process with a thread. `block at grant` blocks the application in the turn in which it next
   * gets a lock with `maxHold`.
   */
  | { readonly kind: 'block' | 'block at grant' | 'pause thread' | 'end thread'; readonly host: Host }
  | { readonly kind: 'jump clock'; readonly host: Host; readonly ms: number }
  /** `restart` ends all faults, and replaces the processes that have ended. `resume threads` ends no block. */
  | { readonly kind: 'split nodes' | 'heal' | 'resume' | 'resume threads' | 'restart' };

/** Steps without a wait between them happen in one turn of the event loop. */
export type Wait =
  | { readonly kind: 'wait'; readonly ms: number }
  | { readonly kind: 'wait for'; readonly event: 'grant' | 'loss' | 'answer' }
  /** See `checkBlocked`. */
  | { readonly kind: 'check blocked' }
  /** Until `ms` before the newest hold of the first process would be lost. */
  | { readonly kind: 'approach deadline'; readonly ms: number };

/** A crash loop has a further client, which is a worker of the partitions. */
export type CrashLoopStep = { readonly kind: 'start worker' } | { readonly kind: 'crash worker' };

export type Step = Action | Fault | Wait | CrashLoopStep | ReadEvents | { readonly kind: 'end reader' };

/** A steal or an attach runs under `withOwner` with this owner. */
type Scoped = { readonly owner?: 'ann' | 'bob' };
