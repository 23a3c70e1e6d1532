import { type Dial, FleetConnection } from '../../../src/client/index.ts';
import type { Command } from '../../../src/commands/index.ts';
import type { Gateway } from '../../../src/gateway/index.ts';
import { parsePresence } from '../../../src/node/presence/messages.ts';
import { decodeBatch } from '../../../src/node/state/batch-codec.ts';
import { NodeClock, SimulatedCluster } from '../../../src/testing/index.ts';
import type { ClientChannel, Packet } from '../../../src/transport/index.ts';
import { grantedTo, TestClient, three } from '../client.ts';

const ignore = (): void => undefined;

/** A process that is no node, or that is the client of its own one. */
export class ClientProcess {
  readonly connection: FleetConnection;
  readonly #cluster: SimulatedCluster;
  readonly #channels: ClientChannel[] = [];
  isRefused = false;

  constructor(cluster: SimulatedCluster, name: string, clock = new NodeClock(cluster.time)) {
    const network = cluster.dialFrom(name, clock);
    const dial: Dial = (options) => {
      const channel = network(this.isRefused ? { ...options, endpoint: 'nowhere:1' } : options);
      this.#channels.push(channel);
      return channel;
    };
    const logger = { debug: ignore, info: ignore, warn: ignore, error: ignore };
    const { random } = cluster;
    this.#cluster = cluster;
    this.connection = new FleetConnection({
      clock,
      random,
      logger,
      dial,
      label: name,
      pingIntervalMs: 1_000,
      insecure: true,
    });
    this.connection.gateway.start(ignore);
  }

  use(nodeId: string): this {
    this.isRefused = false;
    this.connection.connect({ endpoints: [`${nodeId}:7400`], isFixed: true });
    return this;
  }

  host(nodeId: string): this {
    const process = this.#cluster.processes.get(nodeId);
    if (process === undefined) throw new Error(`no process ${nodeId}`);
    const { service, runtime } = process;
    this.connection.host({
      service,
      outage: undefined,
      status: () => runtime.status(),
      figures: () => runtime.figures(),
    });
    return this;
  }

  /** Ends its connections, and refuses new ones until `use`. For the nodes, that is the same as its death. */
  disconnect(): void {
    this.isRefused = true;
    for (const channel of this.#channels.splice(0)) channel.close();
  }
}

/** A cluster in which a client holds the lock `x`. No session sends heartbeats by itself, and none expires. */
export class QueueScene {
  readonly cluster: SimulatedCluster;
  readonly leader: string;
  readonly follower: string;
  /** The node of the holder. */
  readonly other: string;
  readonly #log = new Map<number, readonly Command[]>();
  readonly #holder: TestClient;
  readonly #token: number;

  constructor({ nodeIds = three, prepare = (_cluster: SimulatedCluster): void => undefined } = {}) {
    const cluster = new SimulatedCluster(nodeIds);
    this.cluster = cluster;
    cluster.observerOf = () => ({
      began: ignore,
      stepped: ignore,
      asked: ignore,
      installed: ignore,
      applied: ({ kind, index, payload }) => {
        if (kind === 'commands') this.#log.set(index, decodeBatch(payload).commands);
      },
    });
    prepare(cluster);
    cluster.startAll();
    this.leader = cluster.untilReady();
    [this.follower = this.leader, this.other = this.leader] = cluster.followers();
    this.#holder = this.open(this.clientAt(this.other));
    this.#token = grantedTo(cluster, this.#holder, 'x');
  }

  /** The kinds of the marks in the log. */
  get marks(): readonly string[] {
    return [...this.#log.values()].flat().flatMap((command) => ('sessions' in command ? [command.kind] : []));
  }

  get entries(): number {
    return this.#log.size;
  }

  clientAt(nodeId: string, name = 'client'): ClientProcess {
    return new ClientProcess(this.cluster, name).use(nodeId);
  }

  /** Opens a session in a client, or in the process of an embedded node. */
  beginToOpen(at: ClientProcess | string): TestClient {
    const isHome = typeof at === 'string';
    const gateway: Gateway = isHome ? this.cluster.runtime(at) : at.connection.gateway;
    return new TestClient(gateway, { nonce: this.cluster.random.hex(16), ttlMs: 600_000, isHome });
  }

  open(at: ClientProcess | string): TestClient {
    const client = this.beginToOpen(at);
    this.cluster.time.until(() => client.session > 0, 5_000, 'the session opens');
    return client;
  }

  /** Opens a session that waits for the lock. */
  enqueue(at: ClientProcess | string = this.clientAt(this.other)): TestClient {
    const client = this.open(at);
    client.acquire('x');
    this.pass(20);
    return client;
  }

  release(): void {
    this.#holder.release('x', this.#token);
  }

  pass(ms: number): void {
    this.cluster.time.advance(ms);
  }

  msUntilGrantTo(waiter: TestClient): number {
    const { time } = this.cluster;
    const from = time.now;
    time.until(() => waiter.answers.get(1)?.kind === 'granted', 5_000, 'the grant');
    return time.now - from;
  }

  /** The messages about disconnects that nodes send each other within this time. */
  messagesWithin(ms: number): readonly unknown[] {
    const bodies: unknown[] = [];
    this.cluster.leaving = (_from, _to, packet) => packet.kind === 'forward' && bodies.push(packet.body);
    this.pass(ms);
    return bodies.filter((body) => Array.isArray(body) && parsePresence(body) !== undefined);
  }

  /** From now on, forwarded messages of this kind arrive once after each of these delays. */
  deliver(kind: string, delaysMs: readonly number[]): void {
    const isOfKind = (packet: Packet | undefined): boolean =>
      packet?.kind === 'forward' && Array.isArray(packet.body) && packet.body[0] === kind;
    this.cluster.arrivals = (_from, _to, packet) => (isOfKind(packet) ? delaysMs : [1]);
  }
}
