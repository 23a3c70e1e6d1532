import { AccessControl } from '../access/index.ts';
import { firstLevel } from '../commands/index.ts';
import type { NodeStatus } from '../gateway/index.ts';
import { BoundedMap, type Clock, type Logger } from '../platform/index.ts';
import type { ClusterView } from '../protocol/index.ts';
import type {
  ClientAcceptor,
  ClientChannel,
  ClientChannelHandlers,
  ClientHello,
  ClientProof,
  Refused,
  ServerHello,
} from '../transport/index.ts';
import { ClientLoad } from './client-load.ts';
import { ClientPermissions } from './client-permissions.ts';
import { ClientStream, type ServingNode } from './client-stream.ts';
import { HeartbeatBatcher } from './heartbeat-batcher.ts';

export interface LockServiceOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Default: everybody may do everything. */
  readonly access?: AccessControl | undefined;
  /** Returns the node. It is called at each use, because the node is created after the service. */
  readonly node: () => ServingNode | undefined;
  /** See `ClientLoad`. Simulations lower it. */
  readonly turnFramesMax?: number | undefined;
}

/** How often protocol errors are logged at most, in milliseconds. */
const noticeMs = 60_000;

/** The most kinds of denials that are remembered, so that each is logged once a minute. */
const denialsMax = 1_000;

/** Serves the streams of all remote clients. */
export class LockService implements ClientAcceptor {
  readonly #options: LockServiceOptions;
  readonly #access: AccessControl;
  readonly #load: ClientLoad;
  readonly #heartbeats: HeartbeatBatcher;
  readonly #streams = new Map<ClientStream, ClientChannel>();
  /** Clients that connected before this node belonged to a cluster. They do not know the cluster id. */
  readonly #early = new Set<ClientChannel>();
  /** Whether clients have connected while the cluster had no founders. */
  #hasClientsOfPlainCluster = false;
  #lastViewJson = '';
  /** Set while there are clients. */
  #endWatch: (() => void) | undefined;
  /** When each kind of denial was logged last. */
  readonly #deniedAt = new BoundedMap<string, number>(denialsMax);
  #isClosed = false;
  #noticedAt = Number.NEGATIVE_INFINITY;

  constructor(options: LockServiceOptions) {
    this.#options = options;
    this.#access = options.access ?? new AccessControl(undefined);
    this.#load = new ClientLoad(options.clock, options.turnFramesMax);
    this.#heartbeats = new HeartbeatBatcher(options.clock, (session, counter) =>
      options.node()?.beat(session, counter),
    );
  }

  accept(
    hello: ClientHello,
    channel: ClientChannel,
  ): { readonly hello: ServerHello; readonly handlers: ClientChannelHandlers } | Refused {
    const node = this.#options.node();
    if (this.#isClosed || node === undefined) {
      return { code: this.#isClosed ? 'SHUTTING_DOWN' : 'NOT_READY', text: 'this node does not serve clients now' };
    }
    const { proof } = hello;
    const isUnknown = proof !== undefined && this.#access.identify(proof) === undefined;
    const hasWrongToken = proof?.token !== undefined && this.#access.hasRules;
    // First of all, because the other refusals describe the cluster.
    if (isUnknown && (proof.isNeeded || hasWrongToken)) return unidentified(proof);
    const status = node.status();
    const refused = refusalOf(hello, status);
    if (refused !== undefined) return refused;
    const { nodeId, clusterId, levels } = status;
    if (clusterId === undefined) this.#early.add(channel);
    this.#hasClientsOfPlainCluster ||= node.fleetTtlMs === undefined;
    return {
      hello: { clusterId, nodeId, levels },
      handlers: this.#serve(node, channel, hello),
    };
  }

  /** Tells all clients at once if the leader, the members or the readiness of the node have changed. */
  announce(): void {
    const node = this.#options.node();
    if (!this.#isClosed && node !== undefined) this.#broadcastView(node);
  }

  /** Closes all streams. Clients first receive the latest members, so that they can connect to another node. */
  close(): void {
    const node = this.#options.node();
    if (!this.#isClosed && node !== undefined && this.#streams.size > 0) this.#broadcastView(node);
    this.#isClosed = true;
    this.#heartbeats.close();
    this.#stopWatching();
    for (const channel of [...this.#streams.values()]) channel.close();
  }

  #serve(node: ServingNode, channel: ClientChannel, { proof, levels }: ClientHello): ClientChannelHandlers {
    const access = this.#access;
    const denied = (text: string, kind: string): void => this.#logDenial(text, kind);
    const stream = new ClientStream({
      node,
      channel,
      clock: this.#options.clock,
      permissions: new ClientPermissions({ access, credentials: proof ?? {}, denied }),
      heartbeats: this.#heartbeats,
      load: this.#load,
      levelMax: levels?.max ?? firstLevel,
      disconnect: (why) => this.#disconnect(channel, why),
    });
    this.#streams.set(stream, channel);
    this.#options.clock.soon(() => {
      if (this.#streams.has(stream) && !this.#broadcastView(node)) stream.sendView(this.#viewOf(node));
    });
    this.#endWatch ??= node.watchStatus(() => this.#checkStatus(node));
    return {
      receive: (body) => {
        this.#load.received();
        stream.receive(body);
      },
      drained: () => stream.drained(),
      closed: () => {
        this.#streams.delete(stream);
        this.#early.delete(channel);
        if (this.#streams.size === 0) this.#stopWatching();
        stream.closed();
      },
    };
  }

  /** Tells all clients if the leader or the members have changed. */
  #checkStatus(node: ServingNode): void {
    if (this.#early.size > 0 && node.status().clusterId !== undefined) this.#endEarly();
    if (this.#hasClientsOfPlainCluster && node.fleetTtlMs !== undefined) this.#announceFounders();
    this.#broadcastView(node);
  }

  /** A client asks for the founders once on each connection, and its sessions lapse only if it knows of them. */
  #announceFounders(): void {
    this.#hasClientsOfPlainCluster = false;
    for (const channel of [...this.#streams.values()]) channel.close();
  }

  #stopWatching(): void {
    this.#endWatch?.();
    this.#endWatch = undefined;
  }

  /**
   * Disconnects these clients. They reconnect at once and learn the cluster id, so that they cannot switch to another
   * cluster unnoticed.
   */
  #endEarly(): void {
    for (const channel of [...this.#early]) channel.close();
  }

  /** Sends the view to all clients if it has changed. Returns false if it has not. */
  #broadcastView(node: ServingNode): boolean {
    const view = this.#viewOf(node);
    const viewJson = JSON.stringify(view);
    if (viewJson === this.#lastViewJson) return false;
    this.#lastViewJson = viewJson;
    for (const stream of this.#streams.keys()) stream.sendView(view);
    return true;
  }

  #viewOf(node: ServingNode): ClusterView {
    const { nodeId, role, leader, members } = node.status();
    this.#load.count(this.#streams.size);
    return {
      nodeId,
      role,
      leader,
      isReady: node.isReady,
      isDiskLow: node.isDiskLow,
      members: members.map(({ id, address }) => ({ id, address })),
      level: node.level,
      isSealed: node.isSealed,
      spreadMs: this.#load.spreadMs,
    };
  }

  #logDenial(text: string, kind: string): void {
    const now = this.#options.clock.now();
    if (now - (this.#deniedAt.get(kind) ?? Number.NEGATIVE_INFINITY) < noticeMs) return;
    this.#deniedAt.set(kind, now);
    this.#options.logger.warn({ reason: text }, 'a client was denied permission');
  }

  #disconnect(channel: ClientChannel, why: string): void {
    const now = this.#options.clock.now();
    if (now - this.#noticedAt >= noticeMs) {
      this.#noticedAt = now;
      this.#options.logger.warn({ why: why.slice(0, 200) }, 'a client was cut off: it violated the protocol');
    }
    channel.close();
  }
}

const unidentified = ({ token, certificateError }: ClientProof): Refused => {
  const given = token === undefined ? 'neither a certificate of a trusted authority nor a token' : 'an unknown token';
  const why = certificateError === undefined ? '' : `, and its certificate is not trusted: ${certificateError}`;
  return { code: 'UNAUTHENTICATED', text: `this client has ${given}${why}` };
};

const refusalOf = (hello: ClientHello, status: NodeStatus): Refused | undefined => {
  const { nodeId, clusterId, role, reason, succeeds = [] } = status;
  if (clusterId === undefined) {
    if (!hello.requireLeader && hello.clusterId === undefined) return undefined;
    const isQuarantined = role === 'quarantined';
    return {
      code: isQuarantined ? 'QUARANTINED' : 'NOT_READY',
      text:
        isQuarantined && reason !== undefined ? reason : withReason(`node ${nodeId} belongs to no cluster yet`, reason),
    };
  }
  if (hello.clusterId === undefined || [clusterId, ...succeeds].includes(hello.clusterId)) return undefined;
  return { code: 'WRONG_CLUSTER', text: `node ${nodeId} belongs to cluster ${clusterId}, not to ${hello.clusterId}` };
};

const withReason = (text: string, reason: string | undefined): string =>
  reason === undefined ? text : `${text}: ${reason}`;
