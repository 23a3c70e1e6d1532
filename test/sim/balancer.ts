import type { Dial } from '../../src/client/index.ts';
import type { NodeClock, RandomStream, SimulatedCluster } from '../../src/testing/index.ts';
import type { ClientChannel, ConnectOptions, Refused } from '../../src/transport/index.ts';

export const balancerAddress = 'balancer:7400';

export interface BalancerConditions {
  /** How a node is chosen for a connection. */
  readonly choice: 'in turn' | 'at random';
  /** How often the readiness of the nodes is checked, in milliseconds. Undefined: every node gets connections. */
  readonly checkMs: number | undefined;
  /** What becomes of a connection to an advertised address: it gets no answer, or the name is unknown. */
  readonly otherAddresses: 'silent' | 'unknown';
}

export type BalancerEvent =
  | 'balanced connections'
  | 'connections to nodes that are not ready'
  | 'connections that a balancer closed'
  | 'dials of addresses out of reach'
  | 'refusals by one node behind a balancer';

/** A TCP load balancer in front of all nodes. For its clients, it is the only way to the cluster. */
export class SimulatedBalancer {
  /** Returns the refusal with which a node answers the next connection, if any. */
  refusalAt: (nodeId: string) => Refused | undefined = () => undefined;
  count: (event: BalancerEvent) => void = () => {};
  readonly #cluster: SimulatedCluster;
  readonly #conditions: BalancerConditions;
  readonly #stream: RandomStream;
  /** The nodes that have passed the last check. */
  #ready: readonly string[] = [];
  #turn = 0;

  constructor(cluster: SimulatedCluster, conditions: BalancerConditions, stream: RandomStream) {
    this.#cluster = cluster;
    this.#conditions = conditions;
    this.#stream = stream;
    if (conditions.checkMs !== undefined) this.#check(conditions.checkMs);
  }

  /** Opens streams through this balancer. `dial` opens those from the client's host to the nodes. */
  before(dial: Dial, clock: NodeClock): Dial {
    return (options) => {
      if (options.endpoint !== balancerAddress) return this.#outOfReach(options, clock);
      const nodeId = this.#choose();
      if (nodeId === undefined) {
        this.count('connections that a balancer closed');
        return failing(options, clock, { afterMs: 1, text: 'the connection was closed' });
      }
      this.count('balanced connections');
      if (!this.#isReady(nodeId)) this.count('connections to nodes that are not ready');
      const refused = this.refusalAt(nodeId);
      if (refused === undefined) return this.#forward(dial, options, nodeId);
      this.count('refusals by one node behind a balancer');
      return failing(options, clock, { afterMs: 1, text: refused.text, refused });
    };
  }

  /** The balancer itself answers the TCP connect, even if it cannot reach the node. */
  #forward(dial: Dial, { progressed, ...options }: ConnectOptions, nodeId: string): ClientChannel {
    const endpoint = this.#cluster.addresses.get(nodeId) ?? '';
    options.clock.soon(() => progressed?.());
    return dial({ ...options, endpoint, dialTimeoutMs: options.answerTimeoutMs ?? options.dialTimeoutMs });
  }

  #outOfReach(options: ConnectOptions, clock: NodeClock): ClientChannel {
    this.count('dials of addresses out of reach');
    const isSilent = this.#conditions.otherAddresses === 'silent';
    return failing(options, clock, { afterMs: isSilent ? (options.dialTimeoutMs ?? 0) : 1, text: 'out of reach' });
  }

  #choose(): string | undefined {
    const offered = this.#conditions.checkMs === undefined ? [...this.#cluster.addresses.keys()] : this.#ready;
    if (offered.length === 0) return undefined;
    this.#turn += 1;
    return this.#conditions.choice === 'in turn' ? offered[this.#turn % offered.length] : this.#stream.pick(offered);
  }

  #check(everyMs: number): void {
    this.#ready = [...this.#cluster.addresses.keys()].filter((nodeId) => this.#isReady(nodeId));
    this.#cluster.time.at(everyMs, () => this.#check(everyMs));
  }

  #isReady(nodeId: string): boolean {
    const cluster = this.#cluster;
    return cluster.isAlive(nodeId) && !cluster.clock(nodeId).isStopped && cluster.runtime(nodeId).isReady;
  }
}

interface DialFailure {
  readonly afterMs: number;
  readonly text: string;
  readonly refused?: Refused;
}

/** A stream that never opens. */
function failing({ handlers }: ConnectOptions, clock: NodeClock, failure: DialFailure): ClientChannel {
  let isOver = false;
  const finish = (text: string, refused: Refused | undefined): void => {
    if (isOver) return;
    isOver = true;
    handlers.closed({ text, refused });
  };
  clock.after(failure.afterMs, () => finish(failure.text, failure.refused));
  return { send: () => !isOver, close: () => clock.soon(() => finish('closed', undefined)) };
}
