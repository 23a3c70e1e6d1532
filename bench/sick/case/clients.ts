import { setTimeout as pause } from 'node:timers/promises';
import { libraryAt } from '../../adapters/holdfast.ts';
import type { BenchClient, Connect } from '../../clients/generator/client.ts';
import { etcdClients } from '../../clients/generator/etcd.ts';
import { benchClientOf } from '../../clients/generator/holdfast.ts';
import { retried, retryMs } from '../../clients/generator/waiting.ts';
import { zookeeperClients } from '../../clients/generator/zookeeper.ts';
import { peerPackagesOf } from '../../subjects/peers.ts';
import { lineLogger } from '../line-logger.ts';
import { type CaseSettings, isHoldfast } from '../settings.ts';
import { User } from '../user.ts';
import type { History } from './history.ts';
import { connectionsTo, endpointOf, nodeIds } from './network.ts';

const clientCount = 12;

/** The clients of a case, each with its own connections and session. */
export class Clients {
  readonly #case: CaseSettings;
  readonly #history: History;
  readonly #users: readonly User[];
  /** The endpoint that serves each client of Holdfast. */
  readonly #servedBy = new Map<User, string>();

  constructor(chosen: CaseSettings, history: History) {
    this.#case = chosen;
    this.#history = history;
    this.#users = Array.from(
      { length: clientCount },
      (_, at) => new User(`client-${at}`, chosen.pauseMs, (event) => history.onUserEvent(event)),
    );
    for (const user of this.#users) void user.run(this.#connector(nodeIds, user));
  }

  get areHolding(): boolean {
    return this.#users.every(({ held }) => held !== undefined);
  }

  /** How many clients a node serves. Undefined if their logs do not tell. */
  countAt(id: string): number | undefined {
    if (!isHoldfast(this.#case.subject)) return connectionsTo(id);
    if (this.#servedBy.size === 0) return undefined;
    return [...this.#servedBy.values()].filter((endpoint) => endpoint === endpointOf(id)).length;
  }

  /** A further client waits for all held locks from now on. */
  async addRival(): Promise<void> {
    const rival = await this.#connector(nodeIds)();
    for (const user of this.#users) void contend(rival, user);
  }

  /** Counts the locks that clients believe to hold now, but that these nodes do not have. */
  async unnoticedLosses(ids: readonly string[]): Promise<number> {
    const claims = this.#users.flatMap(({ heldName, held }) => (held ? [{ heldName, token: held.token }] : []));
    const names = claims.map(({ heldName }) => heldName);
    const connect = this.#connector(ids);
    const tokens = await retried(async () => (await connect()).tokens('held/', names));
    return claims.filter(({ heldName, token }) => tokens.get(heldName) !== token).length;
  }

  #connector(ids: readonly string[], user?: User): Connect {
    const { subject, root } = this.#case;
    const endpoints = ids.map(endpointOf);
    if (!isHoldfast(subject))
      return (subject === 'etcd' ? etcdClients : zookeeperClients)(peerPackagesOf(root), endpoints);
    const logger = user && lineLogger('debug', (line) => this.#onLine(user, line));
    return async () => {
      const { Holdfast } = await libraryAt(root);
      return benchClientOf(await Holdfast.connect({ endpoints, insecure: true, logger }));
    };
  }

  #onLine(user: User, line: string): void {
    this.#history.log(user.name, line);
    if (!line.includes('a node serves this client')) return;
    const { endpoint }: { endpoint: string } = JSON.parse(line);
    if (endpoint !== this.#servedBy.get(user)) user.tell('moved', endpoint);
    this.#servedBy.set(user, endpoint);
  }
}

async function contend(rival: BenchClient, user: User): Promise<never> {
  for (;;) {
    await pause(retryMs);
    if (user.held === undefined) continue;
    const lock = await rival.acquire(user.heldName).catch(() => undefined);
    if (lock?.isLost() === false && user.held !== undefined) user.tell('overlap');
    await lock?.release().catch(() => undefined);
  }
}
