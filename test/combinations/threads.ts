import type { Failure } from '../../src/gateway/index.ts';
import type { NodeEnvironment } from '../../src/host/embedded/index.ts';
import { RandomStream, type SimulatedCluster } from '../../src/testing/index.ts';
import type { ClientEnvironment, HostWrappers } from '../../src/testing/test-cluster-options.ts';
import { SimulatedThread, type SimulatedThreadOptions } from '../thread/simulated-thread.ts';
import type { Scenario } from './steps.ts';

const ended: Failure = { code: 'BACKEND', text: 'the thread has ended' };
const closed: Failure = { code: 'SHUTTING_DOWN', text: 'this node or client is closed' };

/** A node or connection in a thread. It stands for `ThreadHost`. */
export class HostThread extends SimulatedThread {
  onFailed: (failure: Failure) => void = () => undefined;
  hasEnded = false;
  readonly #kill: () => void;

  /** `kill` ends the node or connection at once. */
  constructor(options: SimulatedThreadOptions, kill: () => void) {
    super(options);
    this.#kill = kill;
  }

  /** The thread ends by itself. The application learns that at its next turn, just after `noticed` was called. */
  crash(noticed: () => void, handled: () => void): void {
    this.#end();
    this.tellApplication(() => {
      noticed();
      this.fail(ended);
      handled();
    });
  }

  fail(failure: Failure): void {
    this.hasEnded = true;
    this.onFailed(failure);
    this.gateway.close(failure);
  }

  /** A thread that has not ended in time is terminated. */
  shutDown(leftMs: number, shutDown: () => Promise<void> | void): Promise<void> {
    return new Promise((resolve) => {
      const disconnect = (): void => {
        this.#end();
        this.gateway.close(closed);
        resolve();
      };
      if (this.hasEnded) return disconnect();
      this.application.after(leftMs, disconnect);
      const exit = (): void => {
        this.relay.flush();
        this.tellApplication(disconnect);
      };
      this.tellThread(() => void Promise.resolve(shutDown()).then(exit));
    });
  }

  #end(): void {
    if (!this.hasEnded) this.#kill();
    this.hasEnded = true;
  }
}

/** Puts the nodes and connections of some hosts into threads, as the scenario says. */
export class Threads implements HostWrappers {
  /** The thread of the newest process, by host. */
  readonly byHost: Map<string, HostThread> = new Map();
  readonly #scenario: Scenario;
  readonly #stream: RandomStream;

  constructor(scenario: Scenario) {
    this.#scenario = scenario;
    this.#stream = new RandomStream(scenario.seed, 'hosts with threads');
  }

  node(simulation: SimulatedCluster, nodeId: string, host: NodeEnvironment): NodeEnvironment {
    const relayed = { gateway: host.gateway, outage: () => host.outage, stoppedBy: () => host.stoppedBy };
    const inside = { ...relayed, time: simulation.time, clock: simulation.clock(nodeId) };
    const thread = this.#start(nodeId, inside, () => simulation.kill(nodeId));
    if (thread === undefined) return host;
    const { gateway } = thread;
    host.onFailed = (failure) => thread.fail(failure);
    return {
      gateway,
      clock: gateway.clock,
      runtime: host.runtime,
      figures: host.figures,
      random: host.random,
      get outage() {
        return gateway.outage;
      },
      get stoppedBy() {
        return gateway.stoppedBy;
      },
      set onFailed(listener: HostThread['onFailed']) {
        thread.onFailed = listener;
      },
      drain: () => host.drain(),
      retire: (stopMs) => thread.tellThread(() => host.retire(stopMs)),
      reload: () => host.reload(),
      shutDown: (leftMs) => thread.shutDown(leftMs, () => host.shutDown(leftMs)),
    };
  }

  client(
    { time }: SimulatedCluster,
    name: string,
    { gateway: remote, clock }: Parameters<HostWrappers['client']>[2],
  ): ClientEnvironment | undefined {
    const inside = { gateway: remote, outage: () => remote.delay, stoppedBy: () => remote.dismissal, time, clock };
    const thread = this.#start(name, inside, () => clock.kill());
    if (thread === undefined) return undefined;
    const { gateway } = thread;
    const connection: ClientEnvironment['connection'] = {
      server: undefined,
      failure: closed,
      whenServed: undefined,
      get delay() {
        return gateway.outage;
      },
      get dismissal() {
        return gateway.stoppedBy;
      },
      set onFailed(listener: HostThread['onFailed']) {
        thread.onFailed = listener;
      },
    };
    return { gateway, connection, clock: gateway.clock, shutDown: () => thread.shutDown(0, () => remote.close()) };
  }

  #start(
    host: string,
    inside: Omit<SimulatedThreadOptions, 'ttlMs' | 'blockMsMax' | 'leadMs'>,
    kill: () => void,
  ): HostThread | undefined {
    const { maxEventLoopBlock, sessionTtl: ttlMs } = this.#scenario;
    this.byHost.delete(host);
    if (maxEventLoopBlock === undefined || this.#stream.chance(0.15)) return undefined;
    const blockMsMax = this.#stream.chance(0.9) ? maxEventLoopBlock : 0;
    const thread = new HostThread({ ...inside, ttlMs, blockMsMax, leadMs: this.#stream.int(-9_000, 9_000) }, kill);
    this.byHost.set(host, thread);
    return thread;
  }
}
