import type { MemberId } from '../../raft/index.ts';
import type { Failure } from '../gateway/index.ts';
import type { Runtime } from '../node/index.ts';
import type { LockService } from '../server/index.ts';
import type { PeerHandlers } from '../transport/index.ts';
import type { AcceptQueue } from './accept-queue.ts';
import type { NodeClock } from './node-clock.ts';

/** One process of a simulated node, from start to end. */
export interface SimulatedProcess {
  readonly nodeId: string;
  /** The name of its machine and disk. It differs from the node id only for a clone. */
  readonly host: string;
  /** The address on which it listens. No other running process has it. */
  readonly address: string;
  readonly runtime: Runtime;
  readonly clock: NodeClock;
  readonly service: LockService;
  /** Only the connections of clients wait in it. */
  readonly queue: AcceptQueue;
  /** The reason if the process has stopped by itself. */
  readonly failures: Failure[];
  handlers: PeerHandlers | undefined;
  /** Its identity for peers. Undefined before the first handshake. */
  member: MemberId | undefined;
  /** Established links that this process has dialled, by node id. */
  readonly links: Map<string, SimulatedProcess>;
  /** The last process of each node that has dialled this one with success. */
  readonly callers: Map<string, SimulatedProcess>;
  /**
   * Peers whose link is broken, but for which this process has not been notified yet. It does not dial them again
   * before that.
   */
  readonly breaking: Set<string>;
  /** Nodes whose address has changed, and to which this process has not connected again. */
  readonly redialled: Set<string>;
  /** Peers that this process could reach only without a bulk connection, so that gRPC carries the log entries. */
  readonly withoutBulk: Set<string>;
  /**
   * One function for each client stream. Calling it breaks the stream; the argument says whether this process is alive
   * and must be notified.
   */
  readonly clients: Set<(isAlive: boolean) => void>;
  isAlive: boolean;
}
