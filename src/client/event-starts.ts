import { type SessionRequest, withoutGuard } from '../commands/index.ts';
import type { EventsGap, Query, QueryOutcome } from '../gateway/index.ts';

/** A request of a session, or another change that can cause events of any lock or of none. */
export type SentChange = SessionRequest | 'any lock' | 'no lock';

interface Start {
  readonly prefix: string;
  /** `overtaken`: a later change was sent. `late`: the query is sent after that change, which may be in the log by now. */
  state: 'ahead' | 'overtaken' | 'late';
}

/**
 * The unanswered queries that fix where a reader of events starts. The reader must see the effects of all later calls of its
 * client. These do not wait for the answer, because a node takes the messages of a stream in order. But if the answer is lost,
 * so is the position: the next node can only name one that may be behind those effects.
 */
export class EventStarts {
  readonly #starts = new Map<number, Start>();

  /** Whether a change of the node would make a reader fail. */
  get isAnyOvertaken(): boolean {
    return [...this.#starts.values()].some(({ state }) => state === 'overtaken');
  }

  /** Ignores other queries than starts. */
  add(id: number, query: Query): void {
    if (query.kind === 'events' && query.after === undefined)
      this.#starts.set(id, { prefix: query.prefix, state: 'ahead' });
  }

  delete(id: number): void {
    this.#starts.delete(id);
  }

  /** A change may have reached a node. Readers with a prefix get only the events of the locks that have it. */
  changeSent(change: SentChange): void {
    if (this.#starts.size === 0) return;
    for (const start of this.#starts.values()) {
      if (start.state === 'ahead' && (start.prefix === '' || concerns(change, start.prefix))) start.state = 'overtaken';
    }
  }

  /** The query is sent now, or will be. An earlier copy of it is not answered any more. */
  sending(id: number): void {
    const start = this.#starts.get(id);
    if (start?.state === 'overtaken') start.state = 'late';
  }

  /** The outcome for the reader: a gap in place of a position that was fixed too late. */
  outcomeFor(id: number, outcome: QueryOutcome): QueryOutcome {
    if (!outcome.ok || this.#starts.get(id)?.state !== 'late') return outcome;
    const gap: EventsGap = { firstIndex: outcome.appliedIndex + 1, isStartLost: true };
    return { ...outcome, value: gap };
  }
}

/** What frees a lock can complete an `acquireAll` of other locks, or let a waiter pass that is blocked by one. */
const freeingKinds: ReadonlySet<string> = new Set([
  'release',
  'abandon',
  'downgrade',
  'force-release',
  'limit',
  'release-lease',
  'steal',
  'take-over',
  'cancel',
  'end-session',
]);

function concerns(change: SentChange, prefix: string): boolean {
  if (typeof change === 'string') return change === 'any lock';
  const request = withoutGuard(change);
  if (freeingKinds.has(request.kind)) return true;
  if (request.kind === 'acquire-all') return request.parts.some(({ name }) => name.startsWith(prefix));
  return 'name' in request && request.name.startsWith(prefix);
}
