import { z } from 'zod';
import type { LevelRange } from '../commands/index.ts';
import { decode, schemaOf } from './answer-schema.ts';

/** The part of the status that is cheap enough to read at each heartbeat. */
export interface NodeSummary extends Pick<NodeStatus, 'nodeId' | 'clusterId' | 'role' | 'leader'> {
  readonly members: readonly { readonly id: string; readonly address: string }[];
}

/** The status of a node, for display. */
export interface NodeStatus {
  readonly nodeId: string;
  /** Undefined before the node is a member. */
  readonly clusterId: string | undefined;
  /** Its role in Raft, or why it has none. A `blank` node has no data yet, and a `learner` does not vote. */
  readonly role: 'leader' | 'follower' | 'candidate' | 'learner' | 'blank' | 'quarantined' | 'failed' | 'stopped';
  /** The Raft term. */
  readonly term: number;
  /** The node id of the leader, if this node knows one. */
  readonly leader: string | undefined;
  /** The last log entry that this node knows to be committed. */
  readonly commitIndex: number;
  /** The last log entry that its lock table contains. */
  readonly appliedIndex: number;
  /** The members of the cluster, as this node knows them. */
  readonly members: readonly {
    readonly id: string;
    readonly address: string;
    readonly voter: boolean;
    /** The member must never vote. Absent: it may. */
    readonly observer?: boolean | undefined;
    /** Known only to the leader. */
    readonly matchIndex: number | undefined;
    /** Milliseconds since the leader last heard of the member. Known only to the leader, and absent if it never has. */
    readonly silentMs?: number | undefined;
    /** Says that the member answers slowly or not at all, in words for people. Known only to the leader. */
    readonly sickness?: string | undefined;
    /**
     * Why the member does not work, in words for people: it is not connected, or does not store new entries in time. The leader
     * knows it of all members, and another node only of itself.
     */
    readonly fault?: string | undefined;
    /** The feature levels that the member knows. Absent if this node has no connection to it. */
    readonly levels?: LevelRange | undefined;
  }[];
  /** Why the node is quarantined or failed, or what it waits for while it is blank. */
  readonly reason: string | undefined;
  /** The feature level of the cluster, as this node knows it. Absent before it is a member. */
  readonly level?: number | undefined;
  /** How the leader chooses voters by itself. Absent before the node is a member. */
  readonly memberPolicy?:
    | { readonly voters: 'auto' | 'manual'; readonly replaceDead: boolean; readonly deadAfter: number }
    | undefined;
  /** Identifies the permissions of clients at this node, which must be equal at all nodes. Absent without any. */
  readonly accessRules?: string | undefined;
  /** The feature levels that this node knows. */
  readonly levels?: LevelRange | undefined;
  /** The cluster grants nothing until it is restored or unsealed. Absent before the node is a member. */
  readonly isSealed?: boolean | undefined;
  /** The disk has too little free space, so that this node accepts no new locks. */
  readonly isDiskLow?: boolean | undefined;
  /** What is wrong with the disk, event loop or links of this node, as readable text. Absent if it is healthy. */
  readonly sickness?: string | undefined;
  /** The time of day of the node when it answered, in milliseconds since 1970. Absent in its own process. */
  readonly time?: number | undefined;
  /** The ids of the clusters whose place this one has taken, the latest first. Absent before the node is a member. */
  readonly succeeds?: readonly string[] | undefined;
  /** The node ids that can found a cluster of this fleet, as recorded, or else as this node was told. Absent without any. */
  readonly founders?: readonly string[] | undefined;
  /** All tokens of the cluster are higher. It follows from the time of its founding. Absent without recorded founders. */
  readonly firstToken?: number | undefined;
}

/** Validates the answer to the query `status`. */
export const decodeStatus = (value: unknown): NodeStatus => {
  const { clusterId, leader, reason, members, ...rest } = decode(nodeStatus, value);
  return {
    ...rest,
    clusterId,
    leader,
    reason,
    members: members.map(({ matchIndex, ...member }) => ({ ...member, matchIndex })),
  };
};

const levelRange = z.object({ min: z.number(), max: z.number() });
const statusFields = z.object({
  nodeId: z.string(),
  clusterId: z.string().optional(),
  role: z.enum(['leader', 'follower', 'candidate', 'learner', 'blank', 'quarantined', 'failed', 'stopped']),
  term: z.number(),
  leader: z.string().optional(),
  commitIndex: z.number(),
  appliedIndex: z.number(),
  members: z.array(
    z.object({
      id: z.string(),
      address: z.string(),
      voter: z.boolean(),
      observer: z.boolean().optional(),
      matchIndex: z.number().optional(),
      silentMs: z.number().optional(),
      fault: z.string().optional(),
      sickness: z.string().optional(),
      levels: levelRange.optional(),
    }),
  ),
  reason: z.string().optional(),
  level: z.number().optional(),
  memberPolicy: z
    .object({ voters: z.enum(['auto', 'manual']), replaceDead: z.boolean(), deadAfter: z.number() })
    .optional(),
  levels: levelRange.optional(),
  isSealed: z.boolean().optional(),
  isDiskLow: z.boolean().optional(),
  sickness: z.string().optional(),
  time: z.number().optional(),
  accessRules: z.string().optional(),
  succeeds: z.array(z.string()).optional(),
  founders: z.array(z.string()).optional(),
  firstToken: z.number().optional(),
});
const nodeStatus = schemaOf<NodeStatus>()(statusFields);
