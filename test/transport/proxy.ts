import { connect, createServer, type Server, type Socket } from 'node:net';

/** Stands in front of a port and passes bytes both ways. Frozen, it is a network that swallows everything without a word. */
export class TcpProxy {
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  #accepted: readonly Socket[] = [];
  #isFrozen = false;
  /** Both sockets of the connections that were frozen alone. */
  readonly #frozen = new Set<Socket>();
  readonly #pairs = new Map<Socket, { readonly far: Socket; first: Buffer | undefined }>();
  /** How many connections were made so far, and on how many of them the caller sent something. */
  readonly made = { all: 0, used: 0 };

  /** `isAllowed` decides by the first data of the caller whether a connection is kept, as some firewalls do. */
  constructor(targetPort: number, isAllowed: (data: Buffer) => boolean = () => true) {
    this.#server = createServer((near) => {
      this.#accepted = [...this.#accepted, near];
      this.made.all += 1;
      near.once('data', (data: Buffer) => {
        this.made.used += 1;
        const pair = this.#pairs.get(near);
        if (pair !== undefined) pair.first = data;
        if (!isAllowed(data)) near.destroy();
      });
      near.on('close', () => {
        this.#accepted = this.#accepted.filter((one) => one !== near);
        this.#pairs.delete(near);
      });
      const far = connect(targetPort, '127.0.0.1');
      this.#pairs.set(near, { far, first: undefined });
      this.#join(near, far);
      this.#join(far, near);
    });
  }

  listen(): Promise<string> {
    return new Promise((resolve) => {
      this.#server.listen(0, '127.0.0.1', () => {
        const bound = this.#server.address();
        resolve(typeof bound === 'object' && bound !== null ? `127.0.0.1:${bound.port}` : '');
      });
    });
  }

  freeze(): void {
    this.#isFrozen = true;
    for (const socket of this.#sockets) socket.pause();
  }

  /** Freezes only the connections whose first data fit. Later ones are not affected. */
  freezeThose(fits: (first: Buffer) => boolean): void {
    for (const [near, { far, first }] of this.#pairs) {
      if (first !== undefined && fits(first)) for (const socket of [near, far]) this.#frozen.add(socket.pause());
    }
  }

  /** Breaks one of its connections, counted from 0, and accepts no more. */
  break(nth: number): void {
    this.#server.close();
    this.#accepted[nth]?.destroy();
  }

  /** How many connections there are. */
  get count(): number {
    return this.#accepted.length;
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #join(from: Socket, to: Socket): void {
    this.#sockets.add(from);
    from.on('data', (bytes) => {
      if (!this.#isFrozen && !this.#frozen.has(from) && !from.destroyed) to.write(bytes);
    });
    from.on('error', () => {});
    from.on('close', () => {
      this.#sockets.delete(from);
      if (!this.#isFrozen && !this.#frozen.has(from)) to.destroy();
    });
  }
}
