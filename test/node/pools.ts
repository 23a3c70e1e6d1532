import type { Hold } from '../../src/session/holds/hold.ts';
import { SessionPool } from '../../src/session/session-pool.ts';
import type { SimulatedCluster } from '../../src/testing/index.ts';
import { type AcquireSpec, acquireParams } from '../acquire-params.ts';
import { three } from './client.ts';

export const ttlMs = 10_000;

export const plain = (name: string): AcquireSpec => ({ name, waits: true, limitMs: undefined });

export const inMode = (mode: 'X' | 'R' | 'U' | 'W'): AcquireSpec => ({
  ...plain('x'),
  parts: [{ name: 'x', mode, permits: 1, limit: 0 }],
});

export const reentrant: AcquireSpec = { ...inMode('X'), owner: 'o', reenters: true };

/** The sessions of a remote client, or of the process of a node. */
export function poolAt(cluster: SimulatedCluster, name: string): SessionPool {
  const isHome = three.includes(name);
  const { gateway, clock } = isHome
    ? { gateway: cluster.runtime(name), clock: cluster.clock(name) }
    : cluster.connect(name);
  return new SessionPool({ gateway, clock, random: cluster.random, ttlMs, label: name, isHome });
}

/** Starts the acquires. The result fills as they are granted. */
export function ask(pool: SessionPool, specs: readonly AcquireSpec[]): readonly Hold[] {
  const holds: Hold[] = [];
  for (const spec of specs) {
    pool.acquire(acquireParams(spec), (outcome) => void (outcome.kind === 'granted' && holds.push(outcome.hold)));
  }
  return holds;
}

export function holdsOf(cluster: SimulatedCluster, pool: SessionPool, specs: readonly AcquireSpec[]): readonly Hold[] {
  const holds = ask(pool, specs);
  cluster.time.until(() => holds.length === specs.length, 5_000, 'all grants');
  cluster.time.advance(200);
  return holds;
}
