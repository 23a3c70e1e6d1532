import { type Address, parseAddress } from '../platform/index.ts';

/**
 * - `INVALID_ADDRESS`: not `host:port`.
 * - `INSECURE`: unencrypted connections to other machines are not allowed.
 * - `ADDRESS_IN_USE`: another process listens on the address.
 * - `LISTEN_FAILED`: the address does not belong to this host, or the system refused for another reason (see `cause`).
 * - `CLOSED`: the transport was already closed, or was closed during the call.
 */
export type TransportErrorCode = 'INVALID_ADDRESS' | 'INSECURE' | 'ADDRESS_IN_USE' | 'LISTEN_FAILED' | 'CLOSED';

/** The transport cannot listen, or an address cannot be used. Errors of peers are never thrown. */
export class TransportError extends Error {
  override readonly name = 'TransportError';
  readonly code: TransportErrorCode;

  constructor(code: TransportErrorCode, message: string, options?: { readonly cause?: unknown }) {
    super(message, options);
    this.code = code;
  }
}

/** Parses an address, or throws a `TransportError` (`INVALID_ADDRESS`). `what` names the option in the message. */
export function requireAddress(text: string, what: string): Address {
  const { address, refusal } = parseAddress(text);
  if (address === undefined) throw new TransportError('INVALID_ADDRESS', `${what} ${refusal}`);
  return address;
}
