import type { Gateway, Query, ReportedEnd, SessionListener } from '../../src/gateway/index.ts';
import type { Host } from '../../src/host/contract/index.ts';
import type { Observer } from '../../src/node/observer.ts';
import type { Table } from '../../src/table/index.ts';
import type { NodeClock } from '../../src/testing/index.ts';
import type { HostStart, HostWrappers } from '../../src/testing/test-cluster-options.ts';
import type { SessionWatch } from './session-watch.ts';

/**
 * Shows what users cannot see without a delay, or not at all: the newest lock table, and each query that a process makes. It
 * changes nothing in a run.
 */
export class ClusterProbe implements HostWrappers {
  onQuery: (host: string, query: Query) => void = () => undefined;
  /** The tokens of the holds whose process was told that somebody has ended them, their session or their cluster. */
  readonly toldRevoked: Set<number> = new Set();
  /** By token: how the session of a hold has ended, once the cluster has told its process. */
  readonly toldEnds: Map<number, ReportedEnd> = new Map();
  /** The hosts whose process has asked for the close of a session that it had not lost. */
  readonly closingSessionsAt: Set<string> = new Set();
  readonly #inner: HostWrappers;
  readonly #sessions: SessionWatch | undefined;
  #newest: { readonly index: number; readonly table: Table } | undefined;

  constructor(inner: HostWrappers, sessions?: SessionWatch) {
    this.#sessions = sessions;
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
    applied: (entry, events, table) => {
      if (entry.index <= (this.#newest?.index ?? 0)) return;
      this.#newest = { index: entry.index, table };
      this.#sessions?.applied(entry, events, table);
    },
  };

  node(start: HostStart): Host {
    return this.#probed(start.name, this.#inner.node(start));
  }

  client(start: HostStart, clock: NodeClock): Host {
    return this.#probed(start.name, this.#inner.client(start, clock));
  }

  /** Only the provider gets the watched gateway, and the host goes on using its own. */
  #probed(name: string, host: Host): Host {
    const gateway = this.#watched(name, host);
    return new Proxy(host, {
      get: (target, key) => {
        const value: unknown = key === 'gateway' ? gateway : Reflect.get(target, key);
        return typeof value === 'function' ? value.bind(target) : value;
      },
    });
  }

  #recording(listener: SessionListener, host: Host): SessionListener {
    const tokens: number[] = [];
    return {
      ...listener,
      answered: (sequence, answer) => {
        if (answer.kind === 'granted' || answer.kind === 'already-granted') tokens.push(answer.token);
        listener.answered(sequence, answer);
      },
      holdRevoked: (revoked) => {
        this.toldRevoked.add(revoked.token);
        listener.holdRevoked(revoked);
      },
      ended: (end, by) => {
        for (const token of tokens) {
          if (by !== undefined || host.stoppedBy?.code === 'WRONG_CLUSTER') this.toldRevoked.add(token);
          if (host.stoppedBy === undefined) this.toldEnds.set(token, end);
        }
        listener.ended(end, by);
      },
    };
  }

  /** A proxy, because the gateway of a node also gets the queries of its clients. */
  #watched(name: string, host: Host): Gateway {
    const gateway = this.#sessions?.watched(name, host.gateway) ?? host.gateway;
    const open: Gateway['open'] = (request, listener, done) =>
      gateway.open(request, this.#recording(listener, host), done);
    const query: Gateway['query'] = (...args) => {
      this.onQuery(name, args[0]);
      gateway.query(...args);
    };
    const end: Gateway['end'] = (session, isLost) => {
      if (!isLost) this.closingSessionsAt.add(name);
      gateway.end(session, isLost);
    };
    return new Proxy(gateway, {
      get: (target, key) => {
        if (key === 'open') return open;
        if (key === 'end') return end;
        const value: unknown = key === 'query' ? query : Reflect.get(target, key);
        return typeof value === 'function' ? value.bind(target) : value;
      },
    });
  }
}
