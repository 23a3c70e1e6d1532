import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import { type Clock, codeOf, type Timer } from '../platform/index.ts';
import { type Answer, problem } from './answers.ts';
import { Bodies } from './bodies.ts';
import { Connections } from './connections.ts';
import type { Sidecar } from './sidecar.ts';

/** How often a half-closed connection is checked for the end of its caller. */
const halfClosedPollMs = 100;

const noDescriptors = problem(503, {
  code: 'OVERLOADED',
  retryable: true,
  detail: 'the sidecar has too few file descriptors for another waiting caller. Raise its limit, as with "ulimit -n"',
});

/** Makes the HTTP server of a sidecar. It does not listen yet. */
export function createSidecarServer(sidecar: Pick<Sidecar, 'answer'>, clock: Clock): Server {
  const connections = new Connections(clock);
  const bodies = new Bodies();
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
  // An idle connection stays open, because many HTTP clients fail if it closes between two renewals. Before its first
  // request, the other two time limits would apply to it. `Connections` and `Bodies` bound what slow callers take.
  const options = { keepAliveTimeout: 0, headersTimeout: 0, requestTimeout: 0, requireHostHeader: false };
  const server = createServer(options, (request, response) => {
    connections.use(request.socket);
    bodies.read(request, (body) => {
      if ('status' in body) send(response, body);
      else void answer(request, body).then((result) => send(response, result));
    });
  });
  const accept = (socket: Duplex): void => {
    connections.add(socket);
    socket.once('end', () => closeWhenCallerLeaves(socket, clock));
  };
  // Programs such as socat close their sending half, and then read. Node.js has no option for that, only this property.
  return Object.assign(server, { httpAllowHalfOpen: true }).on('connection', accept).on('clientError', refuseMalformed);
}

/**
 * The end of the input does not tell whether the caller still reads. On a Unix socket, an empty write fails if it does not.
 * That closes the connection, which withdraws its waiting requests.
 */
function closeWhenCallerLeaves(socket: Duplex, clock: Clock): void {
  let timer: Timer | undefined;
  const check = (): void => {
    if (!socket.writable) return;
    socket.write('', () => {
      if (socket.writable) timer = clock.after(halfClosedPollMs, check);
    });
  };
  socket.once('close', () => timer?.cancel());
  check();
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
