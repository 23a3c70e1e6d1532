import type { HoldfastClient } from '../../../src/index.ts';
import type { RandomStream } from '../../../src/testing/index.ts';
import type { Client, Incident, World } from '../world/world.ts';
import type { ClientPair } from './client-pair.ts';
import type { Handle, HoldOracle } from './hold-oracle.ts';

/** One use of a feature by one client. */
export interface Round {
  readonly provider: HoldfastClient;
  readonly stream: RandomStream;
  /** Aborts when the caller has waited long enough. */
  readonly signal: AbortSignal;
  /** Aborts `signal` at once. */
  end(): void;
  /** The cluster that serves the client now. */
  clusterId(): string;
  /** Shows a new hold to the oracle. Returns whether its holder may rely on it. */
  holds(handle: Handle, share?: number): boolean;
  /** Takes a while, by the clock of the client. */
  work(): Promise<void>;
}

/** Uses a feature, and checks the results. Resolves to whether the caller was served. */
export type Feature = (round: Round) => Promise<boolean>;

/** Two clients keep using one feature. After the faults, each must be served once more (E3). */
export class Rounds {
  readonly #world: World;
  readonly #name: string;
  readonly #feature: Feature;
  readonly #oracle: HoldOracle;
  readonly #stream: RandomStream;
  /** For each round in progress: what it has met. */
  readonly #running = new Set<Set<Incident>>();
  readonly #unserved = new Set([0, 1] as const);
  #hadHolder = false;
  #isLast = false;

  constructor(world: World, name: string, feature: Feature, oracle: HoldOracle) {
    this.#world = world;
    this.#name = name;
    this.#feature = feature;
    this.#oracle = oracle;
    this.#stream = world.stream(name);
    world.onIncident.push((incident) => {
      if (!this.#hadHolder) return;
      for (const met of this.#running) {
        if (!met.has(incident)) world.count(`${name} that met ${incident}`);
        met.add(incident);
      }
    });
  }

  get defects(): readonly string[] {
    return [...this.#unserved].map((at) => `l${at + 1} cannot use ${this.#name}`);
  }

  start(clients: ClientPair): void {
    const world = this.#world;
    for (const at of this.#unserved) {
      world.spawn(async () => {
        while (this.#unserved.has(at)) {
          const isLast = this.#isLast;
          if ((await this.#run(await clients.running(at))) && isLast) this.#unserved.delete(at);
          await world.sleep(this.#stream.between(100, world.ttlMs));
        }
      });
    }
  }

  /** Each client goes on only until a new round has served it. */
  stop(): void {
    this.#isLast = true;
  }

  async #run(client: Client): Promise<boolean> {
    const [world, stream, patience, met] = [this.#world, this.#stream, new AbortController(), new Set<Incident>()];
    const { provider, clock, gateway } = client;
    const askedAt = clock.now();
    const round: Round = {
      provider,
      stream,
      signal: patience.signal,
      end: () => patience.abort(),
      clusterId: () => gateway.clusterId ?? '',
      holds: (handle, share = 1) => {
        const holding = { client, handle, share, askedAt, clusterId: round.clusterId() };
        world.journal.logged(client.name, `holds ${handle.name} with token ${handle.fencingToken}`);
        this.#hadHolder = true;
        this.#oracle.add(holding);
        return this.#oracle.isReliedOn(holding);
      },
      work: () => new Promise((resolve) => clock.after(world.ttlMs * stream.logUniform(0.05, 2), resolve)),
    };
    clock.after(world.ttlMs * stream.between(1, 6) + (this.#isLast ? 30_000 : 0), round.end);
    this.#running.add(met);
    const using = this.#feature(round).catch((error: unknown) =>
      error === round.signal.reason ? false : Promise.reject(error),
    );
    const isServed = (await world.call(client.name, this.#name, using)) === true;
    this.#running.delete(met);
    if (isServed) world.count(`${this.#name} that served`);
    return isServed;
  }
}
