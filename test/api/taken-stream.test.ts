import { expect, it } from 'vitest';
import { StreamHarness } from './stream-harness.ts';

const by = { actor: 'ann', reason: 'it hangs' };
const nonceOf = (n: number): string => n.toString(16).padStart(32, '0');

/** Session 1 holds a lock, and session 2 may take it over. */
function withHolder(): StreamHarness {
  const harness = new StreamHarness();
  for (const n of [1, 2]) {
    harness.cluster.apply({ kind: 'open', nonce: nonceOf(n), ttlMs: 3_600_000, home: undefined, label: '' });
  }
  harness.cluster.apply({ kind: 'acquire', session: 1, sequence: 1, mark: 0, name: 'x', mode: 'X', waits: true });
  return harness;
}

const force = { kind: 'force-release', session: 2, sequence: 1, mark: 0, name: 'x', token: 1, ...by } as const;

it('a client that attaches its session gets the confirmation, and then the holds that were revoked meanwhile', () => {
  const harness = withHolder();
  harness.cluster.apply(force);

  harness.say({ kind: 'attach', session: 1, nonce: nonceOf(1) });

  const kinds = harness.sent.flatMap((body) => (Array.isArray(body) ? [body[0]] : []));
  expect(harness.of('taken')).toEqual([['taken', 1, 'x', 1, 2, 'ann', 'it hangs']]);
  expect(kinds.indexOf('taken')).toBeGreaterThan(kinds.indexOf('attached'));
});

it('a revoked hold is not reported after the client has released it', () => {
  const harness = withHolder();
  harness.cluster.apply(force);
  harness.cluster.apply({ kind: 'release', session: 1, sequence: 2, mark: 0, name: 'x', token: 1 });

  harness.say({ kind: 'attach', session: 1, nonce: nonceOf(1) });

  expect(harness.of('attached')).toHaveLength(1);
  expect(harness.of('taken')).toEqual([]);
});
