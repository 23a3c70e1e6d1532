import type { Leadership } from '../../../src/index.ts';
import type { RandomStream } from '../../../src/testing/index.ts';
import { Crew, stopped } from '../../api/partitions/crew.ts';
import type { Client } from '../world/world.ts';
import type { LimitWorld } from './limit-world.ts';

const partitionCount = 4;

/** Processes that share partitions, campaign in an election and observe it. Their work keeps failing during the faults. */
export class Workers {
  readonly #world: LimitWorld;
  readonly #stream: RandomStream;
  readonly #crew = new Crew('partitions', partitionCount);
  /** By living process: the token of the leader that it has last observed. */
  readonly #observed = new Map<string, number | null>();
  readonly #stop = new AbortController();
  #leadership: Leadership | undefined;

  /** Some runs have none, so that the log is quiet while limits run. */
  constructor(world: LimitWorld) {
    this.#world = world;
    this.#stream = world.stream('workers');
    const hosts = ['w1', 'w2', 'w3'].slice(0, this.#stream.int(0, 3));
    const clients = hosts.map((host) => world.startClient(host));
    for (const client of clients) this.#start(client);
    const [, , doomed] = clients;
    if (doomed === undefined || !world.has('deaths')) return;
    world.time.at(this.#stream.logUniform(5, world.conditions.faultsMs / 2), () => {
      world.count('killed workers', 'w3');
      world.killClient(doomed);
      this.#observed.delete('w3');
    });
  }

  /** What does not work at this moment. */
  get defects(): readonly string[] {
    const hosts = [...this.#observed.keys()];
    if (hosts.length === 0) return [];
    const behind = hosts.filter((host) => this.#observed.get(host) !== this.#leadership?.fencingToken);
    return [
      ...(this.#crew.isBalanced(...hosts)
        ? []
        : [`the shares of ${partitionCount} partitions are ${this.#crew.sharesOf(...hosts)}`]),
      ...(this.#leadership?.isHeld === true ? [] : ['the election has no leader']),
      ...behind.map((host) => `${host} has not observed the leader`),
      ...this.#crew.violations,
    ];
  }

  /** Ends all runs, whose calls must then settle. */
  stop(): void {
    this.#stop.abort();
    for (const host of this.#observed.keys()) {
      this.#world.count('workers that work after the faults');
      this.#world.spawn(() => this.#world.call(host, 'the run of partitions', this.#crew.leave(host)));
    }
  }

  #start({ name: host, provider: client }: Client): void {
    const world = this.#world;
    const { signal } = this.#stop;
    const election = client.createElection('election');
    const lead = (leadership: Leadership, stop: AbortSignal): Promise<void> => {
      this.#leadership = leadership;
      return this.#work(host, stop);
    };
    const observe = async (): Promise<void> => {
      for await (const { token } of election.observe({ signal })) this.#observed.set(host, token);
    };
    this.#observed.set(host, null);
    world.spawn(() => this.#crew.join(host, client, ({ stop }) => this.#work(host, stop)));
    world.spawn(() => world.call(host, 'the run of the election', election.run({ lead, signal })));
    world.spawn(() => world.call(host, 'observe', observe()));
  }

  /** It fails now and then, and mostly also in a stall, as if its database shared the storage of the nodes. */
  #work(host: string, stop: AbortSignal): Promise<void> {
    const [world, stream] = [this.#world, this.#stream];
    return new Promise((resolve, reject) => {
      const failAfter = (meanMs: number): void => {
        world.hosts.clock(host).after(stream.exponential(meanMs), () => {
          if (!world.faults.isOver) reject(new Error('the database does not answer'));
        });
      };
      const onStall = (): void => {
        world.faults.onStall.delete(onStall);
        failAfter(500);
      };
      failAfter(30_000);
      if (stream.chance(0.9)) world.faults.onStall.add(onStall);
      void stopped(stop).then(() => {
        world.faults.onStall.delete(onStall);
        resolve();
      });
    });
  }
}
