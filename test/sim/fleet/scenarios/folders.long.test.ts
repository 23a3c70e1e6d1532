import { describe, expect, it } from 'vitest';
import { fleetTtlMsMax } from '../../../../src/commands/index.ts';
import { FleetSimulation } from '../fleet-simulation.ts';
import { FolderFaults } from '../folder-faults.ts';

function started(processes: number, isFounded = false): { fleet: FleetSimulation; folders: FolderFaults } {
  const timings = { heartbeatIntervalMs: 200, electionTimeoutMs: 1_000, diskStallTimeoutMs: 1_000 };
  const options = { seed: 1, founders: 3, ttlMs: fleetTtlMsMax, locks: 1, thinkMs: 2_000, redialMs: 250, timings };
  const fleet = new FleetSimulation({ ...options, processes });
  for (const name of fleet.names) fleet.start(name);
  expect(fleet.run(60_000, () => fleet.areReady() && fleet.oracle.grants > 0)).toBe(true);
  fleet.isFounded = isFounded;
  for (const name of isFounded ? fleet.names : []) {
    fleet.kill(name);
    fleet.start(name);
  }
  expectService(fleet);
  return { fleet, folders: new FolderFaults(fleet) };
}

/** Within 30 s, all processes have a ready node, and locks are granted. */
function expectService(fleet: FleetSimulation): void {
  const { grants } = fleet.oracle;
  const serves = fleet.run(30_000, () => fleet.areReady() && fleet.oracle.grants > grants + 2);
  expect(serves, fleet.table.join('\n')).toBe(true);
}

const membersOf = (fleet: FleetSimulation) => fleet.names.map((name) => fleet.disks.memberOf(name));
const hostsOf = (fleet: FleetSimulation) => fleet.names.filter((name) => fleet.cluster.isAlive(name));

describe('a fleet whose folders go away while its processes run', () => {
  it.each([
    ['10 s', 10_000, false],
    ['five minutes', 300_000, false],
    ['a minute, with the option founded', 60_000, true],
  ])('serves with the same members after all were away for %s', (_, awayMs, isFounded) => {
    const { fleet, folders } = started(3, isFounded);
    const members = membersOf(fleet);

    const away = folders.takeAway(fleet.names);
    fleet.run(awayMs);
    expect(hostsOf(fleet)).toEqual([]);
    for (const folder of away) folders.bringBack(folder);

    expectService(fleet);
    expect(membersOf(fleet)).toEqual(members);
    expect(fleet.histories).toHaveLength(1);
  });

  it('founds a new cluster only when the last founder whose files have vanished is restarted', () => {
    const { fleet, folders } = started(3);
    const away = folders.takeAway(fleet.names);

    folders.restart(away.slice(1));
    fleet.run(180_000);
    expect(fleet.histories).toHaveLength(1);
    expect(fleet.journal.lines.join('\n')).toMatch(/p0.*its files have vanished while it ran: put them back/);
    folders.restart(away.slice(0, 1));

    expect(fleet.run(60_000, () => fleet.oracle.clusterIds.length === 2)).toBe(true);
  });

  it('founds a new cluster by itself after two of three founders have restarted blank', () => {
    const { fleet, folders } = started(3);

    folders.restart(folders.takeAway(['p1', 'p2']));

    expect(fleet.run(240_000, () => fleet.oracle.clusterIds.length === 2)).toBe(true);
    expect(fleet.journal.countOf('founders that have set their data aside')).toBeGreaterThan(0);
  });

  it('refuses copies of all folders, and serves again when the own files follow', () => {
    const { fleet, folders } = started(3);
    const members = membersOf(fleet);
    const away = folders.takeAway(fleet.names);

    for (const folder of away) folders.putCopy(folder);
    fleet.run(30_000);
    expect(hostsOf(fleet)).toEqual([]);
    expect(fleet.journal.countOf('copies refused')).toBe(3);
    for (const folder of away) folders.bringBack(folder);

    expectService(fleet);
    expect(membersOf(fleet)).toEqual(members);
  });

  it('replaces a member whose files stay away', () => {
    const { fleet, folders } = started(3);
    const member = fleet.disks.memberOf('p0');

    folders.takeAway(['p0']);
    fleet.run(2_000);

    expectService(fleet);
    expect(fleet.disks.memberOf('p0')).not.toBe(member);
  });

  it('moves a copy aside while the others serve, and then replaces the member without a wait', () => {
    const { fleet, folders } = started(3);

    for (const folder of folders.takeAway(['p0'])) folders.putCopy(folder);

    expect(fleet.run(10_000, () => fleet.journal.countOf('copies set aside') === 1)).toBe(true);
    expect(
      fleet.run(8_000, () => fleet.areReady()),
      fleet.table.join('\n'),
    ).toBe(true);
  });

  it('waits again for the files of a new member that has not served yet', () => {
    const { fleet, folders } = started(3);
    folders.takeAway(['p0']);
    expect(fleet.run(30_000, () => fleet.disks.clusterOf('p0') !== undefined, 1)).toBe(true);
    fleet.faults.isolate('p0', 3_000);
    const members = membersOf(fleet);

    const away = folders.takeAway(['p0']);
    fleet.run(13_000);
    expect(hostsOf(fleet)).toEqual(['p1', 'p2']);
    for (const folder of away) folders.bringBack(folder);

    expectService(fleet);
    expect(membersOf(fleet)).toEqual(members);
  });

  it('says that data belong to a former cluster if they return after a new one was founded', () => {
    const { fleet, folders } = started(3);
    const away = folders.takeAway(fleet.names);
    folders.restart(away);
    expect(fleet.run(60_000, () => fleet.oracle.clusterIds.length === 2)).toBe(true);

    for (const folder of away.slice(0, 1)) folders.bringBack(folder);
    fleet.run(15_000);

    expect(fleet.processes.get('p0')?.hasFormerData).toBe(true);
    expect(fleet.historyOf('p0')).toBe(fleet.histories[0]);
  });

  it('says so too if they return while the new cluster serves the process, and it waits for a place', () => {
    const { fleet, folders } = started(4);
    const process = fleet.processes.get('p3');
    expect(fleet.run(60_000, () => fleet.disks.clusterOf('p3') !== undefined)).toBe(true);
    const away = folders.takeAway(fleet.names);
    fleet.run(16_000);
    folders.restart(away.slice(0, 3));
    const isServedAgain = () => fleet.histories.length === 2 && process?.connection.gateway.outage === undefined;
    expect(fleet.run(60_000, isServedAgain)).toBe(true);

    for (const folder of away) if (folder.name === 'p3') folders.bringBack(folder);
    fleet.run(90_000, () => process?.hasFormerData === true);

    expect([fleet.journal.countOf('starts in a changed directory'), process?.hasFormerData]).toEqual([1, true]);
  });

  it('hosts a node again when the data of a former cluster, which lay in place of its own, are taken away', () => {
    const { fleet, folders } = started(3);
    const away = folders.takeAway(fleet.names);
    const [former] = away;
    folders.restart(away);
    expect(fleet.run(60_000, () => fleet.oracle.clusterIds.length === 2 && fleet.areReady())).toBe(true);
    if (former === undefined) throw new Error('p0 has no folder');
    folders.bringBack(former);
    fleet.run(30_000);
    expect(fleet.processes.get('p0')?.hasFormerData).toBe(true);

    folders.takeAway(['p0']);

    expectService(fleet);
    expect(fleet.historyOf('p0')).toBe(fleet.histories[1]);
  });
});

describe('a fleet with the option founded that starts before its folders are mounted', () => {
  it.each([2_000, 120_000])('serves with the same members once they are there, after %i ms', (lateMs) => {
    const { fleet, folders } = started(3, true);
    const members = membersOf(fleet);
    const away = folders.takeAway(fleet.names);
    folders.restart(away);
    fleet.run(lateMs);

    for (const folder of away) folders.bringBack(folder);

    expectService(fleet);
    expect([membersOf(fleet), fleet.histories.length]).toEqual([members, 1]);
    expect(fleet.journal.countOf('data mounted after the start')).toBe(3);
  });

  it('refuses copies of those folders afterwards', () => {
    const { fleet, folders } = started(3, true);
    const late = folders.takeAway(fleet.names);
    folders.restart(late);
    fleet.run(2_000);
    for (const folder of late) folders.bringBack(folder);
    expectService(fleet);

    for (const folder of folders.takeAway(fleet.names)) folders.putCopy(folder);
    fleet.run(30_000);

    expect([hostsOf(fleet), fleet.journal.countOf('copies refused')]).toEqual([[], 3]);
  });

  // The times let the next look at the directory come before or after the next search.
  it.each([0, 1_500, 3_000, 4_500])('starts no node on late data of a cluster that was replaced (%i ms)', (ms) => {
    const { fleet, folders } = started(4, true);
    expect(fleet.run(60_000, () => fleet.disks.clusterOf('p3') !== undefined)).toBe(true);
    const away = folders.takeAway(fleet.names);
    fleet.faults.isolate('p3', 600_000);
    folders.restart(away.slice(3));
    fleet.isFounded = false;
    folders.restart(away.slice(0, 3));
    expect(fleet.run(60_000, () => fleet.oracle.clusterIds.length === 2)).toBe(true);
    fleet.run(ms);

    fleet.faults.heal();
    for (const folder of away.slice(3)) folders.bringBack(folder);

    expect(fleet.run(20_000, () => hostsOf(fleet).includes('p3'), 1)).toBe(false);
    expect(fleet.processes.get('p3')?.hasFormerData).toBe(true);
  });
});
