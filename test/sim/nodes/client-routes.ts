import type { Dial } from '../../../src/client/index.ts';
import type { LoadLimits } from '../../../src/server/index.ts';
import { type ClientRoute, type NodeClock, RandomStream } from '../../../src/testing/index.ts';
import { balancerAddress, SimulatedBalancer } from '../balancer.ts';
import { countingStreamEvents, crowdedSpreadMsPerClient } from '../crowd.ts';
import { type Distance, distant, tlsSteps } from '../distance.ts';
import type { NodeSimulation } from './node-simulation.ts';

/** The probability that a fault of this file applies to a client. */
const clientChance = 0.7;

/** The probability that nodes are easily overloaded in a run with pauses, after which many frames arrive at once. */
const overloadChance = 0.5;

const eventsOfLogLines: ReadonlyMap<string, string> = new Map([
  ['the spare link takes over: the other one has ended', 'spare links after a failure'],
  ['the spare link takes over: the other one does not serve', 'spare links after silence'],
  ['the spare link takes over: the other one is worse', 'moves to a better node'],
  ['this client leaves a sick node', 'moves for sickness'],
  ['a move to another node is cancelled', 'cancelled moves'],
]);

/** Longer round trips would let the simulator's clients, which ping often, give up their links. */
const roundTripMsMax = 400;

/**
 * Decides how each remote client gets to the nodes: directly or only through a balancer, and from near or far. The routes
 * stay after the last fault, so the rules of the recovery apply to these clients too.
 */
export class ClientRoutes {
  readonly #simulation: NodeSimulation;
  readonly #stream: RandomStream;
  readonly #roundTripsMs = new Map<string, number>();
  #balancer: SimulatedBalancer | undefined;

  constructor(simulation: NodeSimulation) {
    this.#simulation = simulation;
    this.#stream = new RandomStream(simulation.conditions.seed, 'routes of clients');
  }

  draw(client: string): ClientRoute {
    const { faults, pingIntervalMs } = this.#simulation.conditions;
    const isBalanced = this.#stream.chance(clientChance) && faults.includes('balancers');
    const isDistant = this.#stream.chance(clientChance) && faults.includes('distance');
    const distance = isDistant ? this.#drawDistance(client) : undefined;
    const through = (direct: Dial, clock: NodeClock): Dial => {
      const watched: Dial = (options) => {
        this.#simulation.onDial(client, options.endpoint);
        return direct(options);
      };
      const counted = countingStreamEvents(watched, (event) => this.#simulation.count(event));
      const dial = isBalanced ? this.#sharedBalancer().before(counted, clock) : counted;
      return distance === undefined ? dial : distant(dial, clock, distance);
    };
    return { endpoints: isBalanced ? [balancerAddress] : undefined, through, pingIntervalMs };
  }

  /** In some runs, two frames of clients at the same moment overload a node, and in some, one client is a crowd. */
  drawLoadLimits(): LoadLimits {
    const { seed, faults, isCrowded } = this.#simulation.conditions;
    const isOverloaded = new RandomStream(seed, 'overload').chance(overloadChance) && faults.includes('pauses');
    return {
      turnFramesMax: isOverloaded ? 1 : undefined,
      spreadMsPerClient: isCrowded ? crowdedSpreadMsPerClient : undefined,
    };
  }

  logged(text: string): void {
    const event = eventsOfLogLines.get(text);
    if (event !== undefined) this.#simulation.count(event);
  }

  /** The additional delay of a message between these hosts, in milliseconds. */
  delayMs(from: string, to: string): number {
    return (this.#roundTripsMs.get(from) ?? this.#roundTripsMs.get(to) ?? 0) / 2;
  }

  #drawDistance(client: string): Distance {
    const simulation = this.#simulation;
    const roundTripMs = Math.min(simulation.conditions.ttl / 8, roundTripMsMax) * this.#stream.between(0.2, 1);
    this.#roundTripsMs.set(client, roundTripMs);
    // On an overloaded machine, one step takes longer than its first limit.
    const slowSteps = this.#stream.chance(0.3) ? [this.#stream.between(2_100, 4_500)] : [];
    const isConnectSlow = simulation.stream(`slow step of ${client}`).chance(0.5);
    return {
      stepsMs: tlsSteps(roundTripMs).toSpliced(isConnectSlow ? 0 : 1, 0, ...slowSteps),
      timedOut: () => simulation.count('timeouts of connection steps'),
      connected: () => simulation.count(slowSteps.length > 0 ? 'connections with grown limits' : 'distant connections'),
    };
  }

  #sharedBalancer(): SimulatedBalancer {
    this.#balancer ??= this.#drawBalancer();
    return this.#balancer;
  }

  #drawBalancer(): SimulatedBalancer {
    const simulation = this.#simulation;
    const stream = new RandomStream(simulation.conditions.seed, 'choices of the balancer');
    const conditions = {
      choice: stream.pick(['in turn', 'at random'] as const),
      checkMs: stream.chance(0.3) ? undefined : stream.pick([500, 5_000]),
      otherAddresses: stream.pick(['silent', 'unknown'] as const),
    };
    const balancer = new SimulatedBalancer(simulation.cluster, conditions, stream);
    const fullNode = stream.chance(0.4) ? stream.pick(simulation.nodeIds) : undefined;
    balancer.count = (event) => simulation.count(event);
    balancer.refusalAt = (nodeId) =>
      nodeId === fullNode && !simulation.isOver ? { code: 'OVERLOADED', text: 'too many clients' } : undefined;
    return balancer;
  }
}
