import { connect, createServer, type Server, type Socket } from 'node:net';

/** Stands in front of a port and passes bytes both ways. Frozen, it is a network that swallows everything without a word. */
export class TcpProxy {
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  #accepted: readonly Socket[] = [];
  #isFrozen = false;
  /** How many connections were made so far, and on how many of them the caller sent something. */
  readonly made = { all: 0, used: 0 };

  constructor(targetPort: number) {
    this.#server = createServer((near) => {
      this.#accepted = [...this.#accepted, near];
      this.made.all += 1;
      near.once('data', () => {
        this.made.used += 1;
      });
      near.on('close', () => {
        this.#accepted = this.#accepted.filter((one) => one !== near);
      });
      const far = connect(targetPort, '127.0.0.1');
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
      if (!this.#isFrozen) to.write(bytes);
    });
    from.on('error', () => {});
    from.on('close', () => {
      this.#sockets.delete(from);
      if (!this.#isFrozen) to.destroy();
    });
  }
}
