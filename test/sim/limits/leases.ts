import { leaseLimitMs } from '../../../src/commands/index.ts';
import type { HoldfastClient } from '../../../src/index.ts';
import type { RandomStream } from '../../../src/testing/index.ts';
import { type LeaseCall, LeaseOracle, type LeaseResult } from '../workloads/lease-oracle.ts';
import type { LimitWorld } from './limit-world.ts';

/** Two processes take, extend and release the same leases in turns, and compete with them as ordinary holders. */
export class Leases {
  readonly oracle: LeaseOracle = new LeaseOracle();
  readonly #world: LimitWorld;
  readonly #stream: RandomStream;
  readonly #clients: readonly (readonly [string, HoldfastClient])[];

  /** Some runs have none, so that the log is quiet while other limits run. */
  constructor(world: LimitWorld) {
    this.#world = world;
    this.#stream = world.stream('leases');
    this.#clients = this.#stream.chance(0.7)
      ? ['l1', 'l2'].map((host) => [host, world.hosts.client(host)] as const)
      : [];
    if (this.#clients.length === 0) return;
    world.spawn(() => this.#race('lease/short'));
    for (const name of ['lease/1', 'lease/2']) world.spawn(() => this.#use(name));
  }

  /** Extends a lease just when the leader is about to end it. */
  async #race(name: string): Promise<void> {
    const world = this.#world;
    let isHeld = false;
    while (!world.faults.isOver) {
      const ttl = this.#stream.int(100, 600);
      isHeld = await this.#call(isHeld ? 'extend' : 'tryAcquire', name, 'racer', ttl);
      await world.sleep(leaseLimitMs(ttl) + this.#stream.between(-2 * world.commitMs, 60));
    }
  }

  async #use(name: string): Promise<void> {
    const [world, stream] = [this.#world, this.#stream];
    while (!world.faults.isOver) {
      const kind = stream.pick([
        'tryAcquire',
        'tryAcquire',
        'tryAcquire',
        'extend',
        'extend',
        'extend',
        'release',
        'lock',
      ] as const);
      const ttl = Math.round(stream.logUniform(500, world.conditions.limitMsMax));
      world.spawn(() => this.#call(kind, name, stream.pick(['ann', 'ann', 'bob']), ttl));
      await world.sleep(stream.logUniform(100, ttl));
    }
  }

  async #call(kind: Exclude<LeaseCall['kind'], 'force'>, name: string, id: string, ttl: number): Promise<boolean> {
    const [world, oracle] = [this.#world, this.oracle];
    const [host, client] = this.#stream.pick(this.#clients);
    const call = oracle.begin({ kind, name, id: kind === 'lock' ? undefined : id, from: world.time.now });
    const resolved = (result: LeaseResult): void => oracle.resolved(call, world.time.now, result);
    const start = async (): Promise<void> => {
      if (kind === 'lock') return await client.createLock(name).use(resolved);
      const lease = client.createLease(name, id);
      resolved(await (kind === 'release' ? lease.release() : lease[kind]({ ttl })));
    };
    await world.call(host, `${kind} of ${name}`, start());
    if (call.outcome === 'unknown') oracle.rejected(call, world.time.now, 'unknown');
    world.count(`lease: ${kind} ${call.outcome}`);
    return call.outcome === 'done';
  }
}
