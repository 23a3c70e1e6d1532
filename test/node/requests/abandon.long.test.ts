import { describe, expect, it } from 'vitest';
import type { SessionRequest } from '../../../src/commands/index.ts';
import type { Gateway } from '../../../src/gateway/index.ts';
import type { SimulatedCluster } from '../../../src/testing/index.ts';
import { openOn, readyCluster, TestClient } from '../client.ts';

const delayMs = 3_000;
const ttlMs = 20_000;

/** A session at `place` has entered `x` twice, with a lock delay. A session at the leader waits for it. */
function contended(cluster: SimulatedCluster, place: 'follower' | 'client') {
  const gateway: Gateway =
    place === 'client' ? cluster.connect('client').gateway : cluster.runtime(cluster.followers()[0] ?? '');
  const holder = new TestClient(gateway, { nonce: 'f'.repeat(32), ttlMs, isHome: false });
  cluster.time.advance(2_000);
  const { session } = holder;
  const parts = [{ name: 'x', mode: 'X', permits: 1, limit: 0 }] as const;
  const terms = { parts, waits: true, owner: 'ann', reenters: true, options: { delayMs } };
  for (const sequence of [1, 2]) gateway.submit({ kind: 'acquire-all', session, sequence, mark: 0, ...terms });
  cluster.time.advance(100);
  const rival = openOn(cluster, cluster.untilReady(), 1, { ttlMs: 600_000 });
  const waiting = rival.acquire('x');
  cluster.time.advance(100);
  const abandon: SessionRequest = { kind: 'abandon', session, sequence: 3, mark: 0, name: 'x', token: holder.token(1) };
  /** What the rival has been told after each of these further times. */
  const rivalAfter = (...times: readonly number[]) =>
    times.map((ms) => {
      cluster.time.advance(ms);
      return rival.answers.get(waiting)?.kind;
    });
  return { gateway, holder, abandon, rivalAfter };
}

describe.each(['follower', 'client'] as const)('a holder at a %s', (place) => {
  it('gives up all entries of a hold at once, which leaves its lock delay', () => {
    const { cluster } = readyCluster();
    const { gateway, holder, abandon, rivalAfter } = contended(cluster, place);

    gateway.submit(abandon);
    gateway.submit({ ...abandon, sequence: 4 });

    expect(rivalAfter(delayMs - 100, 500)).toEqual(['queued', 'granted']);
    expect([3, 4].map((sequence) => holder.answers.get(sequence)?.kind)).toEqual(['released', 'not-held']);
    expect(holder.ended_).toBeUndefined();
  });

  it.each([
    { isLost: true, early: 'queued' },
    { isLost: false, early: 'granted' },
  ])('closes its session, and leaves a lock delay only if it is lost: $isLost', ({ isLost, early }) => {
    const { cluster } = readyCluster();
    const { gateway, holder, rivalAfter } = contended(cluster, place);

    gateway.end(holder.session, isLost);
    gateway.end(holder.session, !isLost);

    expect(rivalAfter(delayMs - 100, 500)).toEqual([early, 'granted']);
    expect(holder.ended_).toBe('closed');
  });
});
