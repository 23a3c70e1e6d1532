import { get } from 'node:http';
import { text } from 'node:stream/consumers';
import { type Address, formatAddress } from '../../platform/index.ts';

export type HealthCheck = 'livez' | 'readyz' | 'can-stop';

export interface HealthReply {
  readonly code: number | undefined;
  readonly body: string;
}

/** Returns the URL of a health check for a health port at this address. */
export const healthUrl = (address: Address, check: HealthCheck): string =>
  `http://${formatAddress(reachableAt(address))}/${check}`;

/** Where this machine reaches a server that listens at this address. */
const reachableAt = ({ host, port }: Address): Address => ({ host: reachable.get(host) ?? host, port });

/** Addresses to connect to if the node listens on all interfaces. */
const reachable: ReadonlyMap<string, string> = new Map([
  ['0.0.0.0', '127.0.0.1'],
  ['::', '::1'],
]);

/**
 * Sends the request. Rejects if there is no complete answer in time. `fetch` is not used, because it refuses ports that
 * browsers block, such as 10080. With `socketPath`, the request goes to that Unix socket.
 */
export const askHealth = (url: string, timeoutMs: number, socketPath?: string): Promise<HealthReply> =>
  new Promise((resolve, reject) => {
    const signal = AbortSignal.timeout(Math.max(1, timeoutMs));
    const call = get(url, { agent: false, signal, socketPath }, (response) => {
      text(response).then((body) => resolve({ code: response.statusCode, body: body.trim() }), fail);
    });
    const fail = (error: Error): void => reject(signal.aborted ? new Error(`no answer within ${timeoutMs} ms`) : error);
    call.on('error', fail);
  });
