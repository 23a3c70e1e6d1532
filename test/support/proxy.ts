import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import type { FlowConditions, Traffic } from './flow.ts';
import { type Conditions, changed, type Direction, Disturbable, ProxiedConnection } from './proxied-connection.ts';

type OnFirstBytes = (connection: ProxiedConnection) => void;

const clear: FlowConditions = { isHeld: false, delayMs: 0, jitterMs: 0 };

/**
 * A TCP proxy on loopback. Its faults hit all its connections, also later ones. Each of `connections` can have faults
 * of its own.
 */
export class TcpProxy extends Disturbable implements AsyncDisposable {
  /** How many connections were passed on so far, and on how many of them the caller sent something. */
  readonly made = { all: 0, used: 0 };
  readonly #server: Server;
  readonly #targets: readonly number[];
  readonly #onFirstBytes: OnFirstBytes | undefined;
  readonly #connections = new Set<ProxiedConnection>();
  readonly #traffic: Traffic = { affected: 0, underwayBytesMax: 0 };
  /** What a new connection begins with. */
  #conditions: Conditions = { up: clear, down: clear };
  #refuses = false;
  #port = 0;

  private constructor(targets: readonly number[], onFirstBytes: OnFirstBytes | undefined) {
    super();
    this.#targets = targets;
    this.#onFirstBytes = onFirstBytes;
    this.#server = createServer({ allowHalfOpen: true, noDelay: true }, (near) => this.#accept(near));
  }

  /**
   * Starts a proxy to a port of 127.0.0.1, which need not be open yet. Several ports take turns, as behind a load
   * balancer. `onFirstBytes` is called when a connection has shown its kind, before anything is passed on.
   */
  static async to(target: number | readonly number[], onFirstBytes?: OnFirstBytes): Promise<TcpProxy> {
    const proxy = new TcpProxy([target].flat(), onFirstBytes);
    await once(proxy.#server.listen(0, '127.0.0.1'), 'listening');
    const bound = proxy.#server.address();
    if (bound === null || typeof bound === 'string') throw new Error('the system named no port');
    proxy.#port = bound.port;
    return proxy;
  }

  get port(): number {
    return this.#port;
  }

  get address(): string {
    return `127.0.0.1:${this.#port}`;
  }

  /** The connections that are open and have shown their kind, oldest first. */
  get connections(): readonly ProxiedConnection[] {
    return [...this.#connections].filter(({ isOpen, kind }) => isOpen && kind !== undefined);
  }

  /** The number of bytes held back or delayed, and of connections that `refuse` or `reset` ended. */
  get affected(): number {
    return this.#traffic.affected;
  }

  /** The most bytes that were sent and not delivered yet, in one direction of one connection. */
  get underwayBytesMax(): number {
    return this.#traffic.underwayBytesMax;
  }

  override change(conditions: Partial<FlowConditions>, direction?: Direction): void {
    this.#conditions = changed(this.#conditions, conditions, direction);
    for (const connection of this.#connections) connection.change(conditions, direction);
  }

  /** Resets all connections. New ones are accepted. */
  reset(): void {
    this.#traffic.affected += this.#connections.size;
    for (const connection of this.#connections) connection.reset();
  }

  /** Resets all connections, and also each new one until `heal`. */
  refuse(): void {
    this.#refuses = true;
    this.reset();
  }

  override heal(): void {
    this.#refuses = false;
    super.heal();
  }

  /** Closes the port for good, and keeps the connections. */
  stopListening(): void {
    this.#server.close();
  }

  async close(): Promise<void> {
    for (const connection of this.#connections) connection.close();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #accept(near: Socket): void {
    // Both sockets can be reset at any time. Their flows pass that on when they close.
    near.on('error', () => undefined);
    if (this.#refuses) {
      this.#traffic.affected += 1;
      near.resetAndDestroy();
      return;
    }
    const port = this.#targets[this.made.all % this.#targets.length] ?? 0;
    this.made.all += 1;
    const far = connect({ port, host: '127.0.0.1', allowHalfOpen: true, noDelay: true });
    far.on('error', () => undefined);
    const connection = new ProxiedConnection({ near, far }, this.#conditions, this.#traffic, () => {
      this.made.used += 1;
      this.#onFirstBytes?.(connection);
    });
    this.#connections.add(connection);
    const forget = (): void => {
      if (!near.destroyed || !far.destroyed) return;
      // Bytes that are still delayed would keep a timer.
      connection.close();
      this.#connections.delete(connection);
    };
    near.once('close', forget);
    far.once('close', forget);
  }
}
