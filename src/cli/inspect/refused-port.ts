import { connect } from 'node:net';
import { parseAddress } from '../../platform/index.ts';
import { codeOf } from '../output/exit-codes.ts';

/**
 * Resolves if the host refuses connections at this address, because nobody listens there. Otherwise it stays pending.
 * `signal` ends the attempt.
 */
export function whenRefused(endpoint: string, signal: AbortSignal): Promise<'refused'> {
  return new Promise((resolve) => {
    const { address } = parseAddress(endpoint, 'lenient');
    if (address === undefined || signal.aborted) return;
    const socket = connect(address);
    signal.addEventListener('abort', () => socket.destroy(), { once: true });
    socket.once('connect', () => socket.destroy());
    socket.once('error', (error) => {
      if (codeOf(error) === 'ECONNREFUSED') resolve('refused');
    });
  });
}
