import {
  ChurnMap,
  type HoldName,
  type Linked,
  LinkedQueue,
  type RequestBody,
  type WriteBody,
} from '../../commands/index.ts';

/** What decides the order of a request. */
export interface OrderedRequest {
  readonly body: RequestBody;
  /** The owner of the hold that it is about. */
  readonly owner?: string | undefined;
  /** The hold that it enters again. */
  readonly enters?: HoldName | undefined;
}

/** The request that a placeholder stands for. */
export type LeaseBody = RequestBody & { readonly kind: 'take-lease' | 'extend-lease' };

/** Where a waiting request stands among the others. */
export interface Position<T> {
  /** Lower for a request that comes earlier. */
  readonly rank: number;
  readonly places: readonly Place<T>[];
  /** It must not overtake a request that has one of these keys. */
  readonly follows: readonly string[];
  /** The last request about a lease that it follows, if a placeholder was kept when it came. */
  readonly lastLease?: T | undefined;
}

/** The place of a request among those with one key. */
interface Place<T> extends Linked<Place<T>> {
  readonly waiting: T;
  readonly key: string;
  readonly queue: LinkedQueue<Place<T>>;
}

export const noPosition: Position<never> = { rank: 0, places: [], follows: [] };

/**
 * Keeps the order of waiting requests that depend on each other. Each request has *keys* for what it touches: its locks, its
 * owner, its hold and its register. It follows the earlier requests with which it shares a key.
 *
 * The exception is a holder's request, such as a release or a write. It follows only those about the same hold or register, and
 * those that concern all holds of its lock. So the release of a permit passes the acquires of other permits, but a later acquire
 * does not pass that release.
 *
 * A *placeholder* stands for the further requests of a call about a lease, and later requests for the lock follow it. An extension
 * does not, unless it has the same id: nothing that another id does can change its result. The question with which a release
 * begins is an extension too. So releases ask at the same time, and only that of the holder has to wait for its turn.
 */
export class RequestOrder<T extends { readonly position: Position<T> }> {
  readonly #queues = new ChurnMap<string, LinkedQueue<Place<T>>>();
  #added = 0;
  #placeholders = 0;

  /** Whether a request waits that this new one must not overtake. */
  isAnyAhead(request: OrderedRequest): boolean {
    if (this.#queues.size === 0) return false;
    return this.#keysFollowedBy(request.body, keysOf(request)).some((key) => this.#queues.has(key));
  }

  add(waiting: T, request: OrderedRequest, how: 'push' | 'unshift'): Position<T> {
    const keys = keysOf(request);
    return this.#add(waiting, keys, this.#keysFollowedBy(request.body, keys), how);
  }

  addPlaceholder(waiting: T, body: LeaseBody): Position<T> {
    const follows = this.#keysFollowedBy(body, keysOfBody(body));
    this.#placeholders += 1;
    return this.#add(waiting, [leaseKey(body.name), leaseIdKey(body)], follows, 'push');
  }

  /** The position of a request that leaves from a placeholder. Later requests wait for that, so it needs no places. */
  positionAt({ position: { rank, lastLease } }: T, request: OrderedRequest): Position<T> {
    return { rank, places: [], follows: this.#keysFollowedBy(request.body, keysOf(request)), lastLease };
  }

  /** Whether a request waits that one at this position must not overtake. */
  isAnyAheadOf(position: Position<T>): boolean {
    return this.#aheadOf({ position }) !== undefined;
  }

  removePlaceholder(): void {
    this.#placeholders -= 1;
  }

  #add(waiting: T, keys: readonly string[], follows: readonly string[], how: 'push' | 'unshift'): Position<T> {
    const leases = this.#placeholders > 0 && how === 'push' ? follows.find(isLeaseKey) : undefined;
    const lastLease = leases === undefined ? undefined : this.#queues.get(leases)?.tail?.waiting;
    const places = keys.map((key) => {
      const queue = this.#queues.get(key) ?? new LinkedQueue<Place<T>>();
      if (queue.length === 0) this.#queues.set(key, queue);
      const place = { waiting, key, queue, ahead: undefined, behind: undefined };
      queue[how](place);
      return place;
    });
    this.#added += 1;
    const rank = how === 'push' ? this.#added : -this.#added;
    return { rank, places, follows, lastLease };
  }

  #keysFollowedBy(body: RequestBody, keys: readonly string[]): readonly string[] {
    if (body.kind === 'release-lease') return [body.name, leaseIdKey(body)];
    const followed = keysFollowedByHolder(body);
    if (followed !== undefined || this.#placeholders === 0) return followed ?? keys;
    return [...keys, ...keys.filter((key) => !key.includes('\n')).map(leaseKey)];
  }

  /** Returns the requests that may have waited only for this one. */
  remove({ position }: T): readonly T[] {
    const next: T[] = [];
    for (const place of position.places) {
      const { queue, key } = place;
      if (isLockWide(key) && queue.head === place) this.#collectFollowers(place, next);
      queue.remove(place);
      if (queue.head === undefined) this.#queues.delete(key);
      else next.push(queue.head.waiting);
    }
    return next;
  }

  /** The request itself if it may leave now. Otherwise one that may, and that must leave before it. */
  firstFor(waiting: T): T {
    let first = waiting;
    for (let ahead = this.#aheadOf(first); ahead !== undefined; ahead = this.#aheadOf(first)) first = ahead;
    return first;
  }

  #aheadOf({ position }: { readonly position: Position<T> }): T | undefined {
    for (const key of position.follows) {
      const head = this.#queues.get(key)?.head?.waiting;
      if (head !== undefined && head.position.rank < position.rank) return head;
    }
    return undefined;
  }

  /** Holders' requests follow a lock-wide key without having it. So they are found by name, up to the next request with that key. */
  #collectFollowers({ waiting, key, behind }: Place<T>, followers: T[]): void {
    const name = key.slice(0, key.indexOf('\n'));
    let place = waiting.position.places.find((each) => each.key === name)?.behind;
    const untilRank = behind?.waiting.position.rank ?? Number.POSITIVE_INFINITY;
    for (; place !== undefined && place.waiting.position.rank < untilRank; place = place.behind)
      followers.push(place.waiting);
  }
}

// The key of a lock is its name. Names have no control characters, so no two kinds of keys are ever equal.
const ownerKey = (owner: string): string => `\nowner ${owner}`;
const registerKey = (register: string): string => `\nregister ${register}`;
const holdKey = ({ name, token }: HoldName): string => `${name}\n${token}`;
/** Of a request that can change any hold of the lock, such as a forced release. */
const anyHoldKey = (name: string): string => `${name}\n*`;
/** The extension and the release of a lease do not name its token, which can be the guard of a write. */
const leaseKey = (name: string): string => `${name}\nlease*`;
const leaseIdKey = ({ name, id }: Pick<LeaseBody, 'name' | 'id'>): string => `\nlease ${name}\n${id}`;

const isLeaseKey = (key: string): boolean => key.endsWith('\nlease*') && isLockWide(key);

const isLockWide = (key: string): boolean => key.endsWith('*') && key.indexOf('\n') > 0;

function keysOf({ body, owner, enters }: OrderedRequest): readonly string[] {
  const keys = keysOfBody(body);
  if (owner !== undefined) keys.push(ownerKey(owner));
  if (enters !== undefined) keys.push(holdKey(enters));
  return keys;
}

/** A lock-wide key comes before the name, because `remove` needs the place of the name to find its followers. */
function keysOfBody(body: RequestBody | WriteBody): string[] {
  switch (body.kind) {
    case 'guarded':
      return [...keysOfBody(body.request), body.guard.name, holdKey(body.guard)];
    case 'acquire':
      return [body.name];
    case 'take-lease':
      return [body.name, leaseIdKey(body)];
    case 'acquire-all': {
      const names = body.parts.map(({ name }) => name);
      return body.owner === undefined ? names : [...names, ownerKey(body.owner)];
    }
    case 'write':
      return [registerKey(body.register), body.register];
    case 'extend-lease':
    case 'release-lease':
      return [leaseKey(body.name), body.name, leaseIdKey(body)];
    case 'steal':
    case 'take-over':
    case 'force-release':
    case 'request-revoke':
    case 'limit':
      return [anyHoldKey(body.name), body.name];
    case 'cancel':
    case 'confirm':
    case 'end-session':
      return [];
    default:
      return [body.name, holdKey(body)];
  }
}

/** Undefined unless this is a holder's request. */
function keysFollowedByHolder(body: RequestBody): readonly string[] | undefined {
  switch (body.kind) {
    case 'release':
    case 'abandon':
    case 'extend':
    case 'downgrade':
    case 'begun':
    case 'proclaim':
    case 'publish':
      return [holdKey(body), anyHoldKey(body.name)];
    case 'extend-lease':
      return [leaseIdKey(body), anyHoldKey(body.name)];
    case 'guarded': {
      const { guard, request } = body;
      if (request.kind !== 'write') return undefined;
      return [holdKey(guard), anyHoldKey(guard.name), leaseKey(guard.name), registerKey(request.register)];
    }
    default:
      return undefined;
  }
}
