import type { CallToWrite, PartToWrite, ResultToWrite } from '../linearizability/index.ts';
import type { LockNames } from './lock-names.ts';
import type { Answer, RequestedPart } from './messages.ts';

/** A request for one lock or several together. */
export interface LockRequest {
  /** The name whose operations are counted, to limit the length of its history. */
  readonly group: { readonly names: LockNames; readonly name: string };
  readonly parts: readonly RequestedPart[];
  /** With 0, there is only one attempt. */
  readonly timeout: number | undefined;
  readonly isOwned?: boolean;
  readonly reenters?: boolean;
}

/** An exclusive lock. */
export const exclusive = (name: string): RequestedPart => ({ kind: 'exclusive', name });

/** A request for a reader-writer lock. */
export const readerWriter = (
  group: LockRequest['group'],
  mode: 'read' | 'upgradeable' | 'write',
  timeout: number | undefined,
): LockRequest => ({ group, parts: [{ kind: 'reader-writer', name: group.name, mode }], timeout });

/** The call as it is written to the history. */
export function callOf({ parts, timeout, isOwned, reenters }: LockRequest, client: string): CallToWrite {
  const requester = { client, ...(isOwned === true ? { owner: client } : {}) };
  const wait = timeout === undefined || timeout === 0 ? {} : { wait_ms: timeout };
  const [part, ...others] = parts.map(writtenPart);
  const isTry = timeout === 0;
  if (part === undefined || others.length > 0) {
    return { f: isTry ? 'tryAcquireAll' : 'acquireAll', ...requester, ...wait, parts: parts.map(writtenPart) };
  }
  return {
    f: isTry ? 'tryAcquire' : 'acquire',
    ...requester,
    ...wait,
    ...part,
    ...(reenters === true ? { reenters } : {}),
  };
}

function writtenPart(part: RequestedPart): PartToWrite {
  const { name } = part;
  switch (part.kind) {
    case 'exclusive':
      return { name };
    case 'semaphore':
      return { name, permits: part.permits, limit: part.limit };
    case 'reader-writer':
      return { name, mode: part.mode === 'read' ? 'r' : part.mode === 'write' ? 'w' : 'u' };
    default:
      return part satisfies never;
  }
}

/** The result in the history if the lock was certainly not granted, or undefined. */
export function refusalIn(answer: Answer | undefined): ResultToWrite | undefined {
  if (answer?.kind === 'busy') return { granted: false, reason: 'held' };
  if (answer?.kind !== 'error' || answer.outcome !== 'not-applied') return undefined;
  const { code, cycle, limit } = answer;
  if (code === 'TIMEOUT') return { granted: false, reason: 'timeout' };
  if (code === 'DEADLOCK' && cycle !== undefined) return { granted: false, reason: 'deadlock', cycle };
  if (code === 'SEMAPHORE_LIMIT' && limit !== undefined) return { granted: false, reason: 'wrong-limit', limit };
  return undefined;
}
