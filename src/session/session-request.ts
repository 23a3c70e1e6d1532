import { type RequestBody, type Sequence, type SessionId, type SessionRequest, withHeader } from '../commands/index.ts';

/**
 * Frequent requests are always built with the same properties in the same order, which keeps code that reads them fast
 * in V8.
 */
export function requestOf(
  body: RequestBody,
  session: SessionId,
  { sequence, mark }: { readonly sequence: Sequence; readonly mark: Sequence },
): SessionRequest {
  switch (body.kind) {
    case 'acquire':
      return { kind: 'acquire', session, sequence, mark, name: body.name, mode: body.mode, waits: body.waits };
    case 'release':
      return { kind: 'release', session, sequence, mark, name: body.name, token: body.token };
    case 'cancel':
      return { kind: 'cancel', session, sequence, mark, target: body.target };
    default:
      return withHeader(body, { session, sequence, mark });
  }
}
