import type { Failure, Gateway } from '../../gateway/index.ts';
import type { MetricsSource } from '../../metrics/index.ts';
import type { Runtime } from '../../node/index.ts';
import type { Clock, Random } from '../../platform/index.ts';

/** What a `HoldfastNode` runs on: real disks and sockets, simulated ones, or a worker thread that has the real ones. */
export interface NodeEnvironment {
  readonly gateway: Gateway;
  readonly runtime: Pick<Runtime, 'status' | 'whenReady'>;
  /** What the metrics of the node show. */
  readonly figures: NonNullable<MetricsSource['node']>;
  readonly clock: Clock;
  readonly random: Random;
  /** Why this node cannot reach the cluster at the moment; undefined if it can. */
  readonly outage: Failure | undefined;
  /** Why the node has stopped by itself; undefined if it has not. */
  readonly stoppedBy: Failure | undefined;
  /** Called when the node has stopped by itself. It does not start again. */
  set onFailed(listener: (failure: Failure) => void);
  /** Lets health checks report that the node is about to close. Clients stay. */
  drain(): void;
  /** Announces that the node closes within `stopMs`, and begins to send its clients away. */
  retire(stopMs: number): void;
  /** Reads the files of certificates and permissions again. Never rejects. */
  reload(): Promise<void>;
  /** Hands over leadership and closes everything, shortly after `leftMs` at the latest. Never rejects. */
  shutDown(leftMs: number): Promise<void>;
}
