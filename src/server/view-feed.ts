import type { NodeSummary } from '../gateway/index.ts';
import type { Clock } from '../platform/index.ts';
import { type ClusterView, isCrowded } from '../protocol/index.ts';
import type { ClientLoad } from './client-load.ts';
import type { ClientStream } from './client-stream.ts';
import { Pacer } from './pacer.ts';
import type { AnnouncedNode } from './server-node.ts';

type Reader = Pick<ClientStream, 'sendView' | 'awaitsReadiness'>;

/**
 * Keeps the view of a node, and tells its clients of changes. An election changes the view several times, and a frame for
 * each of thousands of clients would take longer than the election. So a crowded node takes its time. A stream sends the
 * current view ahead of every other message, so a client never gets an answer that is newer than its view.
 */
export class ViewFeed {
  readonly #load: ClientLoad;
  readonly #readers = new Set<Reader>();
  readonly #pacer: Pacer<Reader>;
  #current: ClusterView | undefined;

  constructor(clock: Clock, load: ClientLoad) {
    this.#load = load;
    this.#pacer = new Pacer(clock, (reader) => reader.sendView());
  }

  /** The same object until the view changes. Undefined before the first client. */
  get current(): ClusterView | undefined {
    return this.#current;
  }

  /** A new client gets the view at once. */
  add(reader: Reader, node: AnnouncedNode, summary: NodeSummary): void {
    this.#readers.add(reader);
    this.update(node, summary);
    reader.sendView();
  }

  delete(reader: Reader): void {
    this.#readers.delete(reader);
    this.#pacer.delete(reader);
    this.#load.count(this.#readers.size);
  }

  update(node: AnnouncedNode, { nodeId, role, leader, members }: NodeSummary): void {
    this.#load.count(this.#readers.size);
    const view: ClusterView = {
      nodeId,
      role,
      leader,
      isReady: node.isReady,
      isDiskLow: node.isDiskLow,
      members,
      level: node.level,
      isSealed: node.isSealed,
      spreadMs: this.#load.spreadMs,
      lastChangeIndex: node.lastChangeIndex || undefined,
    };
    if (this.#current !== undefined && areSame(view, this.#current)) return;
    this.#current = view;
    this.#spread(view);
  }

  #spread(view: ClusterView): void {
    if (!isCrowded(view)) return this.#pacer.add(this.#readers, 0);
    // Those who know of an outage are about to leave, so they must learn of its end at once.
    if (view.isReady) for (const reader of this.#readers) if (reader.awaitsReadiness) reader.sendView();
    this.#pacer.add(this.#readers, this.#load.spreadMs);
  }
}

/** Of two views of one node. */
const areSame = (one: ClusterView, other: ClusterView): boolean =>
  one.role === other.role &&
  one.leader === other.leader &&
  one.isReady === other.isReady &&
  one.isDiskLow === other.isDiskLow &&
  one.level === other.level &&
  one.isSealed === other.isSealed &&
  one.spreadMs === other.spreadMs &&
  one.lastChangeIndex === other.lastChangeIndex &&
  one.members.length === other.members.length &&
  one.members.every(({ id, address }, at) => id === other.members[at]?.id && address === other.members[at].address);
