// An adapter cannot always know that work has ended. Then its hold ends as a loss, so that the work is told.

import { type LockHandle, ownAbortOf, tolerateAbort } from '../../api/locks/index.ts';
import { silenceMs } from '../connection/disconnect.ts';

/** Why work may outlast its lock. What any client can cause by leaving has the reason `closed`, which raises no alert. */
export interface Doubt {
  readonly reason: 'closed' | 'overdue';
  /** Goes into the error of the signal. */
  readonly text: string;
}

export const cutOff: Doubt = {
  reason: 'closed',
  text: 'its result was cut off before its end, and the work behind it may go on',
};

export const stuckStream: Doubt = { reason: 'overdue', text: 'its stream was cut off, and has not stopped' };

export const notStoppedText = 'a stream was cut off and has not stopped: giving up the lock';

/** For the log, when a handler has not answered within `limitMs` after its client has left. */
export const unansweredText = (route: string, limitMs: number): string =>
  `${route}: the client has left, and the response was not ended within ${limitMs / 1_000} s: giving up the lock. ` +
  'Await all work in the handler, and answer even if the client has left';

/** Aborts the signal of the handle, and lets the lock pass on after its lock delay. */
export function giveUp(handle: LockHandle, { text, reason }: Doubt): void {
  if (handle.abandon(text, reason) && handle.loss !== undefined) tolerateAbort(handle.loss, 'given-up');
}

/** Whether `giveUp` has caused the loss of this handle. That is no failure to report. */
export const isGivenUp = (handle: LockHandle): boolean => ownAbortOf(handle.loss) === 'given-up';

/**
 * Waits for the end of a stream that was cut off, but for `silenceMs` at most. It can wait for an event that never comes, or
 * for the other copy of a cloned body. Without a limit, every client could then keep the lock for ever.
 */
export function endsInTime(ended: Promise<unknown>): Promise<boolean> {
  const late = Promise.withResolvers<false>();
  const timer = setTimeout(late.resolve, silenceMs, false).unref();
  return Promise.race([ended.then(() => true), late.promise]).finally(() => clearTimeout(timer));
}
