import { firstLevel, type LevelRange } from '../commands/index.ts';
import type { Query } from '../gateway/index.ts';

/** A node that announces this level queues the reads of a client, at any level of the cluster. */
const queuedReadsLevel = 6;

/** At 40 ms for a read, this allows 100,000 in a second. With the longest names, they fill a quarter of a send queue. */
const queuedReadsWindow = 4_096;

/** Earlier nodes accept 64 queries of a client, including its lists and its polls for events. */
const earlierWindow = 32;

/** Whether a node that announces these levels queues reads, and can be told that one is urgent. */
export const queuesReads = (levels: LevelRange | undefined): boolean => (levels?.max ?? firstLevel) >= queuedReadsLevel;

/** Without a quorum, such a query stays unanswered for seconds. Others must not wait behind it. */
export const needsQuorum = (query: Query): boolean => 'consistency' in query && query.consistency === 'linearizable';

/** How many unanswered reads a client may have at a node that announces these levels. */
export const readWindowAt = (levels: LevelRange | undefined): number =>
  queuesReads(levels) ? queuedReadsWindow : earlierWindow;

/** The most reads in one queue of a stream. It includes room for those that the client has given up. */
export const queuedReadsMax: number = 2 * queuedReadsWindow;

/** How long a client waits for the answer to a query, in milliseconds. Longer than a node itself waits for a leader. */
export const queryTimeoutMs = 10_000;
