import { Metadata, type ServerInterceptingCallInterface, status } from '@grpc/grpc-js';
import { nameOf } from '../streams/connection-names.ts';
import { CallWriter } from './call-writer.ts';

export interface AcceptedCallHandlers {
  message(bytes: Buffer): void;
  /** The client has finished sending, or the call is over. It can be called for both. */
  ended(): void;
}

/** The call of a client, at the node. */
export class AcceptedCall extends CallWriter {
  /** The name of its connection. */
  readonly connection: string;
  /** They change after the introduction. */
  handlers: AcceptedCallHandlers;
  readonly #call: ServerInterceptingCallInterface;
  #headers: Metadata | undefined;
  #wantedReads = 0;
  #status = { code: status.OK, details: 'OK' };

  /** No handler is called within this call. */
  constructor(call: ServerInterceptingCallInterface, handlers: AcceptedCallHandlers) {
    super();
    this.#call = call;
    this.handlers = handlers;
    this.connection = nameOf(call.getConnectionInfo());
    call.start({
      onReceiveMetadata: (headers) => {
        this.#headers = headers;
        this.#readNext();
      },
      onReceiveMessage: (bytes: Buffer) => {
        this.handlers.message(bytes);
        this.#readNext();
      },
      onReceiveHalfClose: () => {
        this.handlers.ended();
        this.end();
      },
      onCancel: () => this.handlers.ended(),
    });
  }

  get headers(): Metadata {
    return this.#headers ?? new Metadata();
  }

  sendHeaders(headers: Metadata): void {
    this.#call.sendMetadata(headers);
  }

  endForBadInput(): void {
    this.#status = { code: status.INVALID_ARGUMENT, details: 'bad input' };
    this.end();
  }

  protected send(bytes: Buffer, done: () => void): void {
    this.#call.sendMessage(bytes, done);
  }

  protected finish(): void {
    this.#call.sendStatus(this.#status);
  }

  /** gRPC delivers a waiting message within `startRead`. Thousands can wait, so this loops instead of recursing. */
  #readNext(): void {
    this.#wantedReads += 1;
    if (this.#wantedReads > 1) return;
    for (; this.#wantedReads > 0; this.#wantedReads -= 1) this.#call.startRead();
  }
}
