import type { NodeClock, RandomStream, SimulatedCluster, VirtualTime } from '../../../src/testing/index.ts';
import type { SimulatedThread } from '../../thread/simulated-thread.ts';
import type { Journal } from './journal.ts';
import type { ResettingProxy } from './resetting-proxy.ts';

/** What faults need of a world. */
export interface FaultTarget {
  readonly cluster: SimulatedCluster;
  readonly time: VirtualTime;
  readonly journal: Journal;
  readonly proxy: ResettingProxy;
  readonly nodeIds: readonly string[];
  readonly applications: ReadonlyMap<string, Application>;
  stream(name: string): RandomStream;
  /** Whether the machine has a process, which may be paused. */
  isAlive(nodeId: string): boolean;
  /** All clocks of the event loop in which the node runs. */
  clocksOf(nodeId: string): readonly NodeClock[];
  /** Starts a node after a fault, unless it runs already. */
  restart(nodeId: string): void;
  /** Ends the process as a power loss does. */
  kill(nodeId: string): void;
  /** Ends the process as a signal does. */
  stop(nodeId: string, done: () => void): void;
}

/** A process that makes calls, as the faults see it. */
export interface Application {
  readonly name: string;
  /** Its event loop. */
  readonly clock: NodeClock;
  readonly thread?: SimulatedThread | undefined;
  readonly isAlive: boolean;
  /** Whether it runs on a machine without a node. */
  readonly isRemote: boolean;
}
