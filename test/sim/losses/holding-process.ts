import { FleetConnection, RemoteGateway } from '../../../src/client/index.ts';
import type { LockLostError } from '../../../src/errors.ts';
import type { Failure, Gateway } from '../../../src/gateway/index.ts';
import { leaderlessness } from '../../../src/host/embedded/index.ts';
import { silentLogger } from '../../../src/platform/index.ts';
import { type Hold, SessionPool } from '../../../src/session/index.ts';
import { NodeClock, type SimulatedCluster } from '../../../src/testing/index.ts';
import { acquireParams } from '../../acquire-params.ts';
import { SimulatedThread } from '../../thread/simulated-thread.ts';

/**
 * How a process reaches the cluster. `host` runs a shared node or one of a fleet, `guest` uses the shared node of another
 * process, and `fleet client` has joined a fleet without getting a node.
 */
export const modes = ['embedded', 'client', 'host', 'guest', 'fleet client'] as const;

export interface HoldingOptions {
  readonly mode: (typeof modes)[number];
  /** The node that it runs or shares. */
  readonly nodeId: string;
  readonly ttlMs: number;
  /** Undefined without a thread; 0 without `maxEventLoopBlock`. */
  readonly blockMsMax: number | undefined;
}

interface Route {
  readonly gateway: Gateway;
  readonly clock: NodeClock;
  readonly outage: () => Failure | undefined;
}

/** A process that holds one lock, and records what it is told of its loss. */
export class HoldingProcess {
  readonly options: HoldingOptions;
  /** Its name in the network. */
  readonly host: string;
  readonly hasNode: boolean;
  /** The event loops of the application and of the node or connection. Without a thread, they are the same. */
  readonly application: NodeClock;
  readonly background: NodeClock;
  readonly warnings: string[] = [];
  hold: Hold | undefined;
  loss: LockLostError | undefined;
  readonly #gateway: Gateway;
  readonly #cluster: SimulatedCluster;
  readonly pool: SessionPool;
  #dialledAt: number | undefined;

  constructor(cluster: SimulatedCluster, options: HoldingOptions) {
    const { mode, nodeId, ttlMs, blockMsMax } = options;
    const { time, random } = cluster;
    this.options = options;
    this.#cluster = cluster;
    this.hasNode = mode === 'embedded' || mode === 'host';
    this.host = this.hasNode ? nodeId : 'holder';
    const direct = this.#route();
    const thread =
      blockMsMax === undefined ? undefined : new SimulatedThread({ ...direct, time, ttlMs, blockMsMax, leadMs: 4_321 });
    this.#gateway = direct.gateway;
    this.background = direct.clock;
    this.application = thread?.application ?? direct.clock;
    const gateway = thread?.gateway;
    const route = gateway === undefined ? direct : { gateway, clock: gateway.clock, outage: () => gateway.outage };
    const logger = { ...silentLogger, warn: (_: object, text: string) => void this.warnings.push(text) };
    this.pool = new SessionPool({ ...route, random, ttlMs, logger, label: 'holder', isHome: mode === 'embedded' });
  }

  /** The node that serves it. */
  get server(): string | undefined {
    return this.#gateway instanceof RemoteGateway ? this.#gateway.server?.nodeId : this.options.nodeId;
  }

  /** Since a process of a fleet first dialled the node of its options. Infinite if it has not. */
  get msSinceFirstDial(): number {
    return this.#cluster.time.now - (this.#dialledAt ?? Number.NEGATIVE_INFINITY);
  }

  acquire(name: string, holdMsMax: number | undefined): void {
    const ignore = (): void => undefined;
    const lost = (error: LockLostError): void => {
      this.loss = error;
    };
    const parts = [{ name, mode: 'X', permits: 1, limit: 0 }] as const;
    const options = holdMsMax === undefined ? {} : { parts, options: { holdMsMax } };
    this.hold = undefined;
    this.pool.acquire(acquireParams({ name, waits: true, limitMs: undefined, ...options }), (outcome) => {
      if (outcome.kind !== 'granted') return;
      this.hold = outcome.hold;
      outcome.hold.listen({ jeopardy: ignore, recovered: ignore, lost });
    });
    this.#cluster.time.until(() => this.hold !== undefined, 30_000, 'the lock is granted');
  }

  #route(): Route {
    const cluster = this.#cluster;
    const { mode, nodeId, ttlMs } = this.options;
    const pingIntervalMs = Math.min(1_000, ttlMs / 10);
    const runtime = cluster.runtime(nodeId);
    const ofNode = (): Failure | undefined => leaderlessness(runtime, undefined) ?? runtime.blockage;
    if (mode === 'embedded') return { gateway: runtime, clock: cluster.clock(nodeId), outage: ofNode };
    if (mode === 'client') {
      const { gateway, clock } = cluster.connect(this.host, 1, { pingIntervalMs });
      return { gateway, clock, outage: () => gateway.delay };
    }
    const clock = mode === 'host' ? cluster.clock(nodeId) : new NodeClock(cluster.time);
    const common = { clock, random: cluster.random, logger: silentLogger, label: this.host, insecure: true };
    const connect = cluster.dialFrom(this.host, clock);
    const dial: typeof connect = (options) => {
      if (options.endpoint === `${nodeId}:7400`) this.#dialledAt ??= cluster.time.now;
      return connect(options);
    };
    const connection = new FleetConnection({ ...common, pingIntervalMs, dial });
    connection.gateway.start(() => undefined);
    const service = cluster.processes.get(nodeId)?.service;
    if (mode === 'host' && service !== undefined) {
      connection.host({
        service,
        get outage() {
          return ofNode();
        },
        status: () => runtime.status(),
        figures: () => undefined,
      });
    } else if (mode === 'guest') connection.connect({ endpoints: [`${nodeId}:7400`], isFixed: true });
    else connection.connect({ endpoints: Object.values(cluster.members) });
    return { gateway: connection.gateway, clock, outage: () => connection.outage };
  }
}
