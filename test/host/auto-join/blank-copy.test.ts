import { expect, it } from 'vitest';
import { FleetSimulation } from '../../sim/fleet/fleet-simulation.ts';

/** A fleet that grants locks, and a copy of the disk of p2 from the time before its founding. */
function foundedFleet() {
  const fleet = new FleetSimulation({ seed: 1, processes: 3, founders: 3, ttlMs: 1_000, locks: 1, thinkMs: 2_000 });
  for (const name of fleet.names) fleet.start(name);
  fleet.run(5_000, () => fleet.disks.memberOf('p2') !== undefined);
  const [copy, original] = [fleet.disks.imageOf('p2'), fleet.disks.memberOf('p2')];
  if (copy === undefined || copy.identity?.clusterId !== undefined) throw new Error('p2 is not blank');
  expect(fleet.run(20_000, () => fleet.oracle.grants > 0)).toBe(true);
  return { fleet, copy, original };
}

it('a voter that starts on a copy from its blank time moves it aside, and votes again with a new disk', () => {
  const { fleet, copy, original } = foundedFleet();

  fleet.kill('p2');
  fleet.disks.restoreCopy('p2', copy);
  fleet.start('p2');
  fleet.run(30_000, () => fleet.processes.get('p2')?.isReady === true);

  expect(fleet.processes.get('p2')?.connection.role).toBe('voter');
  expect(fleet.disks.memberOf('p2')).not.toBe(original);
});

/** Starts p2 on the copy while p1 is down, so that no cluster serves it. */
function quarantinedFounder() {
  const { fleet, copy, original } = foundedFleet();
  for (const name of ['p1', 'p2']) fleet.kill(name);
  const disk = fleet.disks.imageOf('p2');
  if (disk === undefined) throw new Error('p2 has no disk');
  fleet.disks.mount('p2', copy);
  fleet.start('p2');
  const isQuarantined = () => fleet.journal.lines.some((line) => line.includes('node p2 is quarantined and'));
  expect(fleet.run(30_000, isQuarantined)).toBe(true);
  return { fleet, copy, disk, original };
}

it('such a founder takes part in a new founding if its cluster is lost before it has been served', () => {
  const { fleet } = quarantinedFounder();

  fleet.kill('p0');
  for (const name of ['p0', 'p1']) {
    fleet.wipe(name);
    fleet.start(name);
  }

  expect(fleet.run(60_000, () => fleet.names.every((name) => fleet.processes.get(name)?.isReady))).toBe(true);
});

it('such a founder keeps its real data if they are put back before it has moved the copy aside', () => {
  const { fleet, disk, original } = quarantinedFounder();
  fleet.run(900);

  fleet.disks.mount('p2', disk);
  fleet.run(10_000);

  expect([fleet.disks.memberOf('p2'), fleet.leader() === undefined]).toEqual([original, false]);
});

it('such a founder also keeps them if their identity arrives long after the other files', () => {
  const { fleet, copy, disk, original } = quarantinedFounder();
  fleet.run(900);

  fleet.disks.mount('p2', { ...disk, identity: copy.identity });
  fleet.run(10_000);
  expect(fleet.disks.imageOf('p2')?.log).toEqual(disk.log);
  fleet.disks.mount('p2', disk);
  fleet.run(60_000, () => fleet.leader() !== undefined);

  expect([fleet.disks.memberOf('p2'), fleet.leader() === undefined]).toEqual([original, false]);
});
