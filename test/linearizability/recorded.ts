import type { AcquireAll, Answer, Cancel, Mode, Part, SessionRequest } from '../../src/commands/index.ts';
import type { CallToWrite, Mode as ModeToWrite, PartToWrite, ResultToWrite } from './index.ts';

/** The requests that recorded runs use. Histories support no others. */
export type RecordedRequest = Exclude<SessionRequest, { readonly kind: (typeof unrecorded)[number] }>;

const unrecorded = [
  ...(['proclaim', 'guarded', 'publish', 'confirm'] as const),
  ...(['force-release', 'end-session', 'request-revoke', 'steal', 'take-over'] as const),
] as const;

export function recordedOf(request: SessionRequest): RecordedRequest {
  if (isRecorded(request)) return request;
  throw new Error(`a recorded run asks for what no history tells: ${request.kind}`);
}

const isRecorded = (request: SessionRequest): request is RecordedRequest =>
  !unrecorded.some((kind) => kind === request.kind);

/** The call in the history for a request of a session. */
export function callOf(request: Exclude<RecordedRequest, Cancel>, client: string): CallToWrite {
  switch (request.kind) {
    case 'acquire':
      return { f: request.waits ? 'acquire' : 'tryAcquire', name: request.name, client };
    case 'acquire-all':
      return acquireOf(request, client);
    case 'upgrade':
      return { f: 'upgrade', name: request.name, client, token: request.token };
    case 'downgrade':
      return {
        f: 'downgrade',
        name: request.name,
        client,
        token: request.token,
        to: request.to === 'U' ? 'u' : 'r',
      };
    case 'limit':
      return { f: 'setLimit', name: request.name, client, permits: request.limit };
    case 'begun':
    case 'extend':
      return { f: 'validate', name: request.name, client, token: request.token };
    // The client of a lease is its id, whichever session asks.
    case 'take-lease':
      return { f: 'tryAcquire', name: request.name, client: request.id };
    case 'extend-lease':
      return { f: 'holder', name: request.name };
    case 'release-lease':
      return { f: 'release', name: request.name, client: request.id, token: request.token };
    case 'abandon':
    case 'release':
      return { f: 'release', name: request.name, client, token: request.token };
    default:
      return request satisfies never;
  }
}

/** The result in the history for an answer, or undefined if the outcome is unknown. */
export function resultOf(request: RecordedRequest, answer: Answer): ResultToWrite | undefined {
  switch (request.kind) {
    case 'acquire':
    case 'acquire-all':
    case 'upgrade':
      return grantingOf(answer);
    case 'downgrade':
    case 'limit':
      return doneBy(answer);
    case 'begun':
    case 'extend':
      return answer.kind === 'session-expired' ? undefined : { held: answer.kind !== 'not-held' };
    case 'take-lease':
      if (answer.kind === 'leased') return { granted: true, token: answer.token };
      return answer.kind === 'busy' ? grantingOf(answer) : undefined;
    case 'extend-lease':
      return answer.kind === 'leased' ? { holders: [{ client: request.id, token: answer.token }] } : undefined;
    case 'release-lease':
    case 'abandon':
    case 'release':
      return releaseOf(answer);
    case 'cancel':
      return undefined;
    default:
      return request satisfies never;
  }
}

/** The mode in the history. It is `w` for all locks except reader-writer locks. */
export const modeOf = (mode: Mode): ModeToWrite => (mode === 'R' ? 'r' : mode === 'U' ? 'u' : 'w');

function acquireOf({ parts, waits, owner, reenters }: AcquireAll, client: string): CallToWrite {
  const requester = owner === undefined ? { client } : { client, owner };
  const [part, ...others] = parts.map(partOf);
  if (part === undefined || others.length > 0) {
    return { f: waits ? 'acquireAll' : 'tryAcquireAll', ...requester, parts: parts.map(partOf) };
  }
  return { f: waits ? 'acquire' : 'tryAcquire', ...requester, ...part, ...(reenters ? { reenters } : {}) };
}

function partOf({ name, mode, permits, limit }: Part): PartToWrite {
  if (mode === 'S') return { name, permits, limit };
  return mode === 'X' ? { name } : { name, mode: modeOf(mode) };
}

function grantingOf(answer: Answer): ResultToWrite | undefined {
  switch (answer.kind) {
    case 'granted':
      return { granted: true, token: answer.token };
    case 'busy':
      return { granted: false, reason: 'held' };
    case 'cancelled':
      return { granted: false, reason: 'cancelled' };
    case 'limit-exceeded':
      return { granted: false, reason: 'limit' };
    case 'session-expired':
      return { granted: false, reason: 'session' };
    case 'not-held':
      return { granted: false, reason: 'gone' };
    case 'wrong-mode':
      return { granted: false, reason: 'mode' };
    case 'deadlock':
      return { granted: false, reason: 'deadlock', cycle: answer.cycle };
    case 'semaphore-limit':
      return { granted: false, reason: 'wrong-limit', limit: answer.limit };
    default:
      return undefined;
  }
}

function doneBy(answer: Answer): ResultToWrite | undefined {
  switch (answer.kind) {
    case 'downgraded':
    case 'limit-changed':
      return { done: true };
    case 'not-held':
      return { done: false, reason: 'gone' };
    case 'wrong-mode':
      return { done: false, reason: 'mode' };
    case 'session-expired':
      return { done: false, reason: 'session' };
    default:
      return undefined;
  }
}

function releaseOf(answer: Answer): ResultToWrite | undefined {
  switch (answer.kind) {
    case 'released':
      return { released: true };
    case 'not-held':
      return { released: false };
    case 'session-expired':
      return { released: false, reason: 'session' };
    default:
      return undefined;
  }
}
