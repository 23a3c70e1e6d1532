import type { Gateway, Query } from '../../src/gateway/index.ts';
import type { NodeEnvironment } from '../../src/host/embedded/index.ts';
import type { Observer } from '../../src/node/observer.ts';
import type { Table } from '../../src/table/index.ts';
import type { NodeClock, SimulatedCluster } from '../../src/testing/index.ts';
import type { ClientEnvironment, HostWrappers } from '../../src/testing/test-cluster-options.ts';

/**
 * Shows what users cannot see without a delay, or not at all: the newest lock table, and each query that a process makes. It
 * changes nothing in a run.
 */
export class ClusterProbe implements HostWrappers {
  onQuery: (host: string, query: Query) => void = () => undefined;
  /** The clock of each client's connection. */
  readonly clientClocks: Map<string, NodeClock> = new Map();
  readonly #inner: HostWrappers;
  #newest: { readonly index: number; readonly table: Table } | undefined;

  constructor(inner: HostWrappers) {
    this.#inner = inner;
  }

  /** The table of the node that has executed the most entries. */
  get views(): Table['views'] | undefined {
    return this.#newest?.table.views;
  }

  /** For each node. */
  readonly observer: Observer = {
    began: () => undefined,
    stepped: () => undefined,
    asked: () => undefined,
    installed: () => undefined,
    applied: ({ index }, _events, table) => {
      if (index > (this.#newest?.index ?? 0)) this.#newest = { index, table };
    },
  };

  node(simulation: SimulatedCluster, nodeId: string, host: NodeEnvironment): NodeEnvironment {
    const environment = this.#inner.node(simulation, nodeId, host);
    return Object.defineProperty(environment, 'gateway', { value: this.#watched(nodeId, environment.gateway) });
  }

  client(simulation: SimulatedCluster, name: string, client: Parameters<HostWrappers['client']>[2]): ClientEnvironment {
    const { gateway, clock } = client;
    const direct = { gateway, connection: gateway, clock, shutDown: () => gateway.close() };
    const environment = this.#inner.client(simulation, name, client) ?? direct;
    this.clientClocks.set(name, clock);
    return { ...environment, gateway: this.#watched(name, environment.gateway) };
  }

  /** A proxy, because the gateway of a node also gets the queries of its clients. */
  #watched(host: string, gateway: Gateway): Gateway {
    const query: Gateway['query'] = (...args) => {
      this.onQuery(host, args[0]);
      gateway.query(...args);
    };
    return new Proxy(gateway, {
      get: (target, key) => {
        const value: unknown = key === 'query' ? query : Reflect.get(target, key);
        return typeof value === 'function' ? value.bind(target) : value;
      },
    });
  }
}
