import { connect, type Socket } from 'node:net';
import { type FrameKind, FrameReader, frameOf } from '../../../src/transport/bulk/frames.ts';
import { encodeValue } from '../../../src/transport/codec/msgpack.ts';
import type { Hello } from '../../../src/transport/index.ts';
import { type TestNode, Waitable } from '../node.ts';
import { helloTuple } from '../raw-stream.ts';

/** A bulk connection of a peer that ignores the protocol. */
export class RawBulkConnection extends Waitable {
  readonly frames: { readonly kind: FrameKind; readonly body: Buffer }[] = [];
  hasEnded = false;
  readonly #socket: Socket;

  constructor({ port }: TestNode) {
    super();
    const reader = new FrameReader(1_000_000);
    this.#socket = connect({ port, host: '127.0.0.1', noDelay: true });
    this.#socket.on('error', () => {});
    this.#socket.on('data', (data: Buffer) => {
      reader.read(data, (kind, body) => this.frames.push({ kind, body: Buffer.from(body) }));
      this.happened();
    });
    this.#socket.on('close', () => {
      this.hasEnded = true;
      this.happened();
    });
  }

  sayBytes(bytes: Uint8Array): this {
    this.#socket.write(bytes);
    return this;
  }

  say(kind: FrameKind, body: Uint8Array): this {
    return this.sayBytes(frameOf(kind, body));
  }

  introduce(hello: Hello): this {
    return this.say('greeting', encodeValue(helloTuple(hello)));
  }

  /** Stops reading, as a process that hangs. */
  stopReading(): void {
    this.#socket.pause();
  }

  ended(): Promise<true> {
    return this.until(() => this.hasEnded || undefined);
  }

  close(): void {
    this.#socket.destroy();
  }
}
