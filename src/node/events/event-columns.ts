import type { ClusterEvent, EventBody, EventPosition } from '../../gateway/index.ts';

/** The position and time of an event. */
export interface EventStamp extends EventPosition {
  readonly time: number;
}

/** The frequent events. All others are stored as objects. */
const lockKinds = ['granted', 'released', 'lost', 'queued', 'cancelled'] as const;

type LockKind = (typeof lockKinds)[number];

const codes: Readonly<Record<LockKind, number>> = { granted: 0, released: 1, lost: 2, queued: 3, cancelled: 4 };

type FieldOf<Event, Kind> = Event extends { readonly kind: unknown }
  ? Kind extends Event['kind']
    ? keyof Event
    : never
  : never;

/** The fields that have a column. */
type Column = 'kind' | 'name' | 'session' | 'token' | 'sequence';

/**
 * The other fields of frequent events. An event that has one of them is stored as an object. A new field does not compile
 * until it is listed here or in `Column`.
 */
const objectFields: {
  readonly [Kind in LockKind]: Readonly<Record<Exclude<FieldOf<EventBody, Kind>, Column>, true>>;
} = { granted: {}, released: {}, lost: { by: true, reason: true }, queued: {}, cancelled: {} };

const objectFieldsOf = new Map<string, readonly string[]>(
  Object.entries(objectFields).map(([kind, fields]) => [kind, Object.keys(fields)]),
);

/** Whether the columns can hold the whole event. */
const fitsColumns = (event: EventBody): event is EventBody & { readonly kind: LockKind } => {
  const names = objectFieldsOf.get(event.kind);
  return names !== undefined && (names.length === 0 || names.every((name) => Reflect.get(event, name) === undefined));
};

/**
 * Events by sequence number, stored in columns. One object per event would survive the garbage collection of young
 * objects, and cost more than all other work for the event. The only object that is kept is the name, which the table
 * shares.
 */
export class EventColumns {
  readonly count: number;
  /** The name of the lock for a frequent event, or else the event itself. */
  readonly #subjects: (string | EventBody | undefined)[];
  readonly #kinds: Uint8Array;
  /** Doubles, because indexes, times, sessions and tokens can exceed 32 bits. */
  readonly #sessions: Float64Array;
  /** The token or the sequence number, depending on the kind. */
  readonly #numbers: Float64Array;
  readonly #indexes: Float64Array;
  readonly #places: Uint32Array;
  readonly #times: Float64Array;

  constructor(count: number) {
    this.count = count;
    this.#subjects = new Array(count);
    this.#kinds = new Uint8Array(count);
    this.#sessions = new Float64Array(count);
    this.#numbers = new Float64Array(count);
    this.#indexes = new Float64Array(count);
    this.#places = new Uint32Array(count);
    this.#times = new Float64Array(count);
  }

  put(at: number, event: EventBody, { index, place, time }: EventStamp): void {
    const slot = at % this.count;
    this.#indexes[slot] = index;
    this.#places[slot] = place;
    this.#times[slot] = time;
    if (fitsColumns(event)) this.#putLock(slot, event, 'token' in event ? event.token : event.sequence);
    else this.#subjects[slot] = event;
  }

  #putLock(slot: number, { kind, name, session }: EventBody & { readonly kind: LockKind }, number: number): void {
    this.#subjects[slot] = name;
    this.#kinds[slot] = codes[kind];
    this.#sessions[slot] = session;
    this.#numbers[slot] = number;
  }

  /** Frees the memory of an event. */
  clear(at: number): void {
    this.#subjects[at % this.count] = undefined;
  }

  indexAt(at: number): number {
    return this.#indexes[at % this.count] ?? 0;
  }

  placeAt(at: number): number {
    return this.#places[at % this.count] ?? 0;
  }

  /** The approximate memory use of an event. A character of a name takes at most two bytes. */
  bytesAt(at: number): number {
    const subject = this.#subjects[at % this.count];
    if (typeof subject === 'string') return 96 + 2 * subject.length;
    if (subject?.kind === 'proclaimed') return 512 + 2 * subject.metadata.length;
    if (subject === undefined || !('by' in subject)) return subject?.kind === 'membership' ? 4_096 : 512;
    return 4_096;
  }

  /**
   * Whether the event belongs to a lock whose name starts with `prefix`. An empty prefix also matches events without a
   * lock.
   */
  matches(at: number, prefix: string): boolean {
    return prefix === '' || nameIn(this.#subjects[at % this.count])?.startsWith(prefix) === true;
  }

  /** Returns undefined if no event is stored there. */
  eventAt(at: number): ClusterEvent | undefined {
    const slot = at % this.count;
    const subject = this.#subjects[slot];
    const moment = { index: this.indexAt(at), place: this.placeAt(at), time: this.#times[slot] ?? 0 };
    if (typeof subject !== 'string') return subject === undefined ? undefined : { ...moment, ...subject };
    const kind = lockKinds[this.#kinds[slot] ?? 0] ?? 'granted';
    const [session, number] = [this.#sessions[slot] ?? 0, this.#numbers[slot] ?? 0];
    if (kind === 'queued' || kind === 'cancelled') {
      return { ...moment, kind, name: subject, session, sequence: number };
    }
    return { ...moment, kind, name: subject, session, token: number };
  }

  /** A copy with twice the size, with the events from `oldest` up to, but not including, `next`. */
  grown(oldest: number, next: number): EventColumns {
    const grown = new EventColumns(this.count * 2);
    for (let at = oldest; at < next; at += 1) {
      const [from, to] = [at % this.count, at % grown.count];
      grown.#subjects[to] = this.#subjects[from];
      grown.#kinds[to] = this.#kinds[from] ?? 0;
      grown.#sessions[to] = this.#sessions[from] ?? 0;
      grown.#numbers[to] = this.#numbers[from] ?? 0;
      grown.#indexes[to] = this.#indexes[from] ?? 0;
      grown.#places[to] = this.#places[from] ?? 0;
      grown.#times[to] = this.#times[from] ?? 0;
    }
    return grown;
  }
}

/** The name of the event's lock; undefined if the event has none. */
function nameIn(subject: string | EventBody | undefined): string | undefined {
  if (typeof subject === 'string') return subject;
  return subject !== undefined && 'name' in subject ? subject.name : undefined;
}
