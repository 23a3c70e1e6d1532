/** The kinds of networks between the processes. */
export const networkKinds = ['proxy', 'namespaces'] as const;

export type NetworkKind = (typeof networkKinds)[number];

/** From a process to a node that it connects to. */
export interface Route {
  readonly from: string;
  readonly to: string;
}

/** How a process is connected to the network. */
export interface NetworkAccess {
  /** The command line before the program, which may be empty. */
  readonly commandPrefix: readonly string[];
  /** The local port of the proxy to each node, by the address of the node. */
  readonly proxyPorts: Readonly<Record<string, number>>;
  /** Allows connections without TLS to addresses beyond loopback. */
  readonly insecure: boolean;
}

/** The network between the processes, which can have faults. */
export interface Network {
  /** The addresses of the nodes. */
  readonly members: Readonly<Record<string, string>>;
  /** All routes, always in the same order. */
  readonly routes: readonly Route[];
  readonly canDelay: boolean;
  accessOf(name: string): NetworkAccess;
  /** Holds back or drops all data from `one` to the others. The other direction still works. */
  cut(one: string, others: readonly string[]): Promise<void>;
  /** Separates two groups in both directions. */
  separate(ones: readonly string[], others: readonly string[]): Promise<void>;
  /** Breaks the connections on these routes. New ones may also fail until the next call. */
  reset(routes: readonly Route[]): Promise<void>;
  /** Breaks the connections on these routes, and refuses new ones until the network is healed. */
  refuse(routes: readonly Route[]): Promise<void>;
  /** Delays data on this route by `delayMs`, plus or minus `jitterMs`. Only possible if `canDelay` is true. */
  delay(route: Route, delayMs: number, jitterMs: number): Promise<void>;
  /** A counter of everything that faults have affected. It shows whether a fault had an effect. */
  affected(): Promise<number>;
  /** Ends all faults. */
  heal(): Promise<void>;
  /** Removes everything that it has created itself. */
  close?(): Promise<void>;
}

/** The routes from each process to all nodes except itself. */
export function routesBetween(nodes: readonly string[], others: readonly string[]): readonly Route[] {
  return [...nodes, ...others].flatMap((from) => nodes.flatMap((to) => (from === to ? [] : [{ from, to }])));
}
