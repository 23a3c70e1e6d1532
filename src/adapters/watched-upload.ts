import type { Readable } from 'node:stream';
import type { HttpCaller } from './disconnect.ts';
import { intercepted } from './intercepted.ts';

/** Watches the body of a request, to know whether its handler waits for an end that will never come. */
export class WatchedUpload {
  readonly #caller: HttpCaller;
  #isRead: boolean;
  #hasMissedEnd = false;

  /** `onRead` is called when somebody begins to read, which may be long after the client has left. */
  constructor(caller: HttpCaller, onRead: () => void) {
    const request: Readable = caller.request;
    this.#caller = caller;
    this.#isRead = request.readableFlowing === true || request.readableDidRead;
    const noteRead = (): undefined => {
      this.#isRead = true;
      onRead();
    };
    request.resume = intercepted(request.resume, noteRead);
    request.on('newListener', (event) => {
      // With HTTP/2, Node.js discards a whole body that is unread when its client leaves, and ends the request.
      const isTooLate = event === 'end' && caller.request.httpVersionMajor === 2 && request.readableEnded;
      if (isTooLate && caller.socket?.destroyed === true) this.#hasMissedEnd = true;
      if (isTooLate || event === 'data' || event === 'readable') noteRead();
    });
  }

  /** Ask after the client has left. Node.js then drops what is unread, also of a body that has arrived in full. */
  get isCutOff(): boolean {
    const { request } = this.#caller;
    // `socket` is null if the reader has stopped by itself, as in a `for await` that ends early.
    const isDismissed = request.socket === null && request.complete;
    return this.#hasMissedEnd || (this.#isRead && !request.readableEnded && !isDismissed);
  }
}
