import type { NodeClock, RandomStream, SimulatedCluster } from '../../../src/testing/index.ts';
import type { Sickness } from '../sickness.ts';
import { SickLinks } from './sick-links.ts';

/** How a simulation runs the processes of its machines. */
export interface MachineControl {
  /** Those of all threads of the running process, if there is one. */
  clocksOf(nodeId: string): readonly NodeClock[];
  crash(nodeId: string): void;
  /** Does nothing if the node runs, or must stay down. */
  restart(nodeId: string): void;
}

interface Episode {
  readonly nodeId: string;
  readonly sickness: Sickness;
  readonly until: number;
  /** The other end of a dead link. */
  readonly peer: string | undefined;
}

/** Makes machines sick. A sickness outlasts restarts. It wraps the delays of the cluster, so those must be set before. */
export class SickMachines {
  readonly #cluster: SimulatedCluster;
  readonly #stream: RandomStream;
  readonly #control: MachineControl;
  readonly #episodes = new Map<string, Episode>();

  constructor(cluster: SimulatedCluster, stream: RandomStream, control: MachineControl) {
    this.#cluster = cluster;
    this.#stream = stream;
    this.#control = control;
    new SickLinks(cluster, stream, (host) => this.sicknessOf(host));
    const { writeMs } = cluster;
    cluster.writeMs = (nodeId, bytes) => writeMs(nodeId, bytes) + this.#extraWriteMs(nodeId);
    const isCut = cluster.isCut.bind(cluster);
    cluster.isCut = (from, to, path) => {
      if (isCut(from, to, path)) return true;
      if (this.#episodes.size === 0) return false;
      return path === 'dial'
        ? this.#blocksDialling(from, to)
        : this.#blocksClient(from, to) || this.#blocksClient(to, from);
    };
  }

  sicknessOf(host: string): Sickness | undefined {
    return this.#episodes.get(host)?.sickness;
  }

  /** The machine, which must be healthy, is sick for the next `ms`. */
  infect(nodeId: string, sickness: Sickness, ms: number): void {
    const { time, disks } = this.#cluster;
    const peers = [...this.#cluster.processes.keys()].filter((id) => id !== nodeId);
    const peer = sickness.kind === 'dead-link' ? peers[sickness.peer % peers.length] : undefined;
    const episode = { nodeId, sickness, until: time.now + ms, peer };
    const lowDisk = sickness.kind === 'low-disk' ? disks.get(nodeId) : undefined;
    this.#episodes.set(nodeId, episode);
    time.at(ms, () => {
      this.#episodes.delete(nodeId);
      if (lowDisk !== undefined) lowDisk.bytesFree = undefined;
    });
    if (lowDisk !== undefined) lowDisk.bytesFree = 1024 * 1024;
    if (sickness.kind === 'throttled') {
      this.#alternate(episode, { offMs: sickness.waitMs, onMs: sickness.runMs }, () => this.#pause(nodeId));
    }
    if (sickness.kind === 'crash-loop') {
      this.#alternate(episode, { offMs: sickness.downMs, onMs: sickness.upMs }, () => this.#crash(nodeId));
    }
  }

  /** `switchOff` returns a function that switches on again. */
  #alternate(
    episode: Episode,
    times: { readonly offMs: number; readonly onMs: number },
    switchOff: () => () => void,
  ): void {
    const { time } = this.#cluster;
    if (time.now >= episode.until) return;
    const offMs = Math.min(this.#roughly(times.offMs), episode.until - time.now);
    time.at(offMs, switchOff());
    time.at(offMs + this.#roughly(times.onMs), () => this.#alternate(episode, times, switchOff));
  }

  #pause(nodeId: string): () => void {
    const clocks = this.#control.clocksOf(nodeId).filter(({ isStopped }) => !isStopped);
    for (const clock of clocks) clock.pause();
    return () => {
      for (const clock of clocks) clock.unpause();
    };
  }

  #crash(nodeId: string): () => void {
    this.#control.crash(nodeId);
    return () => this.#control.restart(nodeId);
  }

  #extraWriteMs(nodeId: string): number {
    const episode = this.#episodes.get(nodeId);
    if (episode === undefined) return 0;
    const { sickness, until } = episode;
    const leftMs = until - this.#cluster.time.now;
    if (sickness.kind === 'hanging-disk') return leftMs;
    const isSlow = sickness.kind === 'slow-disk' && this.#stream.chance(sickness.share);
    return isSlow ? Math.min(this.#roughly(sickness.writeMs), leftMs) : 0;
  }

  #blocksDialling(from: string, to: string): boolean {
    if (this.#blocksLink(from, to, 'outbound') || this.#blocksLink(to, from, 'inbound')) return true;
    return this.sicknessOf(from)?.kind === 'no-outbound' || this.sicknessOf(to)?.kind === 'no-inbound';
  }

  #blocksLink(nodeId: string, other: string, direction: 'outbound' | 'inbound'): boolean {
    const { sickness, peer } = this.#episodes.get(nodeId) ?? {};
    return sickness?.kind === 'dead-link' && peer === other && [direction, 'both'].includes(sickness.blocks);
  }

  #blocksClient(nodeId: string, host: string): boolean {
    const sickness = this.sicknessOf(nodeId);
    return sickness?.kind === 'no-inbound' && !sickness.acceptsClients && !this.#cluster.processes.has(host);
  }

  #roughly(ms: number): number {
    return ms * this.#stream.between(0.9, 1.1);
  }
}
