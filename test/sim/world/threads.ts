import type { Failure } from '../../../src/gateway/index.ts';
import type { Host, HostListener } from '../../../src/host/contract/index.ts';
import { type NodeClock, RandomStream } from '../../../src/testing/index.ts';
import type { HostStart, HostWrappers } from '../../../src/testing/test-cluster-options.ts';
import { SimulatedThread, type SimulatedThreadOptions } from '../../thread/simulated-thread.ts';

const ended: Failure = { code: 'BACKEND', text: 'the thread has ended' };
const closed: Failure = { code: 'SHUTTING_DOWN', text: 'this node or client is closed' };

/** A node or connection in a thread. It stands for `ThreadHost`. */
export class HostThread extends SimulatedThread {
  hasEnded = false;
  readonly #failed: HostListener['failed'];
  readonly #kill: () => void;

  /** `kill` ends the node or connection at once. */
  constructor(options: SimulatedThreadOptions, kill: () => void, failed: HostListener['failed']) {
    super(options);
    this.#failed = failed;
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
    this.#failed(failure);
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

interface ThreadTerms {
  readonly seed: number;
  readonly sessionTtl: number;
  /** If it is set, most processes have a thread, and most of those this option. 0: none has the option. */
  readonly maxEventLoopBlock?: number | undefined;
}

/** Puts the nodes and connections of some hosts into threads. */
export class Threads implements HostWrappers {
  /** The thread of the newest process, by host. */
  readonly byHost: Map<string, HostThread> = new Map();
  readonly #terms: ThreadTerms;
  readonly #stream: RandomStream;

  constructor(terms: ThreadTerms) {
    this.#terms = terms;
    this.#stream = new RandomStream(terms.seed, 'hosts with threads');
  }

  node(start: HostStart): Host {
    const { simulation, name, open, listener } = start;
    let thread: HostThread | undefined;
    const failed: HostListener['failed'] = (failure) =>
      thread === undefined ? listener.failed(failure) : thread.fail(failure);
    const host = open({ ...listener, failed });
    thread = this.#start(start, host, simulation.clock(name), () => simulation.kill(name));
    return thread === undefined ? host : inThread(host, thread);
  }

  client(start: HostStart, clock: NodeClock): Host {
    const { open, listener } = start;
    let thread: HostThread | undefined;
    // A simulated thread does not pass on which node serves it.
    const served: HostListener['served'] = (server, failure) => {
      if (thread === undefined) listener.served(server, failure);
    };
    const host = open({ ...listener, served });
    thread = this.#start(start, host, clock, () => clock.kill());
    return thread === undefined ? host : inThread(host, thread);
  }

  #start(
    { simulation, name, listener }: HostStart,
    host: Host,
    clock: NodeClock,
    kill: () => void,
  ): HostThread | undefined {
    const { maxEventLoopBlock, sessionTtl: ttlMs } = this.#terms;
    this.byHost.delete(name);
    if (maxEventLoopBlock === undefined || this.#stream.chance(0.15)) return undefined;
    const blockMsMax = this.#stream.chance(0.9) ? maxEventLoopBlock : 0;
    const inside = { gateway: host.gateway, outage: () => host.outage, stoppedBy: () => host.stoppedBy, clock };
    const times = { time: simulation.time, ttlMs, blockMsMax, leadMs: this.#stream.int(-9_000, 9_000) };
    const thread = new HostThread({ ...inside, ...times }, kill, listener.failed);
    this.byHost.set(name, thread);
    return thread;
  }
}

/** The host as the application sees it. */
function inThread(host: Host, thread: HostThread): Host {
  const { gateway } = thread;
  return {
    gateway,
    clock: gateway.clock,
    random: host.random,
    role: host.role,
    node: host.node,
    server: undefined,
    get outage() {
      return gateway.outage;
    },
    get stoppedBy() {
      return gateway.stoppedBy;
    },
    drain: () => host.drain(),
    retire: (stopMs) => thread.tellThread(() => host.retire(stopMs)),
    reload: () => host.reload(),
    shutDown: (leftMs) => thread.shutDown(leftMs, () => host.shutDown(leftMs)),
  };
}
