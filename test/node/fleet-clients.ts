import { expect } from 'vitest';
import type { Gateway } from '../../src/gateway/index.ts';
import type { AcquireOutcome, AcquireParams } from '../../src/session/acquire/acquisition.ts';
import type { Hold } from '../../src/session/holds/hold.ts';
import { SessionPool } from '../../src/session/session-pool.ts';
import { type ClientRoute, type SimulatedClient, SimulatedCluster } from '../../src/testing/index.ts';
import { acquireParams } from '../acquire-params.ts';
import { bound, three } from './client.ts';

export const ttlMax = 10_000;

/** The sessions of release 0.2.0 do not lapse. */
export type Release = 'this release' | '0.2.0';

/** A remote client with its sessions. */
export class FleetClient {
  readonly remote: SimulatedClient;
  readonly pool: SessionPool;
  /** While it is true, the sessions get no acknowledgements. */
  losesBeats = false;
  readonly #cluster: SimulatedCluster;

  constructor(cluster: SimulatedCluster, label: string, release: Release = 'this release', route: ClientRoute = {}) {
    this.#cluster = cluster;
    this.remote = cluster.connect(label, 1, route);
    const { gateway: remote, clock } = this.remote;
    const beat: Gateway['beat'] = (session, counter) => void (this.losesBeats || remote.beat(session, counter));
    const open: Gateway['open'] = (request, listener, done) =>
      remote.open({ ...request, nonce: cluster.random.hex(16) }, listener, done);
    const replaced = release === '0.2.0' ? { beat, open, fleetTtlMs: undefined } : { beat };
    const gateway = new Proxy(remote, { get: (_, key) => bound(key in replaced ? replaced : remote, key) });
    const { random } = cluster;
    const stoppedBy = () => remote.dismissal;
    this.pool = new SessionPool({ gateway, clock, random, ttlMs: ttlMax, label, isHome: false, stoppedBy });
  }

  /** Starts an acquire. `outcome` is set when it has ended. */
  ask(params: AcquireParams): { outcome: AcquireOutcome | undefined } {
    const call: { outcome: AcquireOutcome | undefined } = { outcome: undefined };
    this.pool.acquire(params, (outcome) => {
      call.outcome = outcome;
    });
    return call;
  }

  /** Runs until this client has the lock. */
  acquire(name: string, withinMs = 60_000): Hold {
    const call = this.ask(waitFor(name));
    this.#cluster.time.until(() => call.outcome !== undefined, withinMs, `${name} is granted`);
    return holdOf(call.outcome);
  }
}

export const waitFor = (name: string, limitMs?: number): AcquireParams => acquireParams({ name, waits: true, limitMs });

export function holdOf(outcome: AcquireOutcome | undefined): Hold {
  expect(outcome).toMatchObject({ kind: 'granted' });
  if (outcome?.kind !== 'granted') throw new Error('no grant');
  return outcome.hold;
}

/** A cluster of three founders that opens sessions. */
export function foundedCluster(seed = 1): SimulatedCluster {
  const cluster = new SimulatedCluster(three, { seed });
  cluster.hasTimedTokens = true;
  cluster.founders = { nodeIds: three, ttlMax };
  cluster.startAll();
  untilFounded(cluster);
  return cluster;
}

export function untilFounded(cluster: SimulatedCluster): void {
  const isFounded = (): boolean => three.every((id) => cluster.runtime(id).status().firstToken !== undefined);
  cluster.time.until(isFounded, 30_000, 'the founders are recorded');
}

/** Starts the founders with empty disks. Returns a function that starts them with their former disks again. */
export function startBlank(cluster: SimulatedCluster): () => void {
  for (const id of three) cluster.kill(id);
  const images = new Map(three.map((id) => [id, cluster.disks.get(id)?.image]));
  for (const id of three) cluster.disks.get(id)?.wipe();
  cluster.startAll();
  return () => {
    for (const [id, image] of images) {
      cluster.kill(id);
      if (image !== undefined) cluster.disks.get(id)?.restore(image);
    }
    cluster.startAll();
  };
}
