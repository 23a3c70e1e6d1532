import { createServer, type IncomingHttpHeaders, type RequestListener, request } from 'node:http';
import { createTestCluster, type TestCluster } from '../../src/testing/public.ts';

const closings: (() => Promise<void> | void)[] = [];

/** Registers what a test has opened. */
export const closeAtEnd = (close: () => Promise<void> | void): void => void closings.push(close);

/** Closes everything that the tests of a file have opened, the newest first. Files share this module, so each calls it. */
export async function closeAll(): Promise<void> {
  for (const close of closings.splice(0).reverse()) await close();
}

/** A cluster in real time, because the page compares times of events with the clock of its process. */
export async function startCluster(nodes = 3): Promise<TestCluster> {
  const cluster = await createTestCluster({ nodes, time: 'real' });
  closeAtEnd(() => cluster.close());
  return cluster;
}

/** Serves a handler on a free port of loopback, and returns its address without a slash at the end. */
export async function serve(handler: RequestListener): Promise<string> {
  const server = createServer(handler);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  closeAtEnd(
    () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  );
  const address = server.address();
  return `http://127.0.0.1:${address !== null && typeof address === 'object' ? address.port : 0}`;
}

export interface Answer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

/** Sends a request with exactly these headers: `fetch` does not let its caller choose `Host` and `Origin`. */
export const send = (
  url: string,
  options: {
    readonly method?: string;
    readonly headers?: Readonly<Record<string, string>>;
    readonly body?: string;
  } = {},
): Promise<Answer> =>
  new Promise((resolve, reject) => {
    const { method = 'GET', headers = {}, body } = options;
    const sent = request(url, { method, headers, agent: false }, (response) => {
      const chunks: Buffer[] = [];
      response.on('data', (chunk: Buffer) => chunks.push(chunk));
      response.on('end', () =>
        resolve({
          status: response.statusCode ?? 0,
          headers: response.headers,
          text: Buffer.concat(chunks).toString(),
        }),
      );
    });
    sent.on('error', reject);
    sent.end(body);
  });

/** The JSON answer to a question of the page. */
export async function ask<T>(
  base: string,
  question: string,
  parameters: Readonly<Record<string, string>> = {},
): Promise<T> {
  const { status, text } = await send(`${base}/api/${question}?${new URLSearchParams(parameters)}`);
  if (status !== 200) throw new Error(`${question} was answered with ${status}: ${text}`);
  return JSON.parse(text);
}

/** The headers with which a request to the server at this `url` of `serveUi` is answered. */
export function withSecretOf(url: string): { readonly authorization: string } {
  const secret = new URLSearchParams(new URL(url).hash.slice(1)).get('token');
  return { authorization: `Basic ${btoa(`me:${secret}`)}` };
}

/** Posts a change as the page itself does. */
export const post = (base: string, operation: string, body: object): Promise<Answer> =>
  send(`${base}/operate/${operation}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', origin: base },
    body: JSON.stringify(body),
  });
