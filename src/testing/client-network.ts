import type { Dial } from '../client/index.ts';
import type { Timer } from '../platform/index.ts';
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

type ListeningProcess = Pick<SimulatedProcess, 'host' | 'clock' | 'clients' | 'queue' | 'isAlive'> & {
  readonly service: ClientAcceptor;
};

/** A connection when its node takes it from the queue. `late`: it has waited for longer than its `dialTimeoutMs`. */
export type Dequeued = 'in-time' | 'late' | 'abandoned';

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
  /** Called when a node takes a connection that had to wait. */
  dequeued?(how: Dequeued): void;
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

/** When a TCP connect that has met a full queue is first repeated. The time doubles with each repetition. */
const connectRetryMs = 1_000;

const dialTimeoutMs = 2_000;

/**
 * Connects a client on `host` to nodes. A stream delivers all messages in order until one side closes it or its process
 * dies. While the network between the hosts is cut, messages wait and neither side is notified.
 *
 * The TCP connect and the introduction share one round trip. The connect also succeeds while the process is paused.
 */
export function clientDial(deps: ClientNetworkDeps, host: string, clock: NodeClock): Dial {
  return (options) => new SimulatedStream(deps, endOf(host, clock, options.handlers), options).channel;
}

class SimulatedStream {
  readonly channel: ClientChannel;
  readonly #deps: ClientNetworkDeps;
  readonly #client: StreamEnd;
  readonly #server: StreamEnd;
  readonly #options: ConnectOptions;
  readonly #dialTimeoutMs: number;
  #limit: Timer | undefined;
  #isConnected = false;
  /** What the client has sent before the stream opened. Undefined once it is open. */
  #early: Value[] | undefined = [];

  constructor(deps: ClientNetworkDeps, client: StreamEnd, options: ConnectOptions) {
    const process = deps.processAt(options.endpoint);
    this.#deps = deps;
    this.#client = client;
    this.#options = options;
    this.#dialTimeoutMs = options.dialTimeoutMs ?? dialTimeoutMs;
    this.#server = endOf(process?.host ?? options.endpoint, process?.clock ?? client.clock);
    this.channel = this.#channelOf(client, this.#server);
    if (process === undefined) {
      client.clock.soon(() => this.#finish(client, `nobody listens at ${options.endpoint}`));
      return;
    }
    this.#limitStep(this.#dialTimeoutMs);
    this.#connect(process, connectRetryMs);
  }

  #limitStep(ms: number): void {
    const client = this.#client;
    this.#limit?.cancel();
    this.#limit = client.clock.after(ms, () => {
      if (this.#early !== undefined && !client.isOver) this.#close(client, this.#server, `no answer within ${ms} ms`);
    });
  }

  #connect(process: ListeningProcess, againMs: number): void {
    const [client, server] = [this.#client, this.#server];
    this.#carryToHost(client, server, () => {
      if (!process.isAlive) return this.#carry(server, client, () => this.#finish(client, 'nobody listens there'));
      if (!process.queue.isBusy) return this.#accept(process);
      if (!process.queue.isFull) return this.#enqueue(process);
      this.#deps.time.at(againMs, () => client.isClosing || this.#connect(process, 2 * againMs));
    });
  }

  #connected(): void {
    if (this.#isConnected || this.#client.isClosing) return;
    this.#isConnected = true;
    this.#limitStep(this.#options.answerTimeoutMs ?? this.#dialTimeoutMs);
    this.#options.progressed?.();
  }

  #enqueue(process: ListeningProcess): void {
    const [client, server, { time }] = [this.#client, this.#server, this.#deps];
    const lateAt = time.now + this.#dialTimeoutMs;
    // The kernel of a machine that sleeps answers nothing.
    if (!process.clock.isAsleep) this.#carry(server, client, () => this.#connected());
    process.clients.add(this.#break);
    process.queue.add(() => {
      const isBroken = !process.clients.delete(this.#break);
      if (isBroken || client.isClosing) this.#deps.dequeued?.('abandoned');
      else this.#deps.dequeued?.(time.now > lateAt ? 'late' : 'in-time');
      if (!isBroken && !server.isOver) this.#accept(process);
    });
  }

  #accept(process: ListeningProcess): void {
    const [client, server, { hello, opened }] = [this.#client, this.#server, this.#options];
    // The answer precedes whatever the node sends while it accepts.
    this.#carry(server, client, () => {
      this.#connected();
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
    process.clients.add(this.#break);
  }

  readonly #break = (isAlive: boolean): void => {
    const [client, server] = [this.#client, this.#server];
    this.#carry(server, client, () => this.#finish(client, 'the connection broke'));
    if (isAlive) server.clock.soon(() => this.#finish(server, 'the connection broke'));
    else server.isOver = true;
  };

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
    this.#carryToHost(from, to, () => to.clock.deliver(() => to.isOver || deliver()));
  }

  /** Like `carry`, but does not wait for a process that is stopped. */
  #carryToHost(from: StreamEnd, to: StreamEnd, deliver: () => void): void {
    const { time } = this.#deps;
    if (to.isOver) return;
    to.arrivesAt = Math.max(time.now + this.#deps.delayMs(from.host, to.host), to.arrivesAt);
    to.incoming.push(deliver);
    const arrive = (): void => {
      if (to.isOver) return;
      if (this.#deps.isCut(from.host, to.host)) return void time.at(retryMs, arrive);
      // After a cut, the timer of a later message can fire first.
      const oldest = to.incoming.shift();
      const receive = (): void => oldest?.();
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
