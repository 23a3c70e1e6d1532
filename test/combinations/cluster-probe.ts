import type { Gateway, Query } from '../../src/gateway/index.ts';
import type { Host } from '../../src/host/contract/index.ts';
import type { Observer } from '../../src/node/observer.ts';
import type { Table } from '../../src/table/index.ts';
import type { NodeClock } from '../../src/testing/index.ts';
import type { HostStart, HostWrappers } from '../../src/testing/test-cluster-options.ts';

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

  node(start: HostStart): Host {
    return this.#probed(start.name, this.#inner.node(start));
  }

  client(start: HostStart, clock: NodeClock): Host {
    this.clientClocks.set(start.name, clock);
    return this.#probed(start.name, this.#inner.client(start, clock));
  }

  /** Only the provider gets the watched gateway, and the host goes on using its own. */
  #probed(name: string, host: Host): Host {
    const gateway = this.#watched(name, host.gateway);
    return new Proxy(host, {
      get: (target, key) => {
        const value: unknown = key === 'gateway' ? gateway : Reflect.get(target, key);
        return typeof value === 'function' ? value.bind(target) : value;
      },
    });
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
