import { describe, expect, it } from 'vitest';
import type { Hold } from '../../../src/session/holds/hold.ts';
import { VirtualTime } from '../../../src/testing/index.ts';
import { acquireParams } from '../../acquire-params.ts';
import { Journal } from '../world/journal.ts';
import { FleetOracle } from './fleet-oracle.ts';
import { FleetSimulation } from './fleet-simulation.ts';
import { RemoteClient } from './remote-clients.ts';

/** A hold and its client, from a cluster of its own that begins after `delayMs`. */
function holderIn(seed: number, delayMs: number): { readonly client: RemoteClient; readonly hold: Hold } {
  const fleet = new FleetSimulation({ seed, processes: 3, founders: 3, ttlMs: 1_000, locks: 1, userShare: 0 });
  fleet.run(delayMs);
  for (const name of fleet.names) fleet.start(name);
  const client = new RemoteClient(fleet, `client ${seed}`, 1_000);
  let hold: Hold | undefined;
  client.pool.acquire(acquireParams({ name: 'account', waits: true, limitMs: undefined }), (outcome) => {
    if (outcome.kind === 'granted') hold = outcome.hold;
  });
  fleet.run(30_000, () => hold !== undefined);
  if (hold === undefined) throw new Error('no lock was granted');
  return { client, hold };
}

describe('the oracle of a fleet, also after old disks have come back,', () => {
  function ruleBrokenBy(order: 'rising' | 'falling', afterGrant: (client: RemoteClient) => void) {
    const holders = [holderIn(1, 0), holderIn(2, 10_000)];
    const journal = new Journal(new VirtualTime());
    const oracle = new FleetOracle([], journal);
    oracle.hasOldDisks = true;
    for (const { client, hold } of order === 'rising' ? holders : holders.toReversed()) {
      oracle.granted(client, hold, 0);
      afterGrant(client);
    }
    return [...journal.violations.keys()][0];
  }

  it('finds two holders in two clusters', () => {
    expect(ruleBrokenBy('rising', () => undefined)).toBe('J1');
  });

  it('finds a token that falls from one cluster to the next', () => {
    expect(ruleBrokenBy('falling', (client) => client.kill())).toBe('J3');
  });
});
