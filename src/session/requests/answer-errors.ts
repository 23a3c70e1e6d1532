import {
  type Answer,
  type CycleStep,
  type HoldName,
  kindOf,
  type LockKind,
  type Part,
  partitionCountAt,
  partitionsText,
} from '../../commands/index.ts';
import {
  BackendError,
  DeadlockError,
  FencedError,
  KindMismatchError,
  LimitExceededError,
  type LockError,
  NotHeldError,
  PermissionDeniedError,
  QueueFullError,
  SemaphoreLimitError,
  SessionExpiredError,
} from '../../errors.ts';
import { limitText } from './limit-texts.ts';

/** What a request asked for; without parts, the exclusive lock of that name. */
export interface RequestDescription {
  readonly name: string;
  readonly parts?: readonly Part[] | undefined;
  readonly guard?: HoldName | undefined;
  /** How error messages name it. Default: `lock "name"`. */
  readonly shown?: string | undefined;
}

/** How error messages name a hold. */
export const shownHold = ({ name, token }: HoldName): string => `lock ${JSON.stringify(name)} (token ${token})`;

/** The error for a request that got this answer. An answer that no such request should get is a `BackendError`. */
export const errorForAnswer = (wanted: RequestDescription, answer: Answer): LockError => {
  const shown = wanted.shown ?? `lock ${JSON.stringify(wanted.name)}`;
  switch (answer.kind) {
    case 'limit-exceeded':
      return new LimitExceededError(`${shown}: ${limitText(answer)}`);
    case 'session-expired':
      // This can answer the repetition of a request that was executed before the session ended.
      return new SessionExpiredError(`${shown}: the session had ended`, { outcome: 'unknown' });
    case 'kind-mismatch':
      return mismatchOf(wantedKind(wanted, answer.name), answer);
    case 'deadlock':
      return new DeadlockError(deadlockText(answer.cycle), { cycle: answer.cycle });
    case 'queue-full':
      return new QueueFullError(`${JSON.stringify(answer.name)} has too many waiters: maxQueueLength is ${answer.max}`);
    case 'semaphore-limit':
      return limitErrorOf(wanted, answer);
    case 'not-held':
      return new NotHeldError(
        `${shown} is not held under this ticket: it was released, lost, or attached since, or never was`,
      );
    case 'denied':
      return new PermissionDeniedError(answer.text);
    case 'fenced':
      return fencedErrorOf(shown, wanted.guard, answer.highest);
    default:
      return new BackendError(`${shown}: the cluster answered ${answer.kind}`, { outcome: 'unknown' });
  }
};

/** The semaphore whose limit in the cluster has caused this error. Undefined if partitions use its name. */
export const semaphoreBehind = (error: SemaphoreLimitError): string | undefined => semaphores.get(error);

/** Not a field of the error, because programs add their own fields to errors. */
const semaphores = new WeakMap<SemaphoreLimitError, string>();

const fencedErrorOf = (shown: string, { name, token }: HoldName = unknownHold, highest: number): LockError => {
  const guard = `${JSON.stringify(name)} with token ${token}`;
  if (highest === 0) return new FencedError(`${shown}: the hold that guards the call has ended: ${guard}`, { token });
  const text = `${shown} was written under a higher token than that of ${guard}`;
  return new FencedError(text, { token, highestSeen: highest });
};

const unknownHold: HoldName = { name: '', token: 0 };

const wantedKind = ({ parts = [] }: RequestDescription, name: string): LockKind =>
  kindOf(parts.find((part) => part.name === name)?.mode ?? 'X');

const mismatchOf = (wanted: LockKind, { name, is }: { readonly name: string; readonly is: LockKind }): LockError => {
  const text = `${JSON.stringify(name)} is in use as ${words[is]}, and cannot be ${words[wanted]} meanwhile`;
  return new KindMismatchError(text, { wanted, actual: is });
};

const limitErrorOf = (
  { parts = [] }: RequestDescription,
  { name, limit }: { readonly name: string; readonly limit: number },
): LockError => {
  const wanted = parts.find((part) => part.name === name)?.limit ?? 0;
  const count = partitionCountAt(limit);
  if (count !== undefined) {
    const text = `${JSON.stringify(name)} is in use for ${partitionsText(count)}: give the semaphore another name`;
    return new SemaphoreLimitError(text, { wanted, actual: limit });
  }
  const text = `semaphore ${JSON.stringify(name)} has ${limit} permits in all, and not ${wanted}`;
  const error = new SemaphoreLimitError(`${text}; see changeSemaphoreLimit`, { wanted, actual: limit });
  semaphores.set(error, name);
  return error;
};

const deadlockText = (cycle: readonly CycleStep[]): string => {
  const waits = cycle.map(
    ({ lock }, at) => `${at === 0 ? 'this request' : 'another owner'} waits for ${JSON.stringify(lock)}`,
  );
  if (cycle.length === 1) return `deadlock: ${waits[0]}, which its owner already holds or is waiting for`;
  return `deadlock: ${waits.join(', ')}, which closes the cycle`;
};

const words: Readonly<Record<LockKind, string>> = {
  exclusive: 'an exclusive lock',
  'reader-writer': 'a reader-writer lock',
  semaphore: 'a semaphore',
};
