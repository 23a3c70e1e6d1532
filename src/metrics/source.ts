import type { QuotaUsage } from '../commands/index.ts';
import type { MemoryUse } from '../platform/index.ts';
import type { Histogram } from './histogram.ts';
import type { LockMetrics } from './lock-metrics.ts';

/** The sessions of a node or client, as far as they are measured. */
export interface MeasuredSessions {
  readonly metrics: LockMetrics;
  /** Requests without a final answer. */
  readonly openRequests: number;
  /** Those of them that have not left the process. */
  readonly unsentRequests: number;
  /** Milliseconds since the newest acknowledged heartbeat was sent. Undefined without a session. */
  readonly heartbeatAgeMs: number | undefined;
}

export interface PeerFigures {
  readonly id: string;
  readonly isConnected: boolean;
  /** How many committed entries the peer has not acknowledged. Known only to the leader. */
  readonly lagEntries: number | undefined;
}

/** What every node of a cluster reports alike, apart from short delays. */
export interface ClusterFigures {
  readonly holds: number;
  readonly waiters: number;
  readonly sessions: number;
  /** Sticky holds whose sessions have ended. */
  readonly orphans: number;
  /** Results of single flights. */
  readonly results: number;
  readonly quotas: readonly QuotaUsage[];
  /** The last fencing token. */
  readonly tokens: number;
  /** How long the oldest request has been waiting in a queue, in milliseconds; 0 if none waits. */
  readonly oldestWaitMs: () => number;
  readonly members: Readonly<Record<'voter' | 'standby' | 'observer', number>>;
  /** How many more voters can fail before the cluster loses its majority. Known only to the leader. */
  readonly spareVoters: number | undefined;
}

/** The state of one node at a moment. */
export interface NodeFigures {
  readonly role: string;
  /** The feature level of the cluster. Undefined before the node is a member. */
  readonly level: number | undefined;
  readonly hasLeader: boolean;
  readonly term: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  /** Undefined if unknown. */
  readonly diskFreeBytes: number | undefined;
  /** With less free space, the node accepts no new locks. */
  readonly diskReserveBytes: number;
  readonly peers: readonly PeerFigures[];
  /** Undefined before the node is a member. */
  readonly member:
    | {
        readonly leaderChanges: number;
        readonly logBytes: number;
        readonly diskWrites: Histogram;
        /** Milliseconds since the start of the current write to the log; 0 if there is none. */
        readonly writeMs: number;
        readonly cluster: ClusterFigures;
      }
    | undefined;
}

/** What only the process of a node knows. */
export interface HostFigures {
  /** When the certificate of the node expires, in milliseconds since 1970. Undefined without TLS. */
  readonly certificateExpiresAt?: number | undefined;
  /** The heap that contains the lock table. Undefined in a test cluster. */
  readonly heap?: MemoryUse | undefined;
  /** Undefined unless the node has a thread, and the application asks. */
  readonly applicationHeap?: MemoryUse | undefined;
  /** The whole process. Undefined unless its container has a memory limit. */
  readonly container?: MemoryUse | undefined;
  /** How late the timers of the node fire. Undefined if it is simulated. */
  readonly loopDelays?: Histogram | undefined;
  /** The same for the application, and for how many milliseconds it is blocked. Undefined unless the node has a thread. */
  readonly applicationLoop?: { readonly delays: Histogram; readonly blockedMs: number } | undefined;
}

/** One node or client whose metrics can be read. */
export interface MetricsSource {
  readonly type: 'node' | 'client';
  /** The node id, or the label of the client. */
  readonly name: string;
  /** Undefined for a client, and before the node is a member. */
  readonly clusterId: () => string | undefined;
  /** Undefined while a node starts. */
  readonly sessions: MeasuredSessions | undefined;
  /** Undefined for a client. Returns undefined while this process has no node, but may get one. */
  readonly node: (() => (NodeFigures & HostFigures) | undefined) | undefined;
}
