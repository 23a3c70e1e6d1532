import { expect, it } from 'vitest';
import { FleetSimulation } from '../fleet-simulation.ts';

const timeout = 3_600_000;

it('fifty processes become five voters, two standbys and clients, heal, and restart with empty disks', {
  timeout,
}, () => {
  const fleet = new FleetSimulation({ seed: 1, processes: 50, founders: 5, ttlMs: 5_000, locks: 2, thinkMs: 5_000 });
  const isComplete = (): boolean => {
    const { voters, standbys } = fleet.members();
    const areAlive = [...voters, ...standbys].every((name) => fleet.cluster.isAlive(name));
    return voters.length === 5 && standbys.length === 2 && areAlive;
  };
  for (const name of fleet.names) fleet.start(name);
  expect(fleet.run(60_000, isComplete)).toBe(true);
  fleet.run(2_000);
  const roles = [...fleet.processes.values()].map(({ connection }) => connection.role);
  expect(['voter', 'standby', 'client'].map((role) => roles.filter((each) => each === role).length)).toEqual([
    5, 2, 43,
  ]);

  const { cluster } = fleet;
  for (const name of fleet.members().voters.slice(0, 2)) fleet.kill(name);
  const areFive = (): boolean => fleet.members().voters.filter((name) => cluster.isAlive(name)).length === 5;
  expect(fleet.run(90_000, areFive)).toBe(true);
  expect(fleet.oracle.clusterIds).toHaveLength(1);

  for (const name of fleet.names) {
    fleet.kill(name);
    fleet.wipe(name);
    fleet.run(500);
    fleet.start(name);
    fleet.run(500);
  }

  expect(fleet.run(120_000, isComplete)).toBe(true);
});
