import type { EventEmitter } from 'node:events';
import type { Readable } from 'node:stream';
import { fieldOf } from '../../platform/index.ts';
import type { HttpCaller } from './disconnect.ts';
import { intercepted } from './intercepted.ts';

/** Records what a response does not tell afterwards. */
export class Output {
  /** Rises when the client has taken all that waited for it. */
  steps = 0;
  /** Whether Node.js has sent a length that `hasHeader` may not know. */
  hasLength = false;
  readonly piped: Set<Readable> = new Set();

  constructor(response: HttpCaller['response'] & EventEmitter) {
    response.on('drain', () => (this.steps += 1));
    response.on('pipe', (source: Readable) => this.piped.add(source));
    response.on('unpipe', (source: Readable) => source.readableEnded && this.piped.delete(source));
    response.writeHead = intercepted(response.writeHead, (args) => {
      // It stores its headers only if there are others.
      const headers = response.getHeaderNames().length > 0 ? {} : Object(args.find((each) => typeof each === 'object'));
      const names = Array.isArray(headers) ? headers.filter((_, at) => at % 2 === 0) : Object.keys(headers);
      this.hasLength ||= names.some((name) => /^content-length$/i.test(name));
    });
    response.end = intercepted(response.end, () => {
      const isWhole = !response.headersSent && !response.hasHeader('transfer-encoding');
      this.hasLength ||= isWhole && fieldOf(response, 'useChunkedEncodingByDefault') === true;
    });
  }
}

/** All locks of a request share the record, because Node.js warns of many listeners. */
const outputs = new WeakMap<object, Output>();

export const outputOf = ({ response }: HttpCaller): Output =>
  outputs.getOrInsertComputed(response, () => new Output(response));
