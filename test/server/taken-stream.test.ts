import { expect, it } from 'vitest';
import { grantedTo, openOn, type TestClient } from '../node/client.ts';
import { StreamHarness } from './stream-harness.ts';

const by = { actor: 'ann', reason: 'it hangs' };
const nonce = '1'.padStart(32, '0');

/** Session 1 held a lock, and session 2 has released it by force. */
function withRevokedHold(): { readonly harness: StreamHarness; readonly holder: TestClient } {
  const harness = new StreamHarness();
  const holder = openOn(harness.cluster, 'a', 1, { isHome: false });
  const token = grantedTo(harness.cluster, holder, 'x');
  openOn(harness.cluster, 'a', 2).order({ kind: 'force-release', name: 'x', token, ...by });
  harness.clock.pass(0);
  return { harness, holder };
}

it('a client that attaches its session gets the confirmation, and then the holds that were revoked meanwhile', () => {
  const { harness } = withRevokedHold();

  harness.say({ kind: 'attach', session: 1, nonce });

  const kinds = harness.sent.flatMap((body) => (Array.isArray(body) ? [body[0]] : []));
  expect(harness.of('taken')).toEqual([['taken', 1, 'x', 1, 2, 'ann', 'it hangs']]);
  expect(kinds.indexOf('taken')).toBeGreaterThan(kinds.indexOf('attached'));
});

it('a revoked hold is not reported after the client has released it', () => {
  const { harness, holder } = withRevokedHold();
  holder.release('x', 1);
  harness.clock.pass(0);

  harness.say({ kind: 'attach', session: 1, nonce });

  expect(harness.of('attached')).toHaveLength(1);
  expect(harness.of('taken')).toEqual([]);
});
