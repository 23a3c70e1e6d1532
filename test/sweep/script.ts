import type { Exception } from './manual.ts';

/** One call, and what must be true of it. The rules read these functions again at the end of the run. */
export interface Attempt<T = unknown> {
  call(): Promise<T>;
  /** How often it has acted so far. A read has none. */
  effects?(): number;
  /** Whether this result says that it has acted. Default: true. Undefined: the result does not tell. */
  claims?(value: T): boolean | undefined;
  /** What is wrong with its result, if anything. */
  wrongResult?(value: T): string | false;
  /** Whether it has begun the work that it was given, after which the outcome of each error is `unknown`. */
  hasWorked?(): boolean;
  /** Whether a grace period that begins now must let it finish. Default: false. */
  finishesInGrace?(): boolean;
  /** The code with which it fails even without an interruption. */
  readonly failsWith?: string;
  /** The codes with which it may fail once the rival has acted. */
  readonly stoppedWith?: readonly string[] | 'any code';
  readonly exceptions?: readonly Exception[];
}

/** The call that is interrupted, and a rival's call that conflicts with it. */
export interface Script<T = unknown> extends Attempt<T> {
  rival(): Promise<unknown>;
  /** Whether the rival's change is in force. The handles that it keeps are checked anyway. */
  survives?(): boolean;
}

/** What the world must know of a scenario before it starts. */
export interface Traits {
  /** The caller has no session, and the rival's call may take seconds. */
  readonly isAdministrative?: boolean;
  /** The call has to open the caller's session. */
  readonly isFirstCall?: boolean;
  /** It reads in several steps, so it also meets a return to its first node, and a restore. */
  readonly continues?: boolean;
  /** The caller is a client that may inspect only `a/*` and `jobs/*`. */
  readonly isLimited?: boolean;
  readonly isSealed?: boolean;
  /** The calls choose the leader, so no interruption does. */
  readonly choosesLeader?: boolean;
}

/** `lost answer` to `grace period` meet every call. */
export type Interruption = 'lost answer' | 'late request' | 'outage' | 'grace period' | 'return' | 'restore';
