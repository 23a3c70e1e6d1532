import { expect, it } from 'vitest';
import { SessionPool } from '../../../src/session/session-pool.ts';
import { three } from '../client.ts';
import { FleetClient, foundedCluster, ttlMax, waitFor } from '../fleet-clients.ts';

it('a call that waits for a returned fleet has that reason, and it is logged once', () => {
  const cluster = foundedCluster();
  new FleetClient(cluster, 'earlier').acquire('other');
  for (const id of three) cluster.kill(id);
  cluster.startAll();
  const { gateway, clock } = cluster.connect('shop', 1, {});
  const warnings: string[] = [];
  const ignore = (): void => undefined;
  const warn = (_about: object, text: string): void => void warnings.push(text);
  const logger = { debug: ignore, info: ignore, warn, error: warn };
  const process = { gateway, clock, logger, random: cluster.random, outage: () => gateway.delay };
  const pool = new SessionPool({ ...process, ttlMs: ttlMax, label: 'shop', isHome: false });
  const reason = `After its founding or an outage, it waits ${ttlMax} ms`;
  const outcomes: string[] = [];

  pool.acquire(waitFor('account'), ({ kind }) => void outcomes.push(kind));
  cluster.time.advance(7_000);
  expect([outcomes, pool.outage?.text]).toEqual([[], expect.stringContaining(reason)]);

  cluster.time.advance(15_000);
  expect([outcomes, pool.outage]).toEqual([['granted'], undefined]);
  expect(warnings).toEqual([expect.stringContaining(reason)]);
});
