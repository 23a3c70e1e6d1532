import type { LockHandle } from '../../../src/index.ts';
import type { RandomStream } from '../../../src/testing/index.ts';
import { stopped } from '../../api/partitions/crew.ts';
import type { Client, World } from '../world/world.ts';
import type { ClientPair } from './client-pair.ts';
import type { HoldOracle } from './hold-oracle.ts';

/** Two clients wait for one lock with `maxHold`, extend it, often at the last moment, and let it run out. */
export class Extensions {
  readonly #world: World;
  readonly #oracle: HoldOracle;
  readonly #stream: RandomStream;
  readonly #extended = new Set<LockHandle>();

  constructor(world: World, clients: ClientPair, oracle: HoldOracle) {
    this.#world = world;
    this.#oracle = oracle;
    this.#stream = world.stream('extensions');
    for (const at of [0, 1] as const) {
      world.spawn(async () => {
        while (!world.faults.isOver) {
          await this.#hold(await clients.running(at));
          await world.sleep(500);
        }
      });
    }
    const counted = new Set<string>();
    world.onIncident.push((incident) => {
      for (const handle of this.#extended) {
        const key = `${handle.fencingToken} ${incident}`;
        // Reading `isHeld` could end the hold, and a count must not change the run.
        if (handle.signal.aborted || counted.has(key)) continue;
        counted.add(key);
        world.count(`extended holds that met ${incident}`);
      }
    });
  }

  async #hold(client: Client): Promise<void> {
    const [world, stream] = [this.#world, this.#stream];
    const { name, provider, clock, gateway } = client;
    const drawMs = (): number => 1_000 + Math.round(world.ttlMs * stream.between(0.2, 0.8));
    const sleep = (ms: number): Promise<void> => new Promise((resolve) => clock.after(Math.max(0, ms), resolve));
    const askedAt = clock.now() - 0.001;
    const handle = await world.call(name, 'acquireLock', provider.acquireLock('extended', { maxHold: drawMs() }));
    if (handle === undefined) return;
    this.#oracle.add({ client, handle, askedAt, share: 1, clusterId: gateway.clusterId ?? '' });
    while (!world.faults.isOver && !handle.signal.aborted && stream.chance(0.8)) {
      await sleep(handle.remaining() * stream.pick([0.1, 0.5, 0.9, 0.99]));
      const extended = (): void => {
        this.#extended.add(handle);
        world.count('extensions');
      };
      await world.call(name, 'extend', handle.extend(drawMs()).then(extended));
    }
    await world.call(name, 'the end of an extended hold', stopped(handle.signal));
    this.#extended.delete(handle);
  }
}
