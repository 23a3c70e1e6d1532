import { connect, createServer, type Server, type Socket } from 'node:net';
import { bulkProtocol } from '../../src/transport/tls/acceptor.ts';
import { Flow, type LinkConditions } from '../chaos/flow.ts';

export type Direction = 'up' | 'down';

const clear = (): LinkConditions => ({ isHeld: false, delayMs: 0, jitterMs: 0 });

/** One connection through a proxy, with faults of its own. `up` leads from the caller to the target. */
export class ProxiedConnection {
  /** What the first bytes of the caller show; undefined while it has sent nothing. With TLS, only `bulk` is recognised. */
  kind: 'bulk' | 'http2' | 'tls' | undefined;
  readonly #sockets: Readonly<Record<Direction, Socket>>;
  readonly #conditions = { up: clear(), down: clear() };
  readonly #flows: readonly Flow[];

  constructor(near: Socket, far: Socket, begun: (connection: ProxiedConnection) => void) {
    near.once('data', (data: Buffer) => {
      const isBulk = data[0] === 0 || data.includes(bulkProtocol);
      this.kind = isBulk ? 'bulk' : data[0] === 0x16 ? 'tls' : 'http2';
      begun(this);
    });
    this.#sockets = { up: far, down: near };
    this.#flows = [
      new Flow({ from: near, to: far }, this.#conditions.up, () => {}),
      new Flow({ from: far, to: near }, this.#conditions.down, () => {}),
    ];
  }

  get isOpen(): boolean {
    return !this.#sockets.up.destroyed && !this.#sockets.down.destroyed;
  }

  /** Holds back all bytes, and keeps the connection. */
  hold(...directions: readonly Direction[]): void {
    for (const direction of directions) this.#conditions[direction].isHeld = true;
  }

  delay(delayMs: number): void {
    for (const conditions of Object.values(this.#conditions)) conditions.delayMs = delayMs;
  }

  limit(bytesPerSecond: number): void {
    for (const conditions of Object.values(this.#conditions)) conditions.bytesPerSecond = bytesPerSecond;
  }

  /** Ends delays and delivers what was held back. A limit stays. */
  heal(): void {
    for (const conditions of Object.values(this.#conditions)) Object.assign(conditions, clear());
    for (const flow of this.#flows) flow.pump();
  }

  /** Ends one direction, and lets the other continue. */
  endHalf(direction: Direction): void {
    this.#sockets[direction].end();
  }

  cut(): void {
    for (const flow of this.#flows) flow.stop();
    for (const socket of Object.values(this.#sockets)) socket.resetAndDestroy();
  }
}

/** Passes only HTTP/2, as some firewalls do. */
export const onlyHttp2 = (connection: ProxiedConnection): void => {
  if (connection.kind !== 'http2') connection.cut();
};

/** A proxy to a port of loopback whose connections can be disturbed one by one. */
export class ConnectionProxy {
  readonly #server: Server;
  readonly #connections = new Set<ProxiedConnection>();

  /** `begun` is called when a connection has shown its kind, before its first bytes are passed on. */
  constructor(targetPort: number, begun: (connection: ProxiedConnection) => void = () => {}) {
    this.#server = createServer({ allowHalfOpen: true, noDelay: true }, (near) => {
      const far = connect({ port: targetPort, host: '127.0.0.1', allowHalfOpen: true, noDelay: true });
      const connection = new ProxiedConnection(near, far, begun);
      this.#connections.add(connection);
      for (const socket of [near, far]) {
        socket.on('error', () => {});
        socket.once('close', () => {
          if (!connection.isOpen) this.#connections.delete(connection);
        });
      }
    });
  }

  /** The connections that are open and have shown their kind. */
  get connections(): readonly ProxiedConnection[] {
    return [...this.#connections].filter(({ isOpen, kind }) => isOpen && kind !== undefined);
  }

  listen(port = 0): Promise<string> {
    return new Promise((resolve, reject) => {
      this.#server.once('error', reject);
      this.#server.listen(port, '127.0.0.1', () => {
        const bound = this.#server.address();
        resolve(typeof bound === 'object' && bound !== null ? `127.0.0.1:${bound.port}` : '');
      });
    });
  }

  close(): void {
    this.#server.close();
    for (const connection of this.#connections) connection.cut();
  }
}
