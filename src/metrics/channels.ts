import { type Channel, channel, type TracingChannel, tracingChannel } from 'node:diagnostics_channel';
import type { LockLostError } from '../errors.ts';
import type { AcquiredKind } from './lock-kind.ts';

// Nothing is published, and no message is made, while a channel has no subscriber.

/** `tracingChannel('holdfast:acquire')`: from the call until the lock is granted or the call has failed. */
export interface AcquireMessage {
  /** The node or client that was asked. */
  readonly provider: object | undefined;
  readonly names: readonly string[];
  readonly kind: AcquiredKind;
  /** When the request began to wait in a queue, in milliseconds since 1970. Undefined if it did not. */
  queuedAt: number | undefined;
  /** Check `kind` first: it is a `LeaseTerm` for `lease`, and otherwise a handle. Null if the lock was busy and the call did not wait. */
  result?: unknown;
  error?: unknown;
}

/** `tracingChannel('holdfast:use')`: while the function that was given to `use` or `useAll` runs. */
export interface UseMessage {
  /** The node or client that holds the locks. */
  readonly provider: object | undefined;
  readonly names: readonly string[];
  readonly tokens: readonly number[];
  /** Calls the function. A subscriber of `start` can replace it, to run the function in a context of its own. */
  run: <T>(fn: () => T) => T;
  result?: unknown;
  error?: unknown;
}

/** `holdfast:lost`: a lock was lost. */
export interface LostMessage {
  /** The node or client that held it. */
  readonly provider: object | undefined;
  readonly name: string;
  readonly token: number;
  readonly error: LockLostError;
}

/** `holdfast:role`: a node in this process has another leader, none, or a new term, or it has stopped. */
export interface RoleMessage {
  readonly node: string;
  readonly role: string;
  readonly term: number;
  /** Undefined if no leader is known. */
  readonly leader: string | undefined;
}

export const acquireChannel: TracingChannel<AcquireMessage, AcquireMessage> = tracingChannel('holdfast:acquire');
export const useChannel: TracingChannel<UseMessage, UseMessage> = tracingChannel('holdfast:use');
/** Its messages are of the type `LostMessage`. */
export const lostChannel: Channel = channel('holdfast:lost');
/** Its messages are of the type `RoleMessage`. */
export const roleChannel: Channel = channel('holdfast:role');
