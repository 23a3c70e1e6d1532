import type { Client, World } from '../world/world.ts';

/** By default, `connect` rejects if no node has served the client within this time. */
const readyTimeoutMs = 30_000;

/** Two remote clients, which workloads can share. One that cannot connect, or is refused for good, is started again. */
export class ClientPair {
  readonly #world: World;
  readonly #clients: [Client, Client];

  constructor(world: World) {
    this.#world = world;
    this.#clients = [world.startClient('l1'), world.startClient('l2')];
  }

  /** Resolves when the event loop of this client runs. */
  async running(at: 0 | 1): Promise<Client> {
    const [world, former] = [this.#world, this.#clients[at]];
    const hasFailedToConnect = world.now - (world.connectingSince.get(former.name) ?? world.now) > readyTimeoutMs;
    if (hasFailedToConnect || former.gateway.dismissal?.code === 'WRONG_CLUSTER') {
      world.spawn(() => world.closeClient(former));
      this.#clients[at] = world.startClient(`l${at + 1}.${world.journal.moment()}`);
    }
    const client = this.#clients[at];
    while (client.clock.isStopped) await world.sleep(100);
    return client;
  }
}
