import { describe, expect, it } from 'vitest';
import { FleetConnection } from '../../../../src/client/index.ts';
import { ClusterSearch, JoiningProcess, StatusProbes } from '../../../../src/host/auto-join/index.ts';
import { silentLogger } from '../../../../src/platform/index.ts';
import { NodeClock } from '../../../../src/testing/index.ts';
import { FleetProcess } from '../../../sim/fleet/fleet-process.ts';
import { FleetSimulation } from '../../../sim/fleet/fleet-simulation.ts';

const founders = ['p0', 'p1', 'p2'];

/** A fleet of three founders and other processes, in which all that can vote do. */
function running(processes: number): FleetSimulation {
  const fleet = new FleetSimulation({ seed: 1, processes, founders: 3, ttlMs: 2_000, locks: 1, thinkMs: 2_000 });
  for (const name of fleet.names) fleet.start(name);
  const isWhole = (): boolean => {
    const { voters, standbys } = fleet.members();
    return (
      fleet.oracle.grants > 0 &&
      voters.length === Math.min(5, processes) &&
      voters.length + standbys.length === processes
    );
  };
  expect(fleet.run(60_000, isWhole)).toBe(true);
  return fleet;
}

function close(fleet: FleetSimulation, ...names: readonly string[]): void {
  for (const name of names) fleet.processes.get(name)?.close(4_000);
  expect(fleet.run(4_500, () => names.every((name) => fleet.processes.get(name)?.isAlive === false))).toBe(true);
}

const clusterIdOf = (fleet: FleetSimulation) => fleet.cluster.runtime(fleet.leader() ?? '').status().clusterId;

describe('a process with an empty disk is ready only when it votes again', () => {
  function restartEmpty(fleet: FleetSimulation, name: string): void {
    fleet.wipe(name);
    fleet.start(name);
    const process = fleet.processes.get(name);
    fleet.cluster.time.until(() => process?.isReady === true, 10_000, `${name} is ready`);
    expect(fleet.cluster.isAlive(name) && fleet.cluster.runtime(name).status().role).toMatch(/follower|leader/);
  }

  it('so a rolling update of the founders keeps the cluster', () => {
    const fleet = running(3);
    const clusterId = clusterIdOf(fleet);

    for (const name of [...founders, ...founders]) {
      close(fleet, name);
      restartEmpty(fleet, name);
    }

    expect([clusterIdOf(fleet), fleet.members().voters.toSorted()]).toEqual([clusterId, founders]);
  });

  it('also if it is no founder, but was killed as a voter', () => {
    const fleet = running(5);

    fleet.kill('p4');

    restartEmpty(fleet, 'p4');
  });
});

it('a process that the cluster does not need is ready as a client', () => {
  const fleet = running(7);

  fleet.start('p7');
  fleet.run(10_000);

  expect([fleet.processes.get('p7')?.isReady, fleet.processes.get('p7')?.connection.role]).toEqual([true, 'client']);
});

describe('processes that are no founders leave when they close', () => {
  const others = ['p3', 'p4', 'p5', 'p6'];

  it('all at the same time, even if one of them leads', () => {
    const fleet = running(7);
    for (let tries = 0; tries < 30 && founders.includes(fleet.leader() ?? ''); tries += 1) {
      const leader = fleet.leader() ?? '';
      fleet.kill(leader);
      fleet.run(3_000);
      fleet.start(leader);
      fleet.run(3_000);
    }
    expect(others).toContain(fleet.leader());

    close(fleet, ...others);
    fleet.run(500);

    expect([fleet.members().voters.toSorted(), fleet.members().standbys]).toEqual([founders, []]);
  });

  it('but not one that only has the name of a member, whose data directory another process uses', () => {
    const fleet = running(5);
    const { cluster, founders: addresses } = fleet;
    const clock = new NodeClock(cluster.time);
    const { random } = cluster;
    const common = { clock, random, logger: silentLogger, label: 'p4', insecure: true, tls: undefined };
    const dialling = { ...common, dial: cluster.dialFrom('second', clock) };
    const connection = new FleetConnection({ ...dialling, pingIntervalMs: 200 });
    const second = new JoiningProcess({
      ...common,
      nodeId: 'p4',
      isFounder: false,
      mayFound: true,
      connection,
      search: new ClusterSearch({
        founders: addresses,
        random,
        discover: (done) => done([]),
        probe: (address, done) => new StatusProbes(dialling).ask(address, done),
      }),
      readData: (done) => clock.soon(() => done({ clusterId: clusterIdOf(fleet) ?? '' })),
      start: (_how, _failed, done) =>
        clock.soon(() => done({ ok: false, failure: { code: 'DATA_DIR_IN_USE', text: '' } })),
      hasDataFiles: (done) => done(false),
      setAside: (done) => done(),
      beginLeave: () => undefined,
      endLeave: (_areDataObsolete, done) => done(),
    });
    connection.gateway.start(() => {});
    second.start();
    expect(fleet.run(5_000, () => second.outage?.code === 'DATA_DIR_IN_USE')).toBe(true);

    second.close(4_000, () => {});
    fleet.run(1_000);

    expect(fleet.members().voters).toContain('p4');
  });

  it('and need not wait for their time limit, although the answer of the leader is lost', () => {
    const fleet = running(5);
    const leaving = fleet.leader() === 'p4' ? 'p3' : 'p4';
    fleet.cluster.arrivals = (_from, to, packet) => (to === leaving && packet?.kind === 'forward' ? [] : [1]);

    fleet.processes.get(leaving)?.close(4_000);

    expect(fleet.run(1_000, () => fleet.processes.get(leaving)?.isAlive === false)).toBe(true);
    expect(fleet.members().voters).not.toContain(leaving);
  });

  it('and delete their data, so that they start again without an error', () => {
    const fleet = running(5);
    close(fleet, 'p4');
    expect(fleet.disks.memberOf('p4')).toBeUndefined();

    fleet.start('p4');

    expect(fleet.run(30_000, () => fleet.members().voters.includes('p4'))).toBe(true);
    expect(fleet.journal.lines.filter((line) => line.includes('runs no node'))).toEqual([]);
  });

  it('but keep their data if the cluster does not confirm it', () => {
    const fleet = running(5);
    for (const name of founders) fleet.kill(name);

    close(fleet, 'p4');

    expect(fleet.disks.memberOf('p4')).toBeDefined();
  });

  it('also during an election', () => {
    const fleet = running(5);
    const leader = fleet.leader() ?? '';
    const leaving = leader === 'p4' ? 'p3' : 'p4';
    fleet.kill(leader);
    fleet.cluster.time.until(() => !fleet.cluster.runtime(leaving).isReady, 3_000, 'an election');

    close(fleet, leaving);
    fleet.run(500);

    expect(fleet.members().voters.toSorted()).toEqual(fleet.names.filter((name) => name !== leaving));
  });
});

describe('with the option founded', () => {
  function startFounded(fleet: FleetSimulation, name: string): void {
    const { cluster, journal } = fleet;
    const options = { name, cluster, founders: fleet.founders, ttlMs: 2_000, discover: () => [], mayFound: false };
    fleet.processes.set(name, new FleetProcess({ ...options, journal }));
  }

  it('all processes of a fleet that has lost its majority name the procedure in their logs', () => {
    const fleet = running(3);
    const advised = (): readonly string[] =>
      founders.filter((name) =>
        fleet.journal.lines.some((line) => new RegExp(`${name}: .*keep all disks.*Most nodes are down`).test(line)),
      );
    for (const name of ['p1', 'p2']) {
      fleet.kill(name);
      fleet.wipe(name);
      startFounded(fleet, name);
    }

    fleet.run(20_000);
    expect(advised()).toEqual([]);
    fleet.run(45_000);
    expect(advised()).toEqual(founders);
  });

  it('founders without disks found no cluster, and the former one continues when its disks return', () => {
    const fleet = running(3);
    const clusterId = clusterIdOf(fleet);
    for (const name of founders) fleet.kill(name);
    const images = founders.map((name) => [name, fleet.cluster.disks.get(name)?.image] as const);
    for (const name of founders) fleet.wipe(name);

    for (const name of founders) startFounded(fleet, name);
    fleet.run(60_000);
    const states = founders.map((name) => [fleet.cluster.isAlive(name), fleet.processes.get(name)?.isReady]);
    for (const [name, image] of images) {
      fleet.kill(name);
      if (image !== undefined) fleet.cluster.disks.get(name)?.restore(image);
      startFounded(fleet, name);
    }
    fleet.run(10_000);

    expect(states).toEqual(founders.map(() => [false, false]));
    expect(clusterIdOf(fleet)).toBe(clusterId);
  });

  it('a founder still replaces its lost disk', () => {
    const fleet = running(3);
    fleet.kill('p1');
    fleet.wipe('p1');

    startFounded(fleet, 'p1');
    fleet.run(10_000);

    expect(fleet.processes.get('p1')?.connection.role).toBe('voter');
  });
});

it('a fleet whose emptied voters are not all founders keeps its data, names the procedure, and can begin anew', () => {
  const fleet = running(5);
  const clusterId = clusterIdOf(fleet);
  const restartEmpty = (names: readonly string[]): void => {
    for (const name of names) fleet.kill(name);
    for (const name of names) fleet.wipe(name);
    for (const name of names) fleet.start(name);
  };

  restartEmpty(['p2', 'p3', 'p4']);
  fleet.run(150_000);

  expect(fleet.leader()).toBeUndefined();
  for (const name of ['p0', 'p1']) {
    expect(fleet.cluster.runtime(name).status().clusterId).toBe(clusterId);
    expect(fleet.journal.lines).toContainEqual(expect.stringMatching(`${name}: .*does not help.*recovery/machines.md`));
  }
  const { grants } = fleet.oracle;
  restartEmpty(fleet.names);
  expect(fleet.run(60_000, () => fleet.oracle.grants > grants)).toBe(true);
});
