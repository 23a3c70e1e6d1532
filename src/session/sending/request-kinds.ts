import type { PlainBody, RequestBody, WriteBody } from '../../commands/index.ts';

const kindOf = (body: RequestBody): (PlainBody | WriteBody)['kind'] =>
  body.kind === 'guarded' ? body.request.kind : body.kind;

/** Whether the request keeps, completes or ends something that is held, and so must not wait behind new work. */
export function isUrgent(body: RequestBody): boolean {
  switch (kindOf(body)) {
    case 'extend-lease':
    case 'release-lease':
    case 'publish':
    case 'force-release':
    case 'request-revoke':
    case 'end-session':
      return true;
    default:
      return false;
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
