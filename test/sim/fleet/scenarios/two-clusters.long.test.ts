import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { fleetTtlMsMax } from '../../../../src/commands/index.ts';
import { RivalWatch } from '../../../../src/host/auto-join/rival-watch.ts';
import type { Hold } from '../../../../src/session/holds/hold.ts';
import { SessionPool } from '../../../../src/session/session-pool.ts';
import { acquireParams } from '../../../acquire-params.ts';
import { FleetSimulation } from '../fleet-simulation.ts';

const founders = ['p0', 'p1', 'p2'];

function started(processes: number, seed = 1): FleetSimulation {
  const fleet = new FleetSimulation({ seed, processes, founders: 3, ttlMs: fleetTtlMsMax, locks: 1, thinkMs: 2_000 });
  for (const name of fleet.names) fleet.start(name);
  const members = (): number => Object.values(fleet.members()).flat().length;
  expect(fleet.run(60_000, () => members() === processes && fleet.oracle.grants > 0)).toBe(true);
  fleet.run(6_000);
  return fleet;
}

function grantsAgain(fleet: FleetSimulation): boolean {
  const { grants } = fleet.oracle;
  return fleet.run(60_000, () => fleet.oracle.grants > grants + 2);
}

/** Ends these processes, and lets the founders found another cluster. Returns what mounts their former disks again. */
function foundAnew(fleet: FleetSimulation, ended = fleet.names): () => void {
  for (const name of ended) fleet.kill(name);
  const images = founders.map((name) => [name, fleet.cluster.disks.get(name)?.image] as const);
  for (const name of founders) {
    fleet.wipe(name);
    fleet.start(name);
  }
  expect(grantsAgain(fleet)).toBe(true);
  return () => {
    fleet.oracle.hasOldDisks = true;
    for (const [name, image] of images) {
      fleet.kill(name);
      if (image !== undefined) fleet.cluster.disks.get(name)?.restore(image);
      fleet.start(name);
    }
  };
}

/** Runs until a new remote client has the lock `account`. */
function acquired(fleet: FleetSimulation, label: string): Hold {
  const { random } = fleet.cluster;
  const pool = new SessionPool({ ...fleet.cluster.connect(label), random, ttlMs: fleetTtlMsMax, label, isHome: false });
  let hold: Hold | undefined;
  pool.acquire(acquireParams({ name: 'account', waits: true, limitMs: 60_000 }), (outcome) => {
    if (outcome.kind === 'granted') hold = outcome.hold;
  });
  fleet.run(60_000, () => hold !== undefined);
  if (hold === undefined) throw new Error(`${label} gets no lock:\n${fleet.table.join('\n')}`);
  return hold;
}

describe('a cluster whose disks come back after another one was founded', () => {
  it('grants only after the locks of the other cluster have ended, and with higher tokens', () => {
    const fleet = started(3);
    const mountAgain = foundAnew(fleet);
    const first = acquired(fleet, 'first');

    mountAgain();
    const second = acquired(fleet, 'second');

    expect(first.isHeld).toBe(false);
    expect(second.token).toBeGreaterThan(first.token);
  });

  it('has higher tokens also under a leader that was only cut off, and so never started again', () => {
    const fleet = started(5);
    expect(fleet.run(120_000, () => fleet.members().voters.length === 5)).toBe(true);
    // Its log falls behind, so that it cannot be elected later.
    fleet.kill('p0');
    expect(grantsAgain(fleet)).toBe(true);
    for (const name of ['p3', 'p4']) fleet.faults.isolate(name, 600_000);
    const mountAgain = foundAnew(fleet, founders);
    const first = acquired(fleet, 'first');

    mountAgain();
    for (const name of ['p1', 'p2']) fleet.kill(name);
    fleet.faults.heal();
    const second = acquired(fleet, 'second');

    expect(['p3', 'p4']).toContain(fleet.leader());
    expect(second.token).toBeGreaterThan(first.token);
  });
});

describe('a member of an earlier cluster', () => {
  it.each([
    ['discovery finds it', ['p3:7400']],
    ['it connects to them', []],
  ])('does not keep the founders from restarting the current cluster, if %s', (_, discovered) => {
    // With this seed, the earlier cluster has the higher id.
    const fleet = started(4, 3);
    foundAnew(fleet);
    for (const name of founders) fleet.kill(name);
    fleet.discover = () => discovered;

    for (const name of ['p3', ...founders]) {
      fleet.start(name);
      fleet.run(6_000);
    }

    expect(grantsAgain(fleet), fleet.table.join('\n')).toBe(true);
    expect(fleet.oracle.clusterIds).toHaveLength(2);
  });

  it('keeps its data when it closes, although the current cluster confirms that it is no member', () => {
    const fleet = started(4);
    // The process closes in the moment before this comparison stops its node.
    const compare = vi.spyOn(RivalWatch.prototype, 'compare').mockReturnValue();
    onTestFinished(() => compare.mockRestore());
    const [process, earlier] = [fleet.processes.get('p3'), fleet.disks.clusterOf('p3')];
    fleet.faults.isolate('p3', 600_000);
    for (const name of founders) fleet.kill(name);
    for (const name of founders) fleet.wipe(name);
    for (const name of founders) fleet.start(name);
    expect(fleet.run(60_000, () => fleet.oracle.clusterIds.length === 2)).toBe(true);

    fleet.faults.heal();
    expect(fleet.run(60_000, () => process?.clusterId === fleet.disks.clusterOf('p0'))).toBe(true);
    expect(fleet.cluster.isAlive('p3')).toBe(true);
    process?.close(4_000);
    fleet.run(5_000);

    expect([process?.isAlive, fleet.disks.clusterOf('p3')]).toEqual([false, earlier]);
  });

  it('delays the next founding by two more minutes if the current cluster is lost as well', () => {
    const fleet = started(5);
    const restartEmpty = (names: readonly string[]): void => {
      for (const name of names) fleet.kill(name);
      for (const name of names) fleet.wipe(name);
      for (const name of names) fleet.start(name);
    };
    fleet.discover = () => fleet.names.map((name) => `${name}:7400`);
    const image = fleet.cluster.disks.get('p3')?.image;
    restartEmpty(fleet.names);
    fleet.run(30_000);
    fleet.oracle.hasOldDisks = true;
    fleet.kill('p3');
    if (image !== undefined) fleet.cluster.disks.get('p3')?.restore(image);
    fleet.start('p3');
    fleet.run(10_000);

    restartEmpty(founders);
    fleet.run(5_000);
    const { grants } = fleet.oracle;
    // The second wait begins only if p3 starts its node around the next founding, which follows 3 s after p4 has given up.
    const hasGivenUp = (): boolean => fleet.table.some((line) => line.startsWith('p4 client'));
    expect(fleet.run(110_000, hasGivenUp, 100)).toBe(false);
    const hasEnded = fleet.run(20_000, hasGivenUp, 100);
    fleet.kill('p3');
    fleet.run(2_000);
    fleet.start('p3');

    expect(hasEnded).toBe(true);
    expect(fleet.run(115_000, () => fleet.oracle.grants > grants, 1_000)).toBe(false);
    expect(grantsAgain(fleet), fleet.table.join('\n')).toBe(true);
    expect(fleet.oracle.clusterIds).toHaveLength(3);
  });
});

describe('a cluster', () => {
  it('stays the same when all members get empty disks, one second apart', () => {
    const fleet = started(5);

    for (const name of fleet.names) {
      fleet.kill(name);
      fleet.wipe(name);
      fleet.start(name);
      fleet.run(1_000);
    }

    expect(grantsAgain(fleet)).toBe(true);
    expect(fleet.oracle.clusterIds).toHaveLength(1);
  });

  it('opens sessions without a wait after its members were restarted one by one', () => {
    const fleet = started(3);
    for (const name of founders) {
      fleet.kill(name);
      fleet.start(name);
      fleet.run(2_500);
      const from = fleet.cluster.time.now;

      acquired(fleet, `after ${name}`).release(() => undefined);

      expect(fleet.cluster.time.now - from).toBeLessThan(2_000);
    }
  });

  it('stays ready when a node of an unrelated cluster takes the address of a dead member', () => {
    const fleet = started(4);
    const { cluster } = fleet;
    const nodes = founders.map((name) => cluster.runtime(name));
    fleet.kill('p3');
    cluster.kill('stranger');

    cluster.addresses.set('stranger', 'p3:7400');
    cluster.founders = undefined;
    cluster.observerOf = () => undefined;
    cluster.membersFor = () => ({ stranger: 'p3:7400' });
    cluster.start('stranger');
    fleet.run(10_000);

    expect(nodes.flatMap(({ otherClustersAt }) => otherClustersAt)).toContain('p3:7400');
    expect(nodes.map(({ isReady }) => isReady)).toEqual([true, true, true]);
  });

  it('makes a founder a voter again when its original disk returns after a replacement', () => {
    const fleet = started(3);
    const votes = (): boolean => fleet.processes.get('p0')?.connection.role === 'voter';
    fleet.kill('p0');
    const image = fleet.cluster.disks.get('p0')?.image;
    fleet.wipe('p0');
    fleet.start('p0');
    expect(fleet.run(30_000, votes)).toBe(true);
    fleet.run(2_000);

    fleet.kill('p0');
    if (image !== undefined) fleet.cluster.disks.get('p0')?.restore(image);
    fleet.start('p0');

    expect(fleet.run(30_000, votes), fleet.table.join('\n')).toBe(true);
  });

  it('refuses a changed founder list, even if all members restart with it', () => {
    const fleet = started(3);
    for (const name of founders) fleet.kill(name);
    fleet.cluster.founders = { nodeIds: [...founders, 'p3'], ttlMax: fleetTtlMsMax };

    for (const name of founders) fleet.start(name, { ...fleet.founders, p3: 'p3:7400' });
    fleet.run(10_000);

    expect(founders.map((name) => fleet.processes.get(name)?.refusal?.code)).toEqual(Array(3).fill('WRONG_CLUSTER'));
  });
});
