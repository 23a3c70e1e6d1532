/**
 * Failed work leaves streams and child processes behind that nobody listens to. When Holdfast aborts them, they emit `error`,
 * and Node.js would end the process although the program has handled the failure. These exceptions become warnings.
 */

import { codeOf, fieldOf, report, silentLogger } from '../../platform/index.ts';

/**
 * Web streams pass the reason of an abort on as it is, and those of Node.js wrap it. After `failed` work only the wrapper is
 * tolerated, because the reason itself is what `throwIfAborted` throws: an interval would go on throwing it for ever.
 */
type OwnAbort = 'failed' | 'given-up';

const reasons = new WeakMap<object, OwnAbort>();

/** Keeps a stream or child that is aborted with this reason from ending the process. Call it in the turn of the abort. */
export function tolerateAbort<Reason extends object>(reason: Reason, kind: OwnAbort): Reason {
  reasons.set(reason, kind);
  if (process.listenerCount('uncaughtExceptionMonitor', monitor) === 0) process.on('uncaughtExceptionMonitor', monitor);
  return reason;
}

/** Undefined unless the value is a reason that `tolerateAbort` was given. */
export const ownAbortOf = (value: unknown): OwnAbort | undefined => reasons.get(Object(value));

/**
 * A listener for `uncaughtException` keeps the process alive at every error. So there is one only for an error that is
 * tolerated, added by this monitor, which Node.js calls just before.
 */
function monitor(err: unknown, origin: NodeJS.UncaughtExceptionOrigin): void {
  // It is left over if a domain has taken the last error.
  process.off('uncaughtException', keepAlive);
  // A rejection can be the failure of the program itself, which would then exit with 0 or hang.
  if (origin !== 'uncaughtException') return;
  const isWrapper = ownAbortOf(fieldOf(err, 'cause')) !== undefined && codeOf(err) === 'ABORT_ERR';
  if (!isWrapper && ownAbortOf(err) !== 'given-up') return;
  process.once('uncaughtException', keepAlive);
  const text = 'a stream or child process that had the signal of a lock was aborted, and has no listener for "error"';
  report(silentLogger, { logLevel: 'warn', text, err, about: { code: codeOf(err) } });
}

const keepAlive = (): void => undefined;
