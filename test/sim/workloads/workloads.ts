import type { Incident, World } from '../world/world.ts';
import { ClientPair } from './client-pair.ts';
import { Extensions } from './extensions.ts';
import { features } from './features.ts';
import { type Exceptions, HoldOracle } from './hold-oracle.ts';
import { type LeaseSetting, Leases } from './leases.ts';
import { Rounds } from './rounds.ts';

/** The counts which show that each of the features has worked, and has met these incidents. */
export const featureEvents = (...incidents: readonly Incident[]): readonly string[] =>
  Object.keys(features)
    .flatMap((name) => [`${name} that served`, ...incidents.map((incident) => `${name} that met ${incident}`)])
    .concat('jobs that ran with at: start', 'jobs that ran with at: end');

/** Runs the workloads that the seed has selected, `leases` and `features`, on the same two clients. */
export class Workloads {
  readonly #world: World;
  readonly #leases: Leases | undefined;
  readonly #rounds: Rounds[] = [];

  constructor(world: World, setting: LeaseSetting & Exceptions) {
    this.#world = world;
    if (!world.has('leases') && !world.has('features')) return;
    const [clients, oracle] = [new ClientPair(world), new HoldOracle(world, setting)];
    if (world.has('leases')) {
      new Extensions(world, clients, oracle);
      this.#leases = new Leases(world, clients, setting);
    }
    if (!world.has('features')) return;
    for (const [name, create] of Object.entries(features))
      this.#rounds.push(new Rounds(world, name, create(world), oracle));
    for (const rounds of this.#rounds) rounds.start(clients);
  }

  stop(): void {
    this.#leases?.stop();
    for (const rounds of this.#rounds) rounds.stop();
  }

  /** E3. It needs a healthy cluster. */
  async expectEnds(): Promise<void> {
    const world = this.#world;
    await world.expectNone('E3', 60_000 + 20 * world.ttlMs, () => this.#rounds.flatMap(({ defects }) => defects));
    await this.#leases?.expectEnds();
  }

  /** Checks the rules that need the whole history. */
  check(): void {
    this.#leases?.check();
  }
}
