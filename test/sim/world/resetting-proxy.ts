import type { Dial } from '../../../src/client/index.ts';
import { messagesOf, parseServerMessage } from '../../../src/protocol/index.ts';
import type { NodeClock, RandomStream, SimulatedCluster } from '../../../src/testing/index.ts';
import type { ClientChannel, ClientChannelHandlers } from '../../../src/transport/index.ts';

/** Stands between the nodes and all clients that are created after it. It changes nothing until `reset` is called. */
export class ResettingProxy {
  readonly #cluster: SimulatedCluster;
  readonly #channels = new Map<string, Set<ClientChannel>>();
  readonly #refused = new Set<string>();
  #onQueued: ((host: string) => void) | undefined;

  constructor(cluster: SimulatedCluster) {
    const dialFrom = cluster.dialFrom.bind(cluster);
    this.#cluster = cluster;
    cluster.dialFrom = (host: string, clock: NodeClock): Dial => {
      const dial = dialFrom(host, clock);
      const channels = new Set<ClientChannel>();
      this.#channels.set(host, channels);
      return (options) => {
        const endpoint = this.#refused.has(host) ? 'nowhere:1' : options.endpoint;
        const handlers = this.#watched(host, options.handlers, () => channels.delete(channel));
        const channel: ClientChannel = dial({ ...options, endpoint, handlers });
        channels.add(channel);
        return channel;
      };
    };
  }

  /** Ends the connections of the client on this host, and refuses new ones until `heal`. */
  reset(host: string): void {
    this.refuse(host);
    for (const channel of this.#channels.get(host) ?? []) channel.close();
  }

  /** How many connections the latest client on this host has, with those that are not answered yet. */
  connectionsOf(host: string): number {
    return this.#channels.get(host)?.size ?? 0;
  }

  refuse(host: string): void {
    this.#refused.add(host);
  }

  heal(): void {
    this.#refused.clear();
  }

  /**
   * After each pause, resets the next client that joins a queue and sometimes others, and refuses them for up to 3 s. Returns a
   * function that ends this.
   */
  resetAtRandom(stream: RandomStream, meanPauseMs: number): () => void {
    const { time } = this.#cluster;
    const begin = (): void => {
      this.#onQueued = strike;
    };
    const strike = (waiter: string): void => {
      this.#onQueued = undefined;
      const share = stream.pick([0, 0, 0, 0.5]);
      for (const host of this.#channels.keys()) if (host === waiter || stream.chance(share)) this.reset(host);
      timer = time.at(stream.pick([0, 100, 300, 600, 1_500, 2_000, 2_500, 3_000]), () => {
        this.heal();
        timer = time.at(stream.exponential(meanPauseMs), begin);
      });
    };
    let timer = time.at(stream.exponential(meanPauseMs), begin);
    return () => {
      timer.cancel();
      this.#onQueued = undefined;
      this.heal();
    };
  }

  #watched(host: string, handlers: ClientChannelHandlers, ended: () => void): ClientChannelHandlers {
    return {
      drained: () => handlers.drained(),
      closed: (reason) => {
        ended();
        handlers.closed(reason);
      },
      receive: (frame) => {
        handlers.receive(frame);
        if (this.#onQueued === undefined) return;
        const messages = (messagesOf(frame) ?? []).map(parseServerMessage);
        if (messages.some((message) => message.kind === 'answer' && message.answer.kind === 'queued'))
          this.#onQueued(host);
      },
    };
  }
}
