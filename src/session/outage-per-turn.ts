import type { Failure } from '../gateway/index.ts';
import type { SessionDeps } from './requests/request-session.ts';

/**
 * Returns a function that tells why the cluster cannot be reached. Finding that out takes longer than a call, so thousands of
 * calls that give up in one turn of the event loop share the answer. A thread has found it out already, and after a block, one
 * turn delivers all the outages that it has seen meanwhile.
 */
export function outagePerTurn({
  outage,
  gateway,
  clock,
}: Pick<SessionDeps, 'outage' | 'gateway' | 'clock'>): () => Failure | undefined {
  let ofTurn: { readonly found: Failure | undefined } | undefined;
  return () => {
    if (gateway.thread !== undefined) return outage?.();
    if (ofTurn === undefined) {
      ofTurn = { found: outage?.() };
      clock.soon(() => {
        ofTurn = undefined;
      });
    }
    return ofTurn.found;
  };
}
