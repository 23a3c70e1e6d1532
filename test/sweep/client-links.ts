import { messagesOf, parseClientMessage } from '../../src/protocol/index.ts';
import type { SimulatedCluster } from '../../src/testing/index.ts';
import type { ClientChannel, Value } from '../../src/transport/index.ts';

/** The connections of the client on one host. It proves its identity with a certificate that has the name of the host. */
export class ClientLinks {
  /** The endpoint of the node that serves it. */
  serving: string | undefined;
  /** No new connection reaches these endpoints. */
  refused: readonly string[] = [];
  /** Called after the client has sent a query to the node that serves it. */
  onQuery: (kind: string) => void = () => undefined;
  readonly #channels = new Map<ClientChannel, string>();

  constructor(simulation: SimulatedCluster, host: string) {
    const [connectOn, dialFrom] = [simulation.connectOn.bind(simulation), simulation.dialFrom.bind(simulation)];
    simulation.connectOn = (clock, name, route) =>
      connectOn(clock, name, {
        ...route,
        served: (server, failure) => {
          if (name === host) this.serving = server?.endpoint;
          route.served?.(server, failure);
        },
      });
    simulation.dialFrom = (name, clock) => {
      const dial = dialFrom(name, clock);
      const proof = { certificate: name, token: undefined, isNeeded: false, certificateError: undefined };
      return (options) => {
        const endpoint = name === host && this.refused.includes(options.endpoint) ? 'nowhere:1' : options.endpoint;
        const channel = dial({ ...options, endpoint, hello: { ...options.hello, proof } });
        if (name !== host) return channel;
        this.#channels.set(channel, endpoint);
        return { ...channel, send: (frame) => this.#send(channel, endpoint, frame) };
      };
    };
  }

  /** Ends the connections to these endpoints, and refuses new ones. What the client has sent there still arrives. */
  leave(endpoints: readonly string[]): void {
    this.refused = endpoints;
    for (const [channel, endpoint] of this.#channels)
      if (endpoints.includes(endpoint) && this.#channels.delete(channel)) channel.close();
  }

  #send(channel: ClientChannel, endpoint: string, frame: Value): boolean {
    const isSent = channel.send(frame);
    if (endpoint !== this.serving) return isSent;
    for (const message of (messagesOf(frame) ?? []).map(parseClientMessage))
      if (message.kind === 'query') this.onQuery(message.query.kind);
    return isSent;
  }
}
