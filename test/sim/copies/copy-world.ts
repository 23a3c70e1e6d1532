import type { Failure } from '../../../src/gateway/index.ts';
import type { Hello } from '../../../src/transport/index.ts';
import { MemoryDisk } from '../../../storage/index.ts';
import { catalogue } from '../world/catalogue.ts';
import { type Dose, inject, logUniform } from '../world/fault-plan.ts';
import { World, type WorldOptions } from '../world/world.ts';

export type Image = MemoryDisk['image'];

/** The faults between and during the episodes. None of them may stop a node. */
export const doses: Readonly<Record<string, Dose>> = {
  restarts: { fault: catalogue.crashOrStop, lasts: logUniform(1, 3_000) },
  crashes: { fault: catalogue.crashSome, lasts: logUniform(1, 3_000) },
  pauses: { fault: catalogue.pause, lasts: logUniform(100, 5_000) },
  stalls: { fault: catalogue.stall, lasts: logUniform(100, 5_000) },
  partitions: { fault: catalogue.partition, lasts: logUniform(300, 5_000) },
  'broken-streams': { fault: catalogue.breakStreams },
  transfers: { fault: catalogue.transfer },
};

/** A world with further hosts, which run on copies of the disks of its nodes. */
export class CopyWorld extends World {
  /** The hosts that may stop by themselves at the moment. */
  readonly mayStop: Set<string> = new Set();
  /** The addresses of all processes that a peer has admitted. */
  readonly admitted: Set<string> = new Set();
  readonly #storms = this.stream('storms');
  /** By the boot of a process and a node id: the newest process of that node that it has admitted. */
  readonly #met = new Map<string, Hello>();
  #hosts = 0;

  constructor(nodeIds: readonly string[], options: WorldOptions) {
    super(nodeIds, options);
    const { cluster, journal } = this;
    cluster.hasTimedTokens = true;
    this.faults.keepaliveMs = 1_000;
    cluster.failed = (host, { text }) => {
      if (!this.mayStop.has(host)) journal.violate('C3', `${host} has stopped: ${text}`);
    };
    cluster.linked = (one, other) => {
      this.#admit(one, other);
      this.#admit(other, one);
    };
    cluster.logged = (who, text, context) => {
      journal.logged(who, text, context);
      if (text.includes('raises the fencing tokens')) this.count('raises of the tokens');
    };
  }

  /** A stop that is cut short never reports its end. */
  override kill(host: string): void {
    super.kill(host);
    this.faults.stopping.delete(host);
  }

  imageOf(host: string): Image {
    const disk = this.cluster.disks.get(host);
    if (disk === undefined) throw new Error(`${host} has no disk`);
    return disk.image;
  }

  /** A further machine for this node id, with its own address. Its disk is blank without `image`. */
  addHost(nodeId: string, image?: Image): string {
    this.#hosts += 1;
    const [host, disk] = [`${nodeId}${this.#hosts}`, new MemoryDisk()];
    if (image !== undefined) disk.restore(image);
    this.cluster.disks.set(host, disk);
    this.cluster.nodeIdsOf.set(host, nodeId);
    return host;
  }

  startWith(host: string, members: Readonly<Record<string, string>>, joins: boolean): void {
    const { cluster } = this;
    cluster.membersFor = () => members;
    cluster.joining[joins ? 'add' : 'delete'](host);
    cluster.start(host);
    cluster.membersFor = () => cluster.members;
  }

  failureOf(host: string): Failure | undefined {
    return this.cluster.failures(host)[0];
  }

  /** A process that starts on a quarantined disk reports no failure. */
  hasStopped(host: string): boolean {
    return this.failureOf(host) !== undefined || this.cluster.runtime(host).status().role === 'quarantined';
  }

  /** A few of the faults that the seed has selected, within about two seconds. */
  async storm(): Promise<void> {
    const selected = Object.entries(doses).flatMap(([name, dose]) => (this.has(name) ? dose : []));
    for (let left = selected.length === 0 ? 0 : this.#storms.int(1, 4); left > 0; left -= 1) {
      await this.advance(this.#storms.logUniform(1, 1_000));
      inject(this, this.#storms, this.#storms.pick(selected));
    }
  }

  /** Waits until the faults are over, and these hosts are ready and linked to each other. */
  calm(hosts: readonly string[] = this.nodeIds): Promise<void> {
    const processes = () => hosts.map((host) => this.cluster.processes.get(host));
    const areLinked = (): boolean =>
      processes().every((one) =>
        processes().every((other) => one === other || one?.links.get(other?.nodeId ?? '') === other),
      );
    return this.expectNone('C3', 60_000, () =>
      this.faults.areIdle && this.areReady(hosts) && areLinked() ? [] : [`not all of ${hosts} serve`],
    );
  }

  #admit(host: Hello, peer: Hello): void {
    this.admitted.add(peer.address);
    const key = `${host.boot} ${peer.nodeId} ${peer.incarnation}`;
    const known = this.#met.get(key) ?? peer;
    if (known.run > peer.run || (known.run === peer.run && known.boot !== peer.boot))
      this.journal.violate('C2', `${host.nodeId} admits ${peer.address} after ${known.address}`);
    this.#met.set(key, peer);
  }
}
