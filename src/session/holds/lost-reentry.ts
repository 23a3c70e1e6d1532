import type { HoldName } from '../../commands/index.ts';
import { LockLostError, type LockOutcome } from '../../errors.ts';
import { shownHold } from '../requests/answer-errors.ts';
import type { TerminationCause } from '../requests/reply-handler.ts';
import { escapeControls } from '../requests/termination-cause.ts';

/** The error of a reentry whose hold is lost. */
export const lostBeforeReentry = (
  hold: HoldName,
  { reason, text, by, attachedBy }: TerminationCause,
  outcome: LockOutcome,
): LockLostError =>
  new LockLostError(escapeControls(`${shownHold(hold)} was lost before its reentry: ${text}`), {
    reason,
    by,
    attachedBy,
    outcome,
  });

/** Makes that error for later reentries, and keeps nothing else of the hold in memory. */
export const refusalAfterLoss =
  ({ name, token }: HoldName, cause: TerminationCause) =>
  (): LockLostError =>
    lostBeforeReentry({ name, token }, cause, 'not-applied');
