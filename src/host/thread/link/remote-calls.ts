import { packed, unpacked } from '../../../thread/index.ts';

/** A `Worker`, or its `parentPort`. */
export interface CallPort {
  postMessage(message: Envelope): void;
  on(event: 'message', listener: (message: Envelope) => void): unknown;
}

export interface RemoteCallsDeps<Own> {
  readonly port: CallPort;
  /** The functions that the other side can call. */
  readonly own: Own;
  /**
   * The gateway has a port of its own. Its earlier messages are sent before each of these, and read before each of these.
   * So the application learns that its sessions have ended before it is asked to unlock the data directory.
   */
  readonly gateway: { flush(): void; catchUp(): void };
}

type Message =
  /** Without an id, no result is wanted. */
  | { readonly kind: 'call'; readonly id: number | undefined; readonly name: string; readonly args: readonly unknown[] }
  | { readonly kind: 'resolve' | 'reject'; readonly id: number; readonly value: unknown };

/** What the port carries. */
type Envelope = { readonly plain: Message } | { readonly packed: unknown };

type Functions<T> = { readonly [Name in keyof T]: (...args: never) => unknown };

/** Calls the functions of the other thread, and lets it call those of this one. For everything but the gateway. */
export class RemoteCalls<Own extends Functions<Own>, Other extends Functions<Other>> {
  readonly #deps: RemoteCallsDeps<Own>;
  readonly #open = new Map<number, Readonly<Record<'resolve' | 'reject', (value: never) => void>>>();
  #lastId = 0;
  #closedBy: Error | undefined;

  constructor(deps: RemoteCallsDeps<Own>) {
    this.#deps = deps;
    // Under `node --watch`, Node.js sends messages of its own through the port of a thread.
    deps.port.on('message', (envelope) => {
      if ('plain' in envelope) this.#receive(envelope.plain);
      else if ('packed' in envelope) this.#receive(unpacked(envelope.packed));
    });
  }

  /** Calls a function, and does not wait for it. */
  tell<Name extends keyof Other & string>(name: Name, ...args: Parameters<Other[Name]>): void {
    this.#send({ kind: 'call', id: undefined, name, args });
  }

  /** Like `tell`, for arguments that contain no error or function, and so need not be packed. */
  tellPlain<Name extends keyof Other & string>(name: Name, ...args: Parameters<Other[Name]>): void {
    this.#post({ plain: { kind: 'call', id: undefined, name, args } });
  }

  /** Calls a function, and settles as it does. */
  ask<Name extends keyof Other & string>(
    name: Name,
    ...args: Parameters<Other[Name]>
  ): Promise<Awaited<ReturnType<Other[Name]>>> {
    return new Promise((resolve, reject) => {
      if (this.#closedBy !== undefined) return reject(this.#closedBy);
      this.#lastId += 1;
      this.#open.set(this.#lastId, { resolve, reject });
      this.#send({ kind: 'call', id: this.#lastId, name, args });
    });
  }

  /** The other thread is gone. Open and later calls reject with this error. */
  close(error: Error): void {
    this.#closedBy ??= error;
    for (const { reject } of this.#open.values()) reject(error as never);
    this.#open.clear();
  }

  #send(message: Message): void {
    this.#post({ packed: packed(message) });
  }

  #post(envelope: Envelope): void {
    if (this.#closedBy !== undefined) return;
    this.#deps.gateway.flush();
    this.#deps.port.postMessage(envelope);
  }

  #receive(message: Message): void {
    const { own, gateway } = this.#deps;
    gateway.catchUp();
    if (message.kind !== 'call') {
      this.#open.get(message.id)?.[message.kind](message.value as never);
      return void this.#open.delete(message.id);
    }
    const { id, name, args } = message;
    const call = (): unknown => Reflect.apply(Reflect.get(own, name) as () => unknown, own, args);
    if (id === undefined) return void call();
    new Promise((resolve) => resolve(call())).then(
      (value) => this.#send({ kind: 'resolve', id, value }),
      (value: unknown) => this.#send({ kind: 'reject', id, value }),
    );
  }
}
