import type { RandomStream } from '../../../src/testing/index.ts';
import { MemoryDisk, type MemoryImage } from '../../../storage/index.ts';
import { assertRule } from '../violation.ts';
import { around, followPlan } from '../world/fault-plan.ts';
import { excuseQuickReturn } from './exceptions.ts';
import { EarlierCopy } from './fleet-disks.ts';
import type { FleetSimulation } from './fleet-simulation.ts';
import { filesWaitMs } from './simulated-directory.ts';

/** The folder of a process, while it is not at its path. */
export interface AwayFolder {
  readonly name: string;
  readonly disk: MemoryDisk;
  /** What it held when it went away. Its node may have written more since. */
  readonly image: MemoryImage;
  readonly takenAt: number;
}

/** Folders that are renamed or unmounted while their processes keep running. */
export class FolderFaults {
  readonly #fleet: FleetSimulation;

  constructor(fleet: FleetSimulation) {
    this.#fleet = fleet;
    followPlan(fleet, { folders: { fault: ({ stream }) => this.#strike(stream), every: around(35_000) } });
  }

  /** Leaves nothing at the paths of these processes. */
  takeAway(names: readonly string[]): readonly AwayFolder[] {
    const fleet = this.#fleet;
    return names.flatMap((name) => {
      const disk = fleet.cluster.disks.get(name);
      if (disk?.image.identity === undefined || disk instanceof EarlierCopy) return [];
      fleet.count('folders taken away', name);
      this.#put(name, new MemoryDisk());
      return [{ name, disk, image: disk.image, takenAt: fleet.now }];
    });
  }

  /** As after a power failure, the processes start before their volumes are mounted. */
  restart(folders: readonly AwayFolder[]): void {
    const fleet = this.#fleet;
    for (const { name } of folders.filter((folder) => fleet.isUp(folder.name))) {
      fleet.kill(name);
      fleet.start(name);
    }
  }

  /** The folder covers whatever is at its path, as a mount does. */
  bringBack({ name, disk, takenAt }: AwayFolder): void {
    const fleet = this.#fleet;
    fleet.count(fleet.now - takenAt < filesWaitMs ? 'files returned in time' : 'files returned late', name);
    const isStranded = fleet.now - takenAt > filesWaitMs && !fleet.isFounded && fleet.leader() === undefined;
    if (isStranded && fleet.isFounder(name) && fleet.processes.get(name)?.directory.hasVanishedFiles === true)
      fleet.count('founders that have waited for vanished files', name);
    excuseQuickReturn(fleet, new Map([[name, disk.image]]), takenAt);
    fleet.oracle.hasOldDisks ||= fleet.histories.length > 1;
    // Its node may have ended while another folder was at the path.
    if (!fleet.processes.get(name)?.runsOn(disk)) disk.powerOff();
    this.#put(name, disk);
  }

  /** Puts a copy from the moment when the folder went away in its place, if the process can know that it is one. */
  putCopy({ name, image }: AwayFolder): void {
    const fleet = this.#fleet;
    const process = fleet.processes.get(name);
    if (process?.isAlive !== true || !process.directory.knowsOwnFiles || image.identity?.clusterId === undefined)
      return;
    fleet.count('copies put in place', name);
    const copy = new EarlierCopy();
    copy.restore(image);
    this.#put(name, copy);
  }

  #strike(stream: RandomStream): void {
    const fleet = this.#fleet;
    const share = stream.pick([0, 0, 0.5, 1, 1]);
    const one = stream.pick(fleet.names);
    const names = fleet.names.filter((name) => name === one || stream.chance(share));
    const mayStayAway = fleet.mayLose(...names);
    const hasCopies = stream.chance(0.3);
    const awayMs = stream.chance(0.6) ? stream.logUniform(200, filesWaitMs) : stream.between(10_000, 40_000);
    const spreadMs = stream.pick([0, 0, 3_000]);
    const folders = this.takeAway(names);
    if (fleet.isFounded && !hasCopies && stream.chance(0.5)) this.restart(folders);
    const whenFree = (ms: number, name: string, act: () => void): void =>
      fleet.faults.after(ms, () => fleet.names.includes(name) && fleet.mayLose(name) && act());
    for (const folder of folders) {
      const ms = awayMs + stream.between(0, spreadMs);
      if (hasCopies && stream.chance(0.7)) whenFree(stream.between(0, ms), folder.name, () => this.putCopy(folder));
      if (mayStayAway && stream.chance(hasCopies ? 0.5 : 0.15)) continue;
      whenFree(ms, folder.name, () => this.bringBack(folder));
    }
    if (!hasCopies && awayMs + spreadMs < filesWaitMs) this.#expectSameCluster(folders, awayMs + spreadMs);
  }

  /** Checks J13 of README.md, for as long as no process ends and no other disk is touched. */
  #expectSameCluster(folders: readonly AwayFolder[], returnMs: number): void {
    const fleet = this.#fleet;
    const clusterId = fleet.histories.at(-1)?.clusterId;
    const members = folders.filter(({ image }) => clusterId !== undefined && image.identity?.clusterId === clusterId);
    const processes = members.flatMap(({ name }) => fleet.processes.get(name) ?? []);
    if (!processes.some(({ name, directory }) => fleet.isFounder(name) && directory.knowsOwnFiles)) return;
    const isWholeFleet = fleet.names.every((name) => fleet.disks.clusterOf(name) === undefined);
    const nodes = members.map(({ name }) => fleet.cluster.processes.get(name));
    fleet.faults.after(returnMs + 1, () => {
      let { grants } = fleet.oracle;
      const end = fleet.watch(() => {
        const areInPlace = members.every(({ name, disk }) => fleet.cluster.disks.get(name) === disk);
        if (!areInPlace || !processes.every(({ isAlive }) => isAlive)) return end();
        const isSame = fleet.histories.at(-1)?.clusterId === clusterId;
        assertRule(isSame, 'J13', () => 'a second cluster, although the files had returned in time');
        if (nodes.some((node) => node?.isAlive === true)) grants = fleet.oracle.grants;
        if (fleet.oracle.grants === grants) return;
        if (isWholeFleet) fleet.count('whole fleets returned', 'the same cluster grants again');
        end();
      });
    });
  }

  #put(name: string, disk: MemoryDisk): void {
    const fleet = this.#fleet;
    fleet.lostAt = fleet.now;
    if (fleet.disks.clusterOf(name) !== undefined) fleet.announce('a damaged or lost disk');
    fleet.cluster.disks.set(name, disk);
  }
}
