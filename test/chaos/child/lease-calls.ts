import type { HoldfastProvider } from 'holdfast';
import type { Answer, LeaseQuestion } from '../messages.ts';

/** Makes a call of a lease, or competes with it as an ordinary holder that extends its hold. */
export async function callLease(provider: HoldfastProvider, { call, name, id, ttl }: LeaseQuestion): Promise<Answer> {
  const timeout = 1_000;
  const lease = provider.createLease(name, id);
  if (call === 'release') return { kind: (await lease.release({ timeout })) ? 'released' : 'busy' };
  if (call === 'lock') {
    return await provider.createLock(name).use({ timeout: ttl, maxHold: 2_000 }, async (handle): Promise<Answer> => {
      await handle.extend(2_000 + ttl);
      return { kind: 'term', token: handle.fencingToken, remainingMs: 0 };
    });
  }
  const term = await lease[call]({ ttl, timeout });
  return term === null ? { kind: 'busy' } : { kind: 'term', token: term.fencingToken, remainingMs: term.remaining() };
}
