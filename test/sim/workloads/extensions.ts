import type { LockHandle } from '../../../src/index.ts';
import type { RandomStream } from '../../../src/testing/index.ts';
import { stopped } from '../../api/partitions/crew.ts';
import type { Client, World } from '../world/world.ts';
import { ClientPair } from './client-pair.ts';
import { type LeaseSetting, Leases } from './leases.ts';

/** The exceptions of the guarantees that a layer can reach. */
export interface Exceptions {
  readonly areUnrelated?: (one: string, other: string) => boolean;
  /** Whether an operator has ended this hold or its session. */
  readonly wasForced?: (token: number) => boolean;
}

interface Holding {
  readonly client: Client;
  readonly handle: LockHandle;
  readonly clusterId: string;
  /** By the clock of its client. */
  readonly askedAt: number;
  isExtended: boolean;
}

/** Two clients wait for one lock with `maxHold`, extend it, often at the last moment, and let it run out. It checks E2. */
export class Extensions {
  readonly #world: World;
  readonly #exceptions: Exceptions;
  readonly #stream: RandomStream;
  readonly #holdings = new Set<Holding>();

  constructor(world: World, clients: ClientPair, exceptions: Exceptions) {
    this.#world = world;
    this.#exceptions = exceptions;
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
      for (const { isExtended, handle } of this.#holdings) {
        const key = `${handle.fencingToken} ${incident}`;
        // Reading `isHeld` could end the hold, and a count must not change the run.
        if (!isExtended || handle.signal.aborted || counted.has(key)) continue;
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
    const holding = { client, handle, askedAt, clusterId: gateway.clusterId ?? '', isExtended: false };
    for (const other of this.#holdings) this.#check(other, holding);
    this.#holdings.add(holding);
    while (!world.faults.isOver && !handle.signal.aborted && stream.chance(0.8)) {
      await sleep(handle.remaining() * stream.pick([0.1, 0.5, 0.9, 0.99]));
      const extended = (): void => {
        holding.isExtended = true;
        world.count('extensions');
      };
      await world.call(name, 'extend', handle.extend(drawMs()).then(extended));
    }
    await world.call(name, 'the end of an extended hold', stopped(handle.signal));
    this.#holdings.delete(holding);
  }

  #check(one: Holding, other: Holding): void {
    const { areUnrelated, wasForced } = this.#exceptions;
    // No clock shows the time for which a machine was stopped with all of them (G8).
    const relies = ({ handle, client: { clock }, askedAt }: Holding): boolean =>
      !clock.isAsleep &&
      handle.isHeld &&
      handle.remaining() > clock.frozenSince(askedAt - this.#world.ttlMs) &&
      wasForced?.(handle.fencingToken) !== true;
    if (!relies(one) || !relies(other) || areUnrelated?.(one.clusterId, other.clusterId) === true) return;
    this.#world.journal.violate(
      'E2',
      `the tokens ${one.handle.fencingToken} and ${other.handle.fencingToken} are held at once`,
    );
  }
}
/** If the seed has selected `leases`, starts those and extensions on the same two clients. */
export function startLeasesAndExtensions(world: World, setting: LeaseSetting & Exceptions): Leases | undefined {
  if (!world.has('leases')) return undefined;
  const clients = new ClientPair(world);
  new Extensions(world, clients, setting);
  return new Leases(world, clients, setting);
}
