import { expect, it } from 'vitest';
import { FleetSimulation } from '../../sim/fleet/fleet-simulation.ts';

it('three founders form a cluster, admit a fourth process as a standby, and grant locks', () => {
  const fleet = new FleetSimulation({ seed: 1, processes: 4, founders: 3, ttlMs: 2_000, locks: 1, thinkMs: 2_000 });

  for (const name of fleet.names) fleet.start(name);

  expect(fleet.run(60_000, () => fleet.oracle.grants > 0 && fleet.members().standbys.length > 0)).toBe(true);
  expect(fleet.members().voters.toSorted()).toEqual(['p0', 'p1', 'p2']);
  expect(fleet.members().standbys).toEqual(['p3']);
});
