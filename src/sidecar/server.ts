import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import { type Clock, codeOf } from '../platform/index.ts';
import { type Answer, problem } from './answers.ts';
import { Connections } from './connections.ts';
import type { Sidecar } from './sidecar.ts';

/** It has room for the most locks with the longest names, even if JSON escapes each of their characters. */
const bodyBytesMax = 256 * 1_024;

const tooLarge = problem(413, { code: 'LIMIT_EXCEEDED', detail: `a body can have at most ${bodyBytesMax} bytes` });

const noDescriptors = problem(503, {
  code: 'OVERLOADED',
  retryable: true,
  detail: 'the sidecar has too few file descriptors for another waiting caller. Raise its limit, as with "ulimit -n"',
});

/** Makes the HTTP server of a sidecar. It does not listen yet. */
export function createSidecarServer(sidecar: Pick<Sidecar, 'answer'>, clock: Clock): Server {
  const connections = new Connections(clock);
  const answer = async ({ socket, method = '', url = '' }: IncomingMessage, body: Uint8Array): Promise<Answer> => {
    let wait: AbortController | undefined;
    const beginWait = (): AbortController | Answer => {
      wait = connections.beginWait(socket);
      return wait ?? noDescriptors;
    };
    const result = await sidecar.answer({ method, target: url, body, beginWait });
    if (wait !== undefined) connections.endWait(socket, wait);
    return result;
  };
  // An idle connection stays open, because many HTTP clients fail if it closes between two renewals.
  const server = createServer({ keepAliveTimeout: 0, requireHostHeader: false }, (request, response) => {
    connections.use(request.socket);
    readBody(request, (body) => {
      if (body === undefined) send(response, tooLarge);
      else void answer(request, body).then((result) => send(response, result));
    });
  });
  return server.on('connection', (socket) => connections.add(socket)).on('clientError', refuseMalformed);
}

/** Calls `done` with the body, or with undefined as soon as that is too large. It is not called if the caller disconnects first. */
function readBody(request: IncomingMessage, done: (body: Uint8Array | undefined) => void): void {
  const chunks: Buffer[] = [];
  let bytes = 0;
  const end = (): void => done(Buffer.concat(chunks));
  const take = (chunk: Buffer): void => {
    bytes += chunk.length;
    if (bytes <= bodyBytesMax) return void chunks.push(chunk);
    // The rest is read and dropped, because most callers read no answer until they have sent everything.
    request.off('data', take).off('end', end).resume();
    done(undefined);
  };
  request.on('data', take).on('end', end);
}

function send(response: ServerResponse, { status, body, allow }: Answer): void {
  if (body === undefined) return void response.writeHead(status).end();
  const text = jsonLine(body);
  if (allow !== undefined) response.setHeader('allow', allow);
  const type = status < 400 ? 'application/json' : problemType;
  response.writeHead(status, { 'content-type': type, 'content-length': Buffer.byteLength(text) }).end(text);
}

const problemType = 'application/problem+json';

const jsonLine = (body: object | undefined): string => `${JSON.stringify(body)}\n`;

/** Answers what is no complete HTTP request, and closes the connection. */
function refuseMalformed(error: Error, socket: Duplex): void {
  if (socket.writable && codeOf(error) !== 'ECONNRESET') {
    const detail = `the request is not valid HTTP/1.1: ${error.message}`;
    const text = jsonLine(problem(400, { code: 'INVALID_ARGUMENT', detail }).body);
    const headers = `content-type: ${problemType}\r\ncontent-length: ${Buffer.byteLength(text)}\r\nconnection: close`;
    socket.write(`HTTP/1.1 400 Bad Request\r\n${headers}\r\n\r\n${text}`);
  }
  socket.destroy();
}
