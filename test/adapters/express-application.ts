import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createRequire } from 'node:module';
import type { AddressInfo } from 'node:net';

// The repository has no declarations of Express. `test/stacks/web` compiles against the real ones.

export interface ExpressResponse extends ServerResponse {
  status(code: number): this;
  send(body: string): this;
  sendFile(path: string): void;
}

export type Next = (error?: unknown) => void;
type Handler = (request: IncomingMessage, response: ExpressResponse, next: Next) => unknown;
type ErrorHandler = (error: unknown, request: IncomingMessage, response: ExpressResponse, next: Next) => unknown;

interface Application {
  (request: IncomingMessage, response: ServerResponse): void;
  get(path: string, ...handlers: readonly Handler[]): void;
  all(path: string, ...handlers: readonly Handler[]): void;
  use(handler: ErrorHandler): void;
  set(setting: string, value: string): void;
}

const express: () => Application = createRequire(import.meta.url)('express');

/** An application of Express that listens. It sends the stacks of errors to its callers, as in development. */
export async function expressApplication() {
  const app = express();
  app.set('env', 'test');
  const server = createServer(app).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const close = (): void => void server.close().closeAllConnections();
  return { app, server, port, url: `http://127.0.0.1:${port}`, close };
}
