import { TcpProxy } from './proxy.ts';

/** Where the connections to one address go instead. */
export interface Route {
  /** A port of 127.0.0.1. */
  readonly port: number;
  /** How long it takes to connect. */
  readonly connectMs: number;
}

/** The variables with which a process of Node.js takes these routes. The keys are the addresses that it dials. */
export const routedBy = (routes: Readonly<Record<string, Route>>): NodeJS.ProcessEnv => ({
  NODE_OPTIONS: `--import=${new URL('routes.mjs', import.meta.url).href}`,
  TEST_ROUTES: JSON.stringify(routes),
});

export interface LinkedNode {
  readonly id: string;
  /** What the others dial. */
  readonly address: string;
  /** Where it listens on 127.0.0.1. */
  readonly port: number;
}

export interface LinksOptions {
  /** Hosts that only dial. */
  readonly clients?: readonly string[] | undefined;
  /** The round trip between two hosts, in milliseconds. Default 0. */
  readonly roundTripMs?: ((from: string, to: string) => number) | undefined;
}

export interface Link {
  readonly from: string;
  readonly to: LinkedNode;
  readonly proxy: TcpProxy;
  readonly roundTripMs: number;
}

/** One proxy from each host to each node. A process uses those of a host if it has the variables `environmentOf` it. */
export class Links implements AsyncDisposable {
  readonly all: readonly Link[];

  private constructor(links: readonly Link[]) {
    this.all = links;
  }

  static async between(nodes: readonly LinkedNode[], options: LinksOptions = {}): Promise<Links> {
    const links: Link[] = [];
    for (const from of [...nodes.map(({ id }) => id), ...(options.clients ?? [])]) {
      for (const to of nodes) {
        const proxy = await TcpProxy.to(to.port);
        const roundTripMs = options.roundTripMs?.(from, to.id) ?? 0;
        proxy.delay(roundTripMs / 2);
        links.push({ from, to, proxy, roundTripMs });
      }
    }
    return new Links(links);
  }

  environmentOf(host: string): NodeJS.ProcessEnv {
    const routes = this.#select(`from ${host}`, ({ from }) => from === host).map(
      ({ to, proxy, roundTripMs }): [string, Route] => [to.address, { port: proxy.port, connectMs: roundTripMs }],
    );
    return routedBy(Object.fromEntries(routes));
  }

  /** Holds back all bytes between these two. Neither is told. */
  cut(one: string, other: string): void {
    const joinsThem = ({ from, to }: Link): boolean =>
      (from === one && to.id === other) || (from === other && to.id === one);
    for (const { proxy } of this.#select(`between ${one} and ${other}`, joinsThem)) proxy.hold();
  }

  /** Cuts all links of this host. */
  isolate(host: string): void {
    for (const { proxy } of this.#select(`of ${host}`, ({ from, to }) => from === host || to.id === host)) proxy.hold();
  }

  /** Ends all cuts, and delivers what was held back. */
  heal(): void {
    for (const { proxy } of this.all) proxy.resume();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.all.map(({ proxy }) => proxy.close()));
  }

  /** Throws if there is none, so that no test passes with a fault that has hit nothing. */
  #select(which: string, matches: (link: Link) => boolean): readonly Link[] {
    const found = this.all.filter(matches);
    if (found.length === 0) throw new Error(`there is no link ${which}`);
    return found;
  }
}
