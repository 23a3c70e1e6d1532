import { z } from 'zod';
import { EventsLostError, outOfRange, wrongType } from '../../errors.ts';
import {
  type ClusterEvent,
  continuationOf,
  decode,
  type EventPosition,
  type EventsAnswer,
  type EventsGap,
  type EventsQuery,
  type Query,
  type ReadPosition,
  schemaOf,
  wholeEntry,
} from '../../gateway/index.ts';
import { checkKeys, checkSignal, checkWhole } from '../arguments.ts';
import { checkComparedText } from './compared-text.ts';
import { Reader, type ReaderSource } from './reader.ts';

/** Options of `provider.events`. */
export interface EventOptions {
  /** Only events of locks whose names start with this text, at most 512 characters. Default: all events. */
  readonly prefix?: string | undefined;
  /**
   * Only events after this position: an event that was read before, or the `appliedIndex` of a view. An index stands
   * for the end of its log entry. An event of another cluster ends the iterator with an `EventsLostError`. Default:
   * events that happen from now on.
   */
  readonly after?: EventPosition | number | undefined;
  /** Ends the iterator. The next step rejects with a `CancelledError` whose `cause` is the reason of the signal. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * Yields each event of the cluster once, in the order of the log. The iterator reads one page at a time and does not
 * make nodes keep events, so a reader that is too slow gets an `EventsLostError`. After an error, which is thrown once,
 * and after `return`, the iterator is done.
 */
export interface ClusterEvents extends AsyncIterableIterator<ClusterEvent, undefined>, AsyncDisposable {
  /** Ends the iterator. A pending step resolves as done. */
  return(): Promise<IteratorReturnResult<undefined>>;
  /** For `for await`. */
  [Symbol.asyncIterator](): ClusterEvents;
}

/** `signal` aborts when the reader has ended. */
type Ask = (query: EventsQuery, signal: AbortSignal) => Promise<EventsAnswer>;

const prefixCharsMax = 512;

/** The pages of `provider.events`, one at a time. */
class EventPages implements ReaderSource<ClusterEvent> {
  readonly #ask: Ask;
  readonly #prefix: string;
  readonly #closed = new AbortController();
  #after: EventPosition | undefined;
  #followsPage = false;
  #page: readonly ClusterEvent[] = [];
  #at = 0;
  /** The pending query. */
  #asking: Promise<void> | undefined;

  constructor(ask: Ask, { prefix, after }: { readonly prefix: string; readonly after: EventPosition | undefined }) {
    this.#ask = ask;
    this.#prefix = prefix;
    this.#after = after;
  }

  /** The first query fixes the start position: events that happen after this call must not be missed. */
  begin(): void {
    this.#asking = this.#turnPage();
    // Its error is thrown by the first `next`.
    this.#asking.catch(() => undefined);
  }

  async next(): Promise<ClusterEvent> {
    for (;;) {
      this.#closed.signal.throwIfAborted();
      const event = this.#page[this.#at];
      if (event !== undefined) {
        this.#at += 1;
        return event;
      }
      this.#asking ??= this.#turnPage();
      const asking = this.#asking;
      this.#asking = undefined;
      await asking;
    }
  }

  close(): void {
    this.#page = [];
    this.#closed.abort();
  }

  async #turnPage(): Promise<void> {
    const query = { kind: 'events', prefix: this.#prefix, after: this.#after, followsPage: this.#followsPage } as const;
    const answer = await this.#ask(query, this.#closed.signal);
    if ('firstIndex' in answer) throw lost(answer);
    this.#page = answer.events;
    this.#at = 0;
    this.#after = answer.next;
    this.#followsPage = true;
  }
}

/** Implements the iterator of `provider.events`. */
export class EventReader extends Reader<ClusterEvent> implements ClusterEvents {
  /** Throws a TypeError or RangeError for invalid options. A rejection of `ask` ends the iterator with that error. */
  constructor(ask: Ask, options: EventOptions) {
    const checked = checkEventOptions(options);
    const pages = new EventPages(ask, checked);
    super(pages, 'these events', checked.signal);
    if (checked.after === undefined && checked.signal?.aborted !== true) pages.begin();
  }
}

/** Sends a query through a provider. */
type AskProvider = (query: Query) => Promise<{ readonly value: unknown } & ReadPosition>;

/** A linearizable query whose value is not used: only the `appliedIndex` of its answer matters. */
const whereTheLogEnds = { kind: 'verify', name: 'events', token: 1, consistency: 'linearizable' } as const;

/**
 * Reads events. Rejects with an `EventsLostError` if the position is from another cluster: it names one, or the log ends
 * before it. `presumedId`: the cluster of a position that names none, if the provider knew its own when the reader was made.
 */
export const askForEvents = async (
  ask: AskProvider,
  query: EventsQuery,
  presumedId?: string,
): Promise<EventsAnswer> => {
  const answer = await ask(query);
  if (query.after !== undefined) {
    const leftOff = { clusterId: query.after.clusterId ?? presumedId, appliedIndex: query.after.index };
    await assertInLog(ask, leftOff, answer);
  }
  return decodeEvents(answer.value, answer.clusterId);
};

async function assertInLog(ask: AskProvider, leftOff: ReadPosition, answer: ReadPosition): Promise<void> {
  // The answering node may only lag behind. A linearizable answer includes everything that was committed at the time of
  // the query, so it shows the true end of the log. Without a quorum the end is unknown, and the reader continues.
  const end =
    continuationOf(leftOff, answer) === 'earlier' ? await ask(whereTheLogEnds).catch(() => undefined) : answer;
  if (end === undefined) return;
  const asked = `events after log index ${leftOff.appliedIndex} were asked for`;
  const continuation = continuationOf(leftOff, end);
  if (continuation === 'other-cluster') {
    throw ofOtherCluster(`${asked} in cluster ${leftOff.clusterId}, but this is cluster ${end.clusterId}`, 1);
  }
  if (continuation === 'earlier') {
    throw ofOtherCluster(`${asked}, but the log ends at ${end.appliedIndex}`, end.appliedIndex + 1);
  }
}

const ofOtherCluster = (finding: string, firstIndex: number): EventsLostError =>
  new EventsLostError(
    `${finding}: the position is from another cluster. See what is held with list(), and start again`,
    { firstIndex },
  );

function lost({ firstIndex, isStartLate }: EventsGap): EventsLostError {
  const why = isStartLate
    ? 'may be missing, because a session of this client ended before a node named the start'
    : 'are no longer kept';
  const text = `events before log index ${firstIndex} ${why}: see what is held with list(), and start again`;
  return new EventsLostError(text, { firstIndex });
}

const checkEventOptions = (
  options: EventOptions,
): { readonly prefix: string; readonly after: EventPosition | undefined; readonly signal: AbortSignal | undefined } => {
  checkKeys(options, ['prefix', 'after', 'signal']);
  const { prefix = '', after, signal } = options;
  checkComparedText(prefix, 'prefix');
  if (prefix.length > prefixCharsMax) {
    throw outOfRange(`prefix must have at most ${prefixCharsMax} characters, not ${prefix.length}`);
  }
  return { prefix, after: after === undefined ? undefined : checkPosition(after), signal: checkSignal(signal) };
};

const checkPosition = (after: EventPosition | number): EventPosition => {
  if (typeof after === 'number') return { index: checkWhole(after, 'after'), place: wholeEntry };
  if (typeof after !== 'object' || after === null) {
    throw wrongType('after must be a log index, or have an index and a place as events have');
  }
  const position = { index: checkWhole(after.index, 'after.index'), place: checkWhole(after.place, 'after.place') };
  return isClusterId(after.clusterId) ? { ...position, clusterId: after.clusterId } : position;
};

/** An application may store a `clusterId` of its own with a position, such as `production`. */
const isClusterId = (value: unknown): value is string => typeof value === 'string' && /^[0-9a-f]{32}$/.test(value);

const position = { index: z.number(), place: z.number() };
const happened = { ...position, time: z.number() };
const lock = { ...happened, name: z.string(), session: z.number() };

const by = z.object({ session: z.number(), actor: z.string(), reason: z.string() });

const lockMode = z.enum(['X', 'R', 'U', 'W', 'S']);

const clusterEvent = z.discriminatedUnion('kind', [
  z.object({ ...lock, kind: z.enum(['granted', 'released']), token: z.number() }),
  z.object({ ...lock, kind: z.literal('orphaned'), token: z.number() }),
  z.object({
    ...lock,
    kind: z.literal('lost'),
    token: z.number(),
    reason: z.enum(['overdue', 'handed-over']).optional(),
    by: by.exactOptional(),
  }),
  z.object({ ...lock, kind: z.literal('revoke-requested'), token: z.number(), by }),
  z.object({ ...lock, kind: z.literal('converted'), had: z.number(), token: z.number(), mode: lockMode }),
  z.object({ ...lock, kind: z.literal('proclaimed'), token: z.number(), metadata: z.string() }),
  z.object({ ...lock, kind: z.enum(['queued', 'cancelled']), sequence: z.number() }),
  z.object({
    ...happened,
    kind: z.literal('session-opened'),
    session: z.number(),
    label: z.string(),
    node: z.string().nullable(),
    ttlMs: z.number(),
  }),
  z.object({
    ...happened,
    kind: z.literal('session-ended'),
    session: z.number(),
    end: z.enum(['closed', 'expired', 'superseded', 'unknown']),
    by: by.exactOptional(),
  }),
  z.object({
    ...happened,
    kind: z.literal('membership'),
    members: z.array(z.object({ id: z.string(), address: z.string(), voter: z.boolean() })),
  }),
]);

const eventsAnswer = schemaOf<EventsAnswer, `events.${string}:clusterId` | 'next.clusterId'>()(
  z.union([
    z.object({ events: z.array(clusterEvent), next: z.object(position) }),
    z.object({ firstIndex: z.number(), isStartLate: z.boolean().optional() }),
  ]),
);

/** The events and the next position name the cluster that has answered. */
export function decodeEvents(value: unknown, clusterId?: string): EventsAnswer {
  const answer = decode(eventsAnswer, value);
  if ('firstIndex' in answer || clusterId === undefined) return answer;
  return { events: answer.events.map((event) => ({ ...event, clusterId })), next: { ...answer.next, clusterId } };
}
