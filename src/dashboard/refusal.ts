import { partiesTextOf } from '../errors.ts';
import { codeOf, messageOf } from '../platform/index.ts';
import { isLockError } from './error-codes.ts';

/** A request that is not executed. The page and scripts show the text to their user. */
export class RefusedRequest extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

/** The HTTP status and text for any error. */
export function refusalOf(error: unknown): { readonly status: number; readonly text: string } {
  const text = `${messageOf(error)}${partiesTextOf(error)}`;
  if (error instanceof RefusedRequest) return { status: error.status, text };
  const code = codeOf(error);
  if (code === 'INVALID_NAME' || code === 'INVALID_ARGUMENT') return { status: 400, text };
  if (code === 'PERMISSION_DENIED') return { status: 403, text };
  return { status: isLockError(error) ? 503 : 500, text };
}
