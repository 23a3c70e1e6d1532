import { expect, it } from 'vitest';
import { FleetSimulation } from '../../sim/fleet/fleet-simulation.ts';

it('a voter that starts on a copy from its blank time moves it aside, and votes again with a new disk', () => {
  const fleet = new FleetSimulation({ seed: 1, processes: 3, founders: 3, ttlMs: 1_000, locks: 1, thinkMs: 2_000 });
  for (const name of fleet.names) fleet.start(name);
  fleet.run(5_000, () => fleet.disks.memberOf('p2') !== undefined);
  const [copy, original] = [fleet.disks.imageOf('p2'), fleet.disks.memberOf('p2')];
  if (copy === undefined || copy.identity?.clusterId !== undefined) throw new Error('p2 is not blank');
  expect(fleet.run(20_000, () => fleet.oracle.grants > 0)).toBe(true);

  fleet.kill('p2');
  fleet.disks.restoreCopy('p2', copy);
  fleet.start('p2');
  fleet.run(30_000, () => fleet.processes.get('p2')?.isReady === true);

  expect(fleet.processes.get('p2')?.connection.role).toBe('voter');
  expect(fleet.disks.memberOf('p2')).not.toBe(original);
});
