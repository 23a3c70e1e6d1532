/** `fetch` is Hono's way: the handler returns a web stream, which the server reads into the response of Node.js. */
export const adapters = ['express', 'fastify', 'fetch'] as const;

export type Adapter = (typeof adapters)[number];

/** The argument of a server. It answers `/plain` and `/locked` with `?writes=N&bytes=N`. */
export interface ServerSettings {
  /** Where the checkout is built. */
  readonly root: string;
  readonly dataDir: string;
  readonly adapter: Adapter;
  readonly isHttp2: boolean;
}
