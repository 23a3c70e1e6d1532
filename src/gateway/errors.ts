import {
  BackendError,
  ConnectionError,
  CorruptStorageError,
  DataDirInUseError,
  LimitExceededError,
  type LockError,
  type LockErrorInit,
  NotReadyError,
  OverloadedError,
  outOfRange,
  PermissionDeniedError,
  QuarantinedError,
  RemovedError,
  SessionExpiredError,
  ShuttingDownError,
  UpgradePendingError,
  WrongClusterError,
} from '../errors.ts';
import type { Failure } from './failure.ts';

const failures = new WeakMap<object, Failure>();

/** Converts a failure into the error for the caller. The error that caused the failure, if any, becomes its `cause`. */
export const errorFor = (failure: Failure, given: LockErrorInit = {}): LockError | RangeError => {
  const error = newError(failure, given);
  failures.set(error, failure);
  return error;
};

/** The failure from which `errorFor` has made this error in this thread. Kinds are no part of the public errors. */
export const failureBehind = (error: unknown): Failure | undefined =>
  typeof error === 'object' && error !== null ? failures.get(error) : undefined;

const newError = (failure: Failure, given: LockErrorInit): LockError | RangeError => {
  const init = failure.cause !== undefined ? { cause: failure.cause, ...given } : given;
  const { code, text } = failure;
  switch (code) {
    case 'BACKEND':
      return new BackendError(text, init);
    case 'CONNECTION':
      return new ConnectionError(text, init);
    case 'SHUTTING_DOWN':
      return new ShuttingDownError(text, init);
    case 'NOT_READY':
      return new NotReadyError(text, init);
    case 'QUARANTINED':
      return new QuarantinedError(text, init);
    case 'OVERLOADED':
      return new OverloadedError(text, init);
    case 'LIMIT_EXCEEDED':
      return new LimitExceededError(text, init);
    case 'SESSION_EXPIRED':
      return new SessionExpiredError(text, init);
    case 'CORRUPT_STORAGE':
      return new CorruptStorageError(text, init);
    case 'DATA_DIR_IN_USE':
      return new DataDirInUseError(text, init);
    case 'WRONG_CLUSTER':
      return new WrongClusterError(text, init);
    case 'UPGRADE_PENDING':
      return new UpgradePendingError(text, init);
    case 'PERMISSION_DENIED':
      return new PermissionDeniedError(text, init);
    case 'REMOVED':
      return new RemovedError(text, init);
    case 'INVALID_ARGUMENT':
      return outOfRange(text);
    default:
      return code satisfies never;
  }
};
