import type { Client, World } from '../world/world.ts';

/** Two remote clients, which workloads can share. One that a new cluster has refused for good is started again. */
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
    if (former.gateway.dismissal?.code === 'WRONG_CLUSTER') {
      world.spawn(() => world.closeClient(former));
      this.#clients[at] = world.startClient(`l${at + 1}.${world.journal.moment()}`);
    }
    const client = this.#clients[at];
    while (client.clock.isStopped) await world.sleep(100);
    return client;
  }
}
