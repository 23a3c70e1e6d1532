import type { Dial } from '../client/index.ts';
import type {
  ClientAcceptor,
  ClientChannel,
  ClientChannelHandlers,
  ConnectOptions,
  Refused,
  Value,
} from '../transport/index.ts';
import type { NodeClock } from './node-clock.ts';
import type { SimulatedProcess } from './simulated-process.ts';
import type { VirtualTime } from './virtual-time.ts';

type ListeningProcess = Pick<SimulatedProcess, 'nodeId' | 'clock' | 'clients' | 'isAlive'> & {
  readonly service: ClientAcceptor;
};

/** What client streams need from the simulated network. Hosts are node ids and names of clients. */
export interface ClientNetworkDeps {
  readonly time: VirtualTime;
  processAt(endpoint: string): ListeningProcess | undefined;
  /** Whether messages from one host to the other are currently blocked. */
  isCut(from: string, to: string): boolean;
  /** One-way delay in milliseconds. */
  delayMs(from: string, to: string): number;
  /** Called when a message reaches its host. The callee delivers it, at once or later. Default: at once. */
  arriving?(from: string, to: string, deliver: () => void): void;
}

/** One end of a stream. Messages for it wait while its machine is stopped. */
interface StreamEnd {
  readonly host: string;
  readonly clock: NodeClock;
  handlers: ClientChannelHandlers | undefined;
  /** It has called `close`, and neither sends nor receives any more. */
  isClosing: boolean;
  isOver: boolean;
  /** What is on its way to this end, oldest first. */
  readonly incoming: (() => void)[];
  /** Arrival time of the latest message for this end. Later messages must not arrive earlier. */
  arrivesAt: number;
}

const endOf = (host: string, clock: NodeClock, handlers?: ClientChannelHandlers): StreamEnd => ({
  host,
  clock,
  handlers,
  isClosing: false,
  isOver: false,
  incoming: [],
  arrivesAt: 0,
});

/** Interval of retransmissions while the connection is cut, as in TCP. */
const retryMs = 50;

const dialTimeoutMs = 2_000;

/**
 * Connects a client on `host` to nodes. A stream delivers all messages in order until one side closes it or its process
 * dies. While the network between the hosts is cut, messages wait and neither side is notified.
 */
export function clientDial(deps: ClientNetworkDeps, host: string, clock: NodeClock): Dial {
  return (options) => new SimulatedStream(deps, endOf(host, clock, options.handlers), options).channel;
}

class SimulatedStream {
  readonly channel: ClientChannel;
  readonly #deps: ClientNetworkDeps;
  readonly #client: StreamEnd;
  readonly #server: StreamEnd;
  /** What the client has sent before the stream opened. Undefined once it is open. */
  #early: Value[] | undefined = [];

  constructor(deps: ClientNetworkDeps, client: StreamEnd, options: ConnectOptions) {
    const process = deps.processAt(options.endpoint);
    this.#deps = deps;
    this.#client = client;
    this.#server = endOf(process?.nodeId ?? options.endpoint, process?.clock ?? client.clock);
    this.channel = this.#channelOf(client, this.#server);
    if (process === undefined) {
      client.clock.soon(() => this.#finish(client, `nobody listens at ${options.endpoint}`));
      return;
    }
    client.clock.after(options.dialTimeoutMs ?? dialTimeoutMs, () => {
      if (this.#early !== undefined && !client.isOver) this.#close(client, this.#server, 'no answer in time');
    });
    this.#carry(client, this.#server, () => this.#arrived(process, options));
  }

  #arrived(process: ListeningProcess, { hello, opened }: ConnectOptions): void {
    const [client, server] = [this.#client, this.#server];
    if (!process.isAlive) return this.#carry(server, client, () => this.#finish(client, 'nobody listens there'));
    // The answer precedes whatever the node sends while it accepts.
    this.#carry(server, client, () => {
      if ('code' in accepted) return this.#finish(client, accepted.text, accepted);
      if (client.isClosing) return;
      const early = this.#early ?? [];
      this.#early = undefined;
      for (const body of early) this.channel.send(body);
      opened?.(accepted.hello);
    });
    const accepted = process.service.accept(hello, this.#channelOf(server, client));
    if ('code' in accepted) return;
    server.handlers = accepted.handlers;
    process.clients.add((isAlive) => {
      this.#carry(server, client, () => this.#finish(client, 'the connection broke'));
      if (isAlive) server.clock.soon(() => this.#finish(server, 'the connection broke'));
      else server.isOver = true;
    });
  }

  #channelOf(from: StreamEnd, to: StreamEnd): ClientChannel {
    return {
      send: (body: Value) => {
        if (from.isOver || from.isClosing) return false;
        if (from === this.#client && this.#early !== undefined) this.#early.push(body);
        else this.#carry(from, to, () => to.isClosing || to.handlers?.receive(body));
        return true;
      },
      close: () => this.#close(from, to, 'closed'),
    };
  }

  #close(from: StreamEnd, to: StreamEnd, text: string): void {
    from.isClosing = true;
    this.#carry(from, to, () => this.#finish(to, 'the other side ended the stream'));
    from.clock.soon(() => this.#finish(from, text));
  }

  #carry(from: StreamEnd, to: StreamEnd, deliver: () => void): void {
    const { time } = this.#deps;
    if (to.isOver) return;
    to.arrivesAt = Math.max(time.now + this.#deps.delayMs(from.host, to.host), to.arrivesAt);
    to.incoming.push(deliver);
    const arrive = (): void => {
      if (to.isOver) return;
      if (this.#deps.isCut(from.host, to.host)) return void time.at(retryMs, arrive);
      // After a cut, the timer of a later message can fire first.
      const oldest = to.incoming.shift();
      const receive = (): void => to.clock.deliver(() => to.isOver || oldest?.());
      if (this.#deps.arriving === undefined) receive();
      else this.#deps.arriving(from.host, to.host, receive);
    };
    time.at(to.arrivesAt - time.now, arrive);
  }

  #finish(end: StreamEnd, text: string, refused?: Refused): void {
    if (end.isOver) return;
    end.isOver = true;
    end.handlers?.closed({ text, refused });
  }
}
