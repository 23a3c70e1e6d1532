import type { RequestBody, WriteBody } from '../../commands/index.ts';

const kindOf = (body: RequestBody): (RequestBody | WriteBody)['kind'] =>
  body.kind === 'guarded' ? body.request.kind : body.kind;

/**
 * Requests of one priority do not wait behind those of another. `urgent`: it keeps, completes or ends something that is held.
 * `write`: a holder stores a value. Writes can be many, so they are kept apart from urgent requests too.
 */
export function priorityOf(body: RequestBody): 'urgent' | 'write' | 'new-work' {
  switch (kindOf(body)) {
    case 'extend-lease':
    case 'release-lease':
    case 'publish':
    case 'force-release':
    case 'request-revoke':
    case 'end-session':
      return 'urgent';
    case 'write':
    case 'proclaim':
      return 'write';
    default:
      return 'new-work';
  }
}

/** Whether the request asks for a hold, which would only be in the way once its caller has left. */
export function asksForHold(body: RequestBody): boolean {
  switch (kindOf(body)) {
    case 'acquire':
    case 'acquire-all':
    case 'upgrade':
    case 'steal':
    case 'take-over':
    case 'take-lease':
      return true;
    default:
      return false;
  }
}
