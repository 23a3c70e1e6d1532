import { ChurnMap, type Linked, LinkedQueue, type RequestBody, type WriteBody } from '../../commands/index.ts';

/** The place of a request among those with one key. */
export interface Place<T> extends Linked<Place<T>> {
  readonly request: T;
  readonly key: string;
  readonly queue: LinkedQueue<Place<T>>;
}

/** Keeps the order of waiting requests that have a name, a guard or an owner in common. */
export class RequestOrder<T extends { readonly places: readonly Place<T>[] }> {
  readonly #queues = new ChurnMap<string, LinkedQueue<Place<T>>>();

  /** Whether a request with one of these keys waits. */
  hasAny(keys: readonly string[]): boolean {
    return keys.some((key) => this.#queues.has(key));
  }

  add(request: T, keys: readonly string[], how: 'push' | 'unshift'): readonly Place<T>[] {
    return keys.map((key) => {
      const queue = this.#queues.get(key) ?? new LinkedQueue<Place<T>>();
      if (queue.length === 0) this.#queues.set(key, queue);
      const place = { request, key, queue, ahead: undefined, behind: undefined };
      queue[how](place);
      return place;
    });
  }

  remove({ places }: T): void {
    for (const place of places) {
      place.queue.remove(place);
      if (place.queue.length === 0) this.#queues.delete(place.key);
    }
  }

  /** The request itself if it may leave now. Otherwise one that may, and that must leave before it. */
  firstFor(request: T): T {
    let first = request;
    for (let ahead = aheadOf(first); ahead !== undefined; ahead = aheadOf(first)) first = ahead;
    return first;
  }
}

function aheadOf<T extends { readonly places: readonly Place<T>[] }>(request: T): T | undefined {
  for (const { queue } of request.places) if (queue.head?.request !== request) return queue.head?.request;
  return undefined;
}

/** `owner`: that of the hold which the request is about. Names have no control characters, so an owner equals no name. */
export function keysOf(body: RequestBody | WriteBody, owner?: string): readonly string[] {
  if (owner !== undefined) return [...keysOf(body), `\n${owner}`];
  switch (body.kind) {
    case 'guarded':
      return [body.guard.name, ...keysOf(body.request)];
    case 'acquire-all': {
      const names = body.parts.map(({ name }) => name);
      return body.owner === undefined ? names : [...names, `\n${body.owner}`];
    }
    case 'write':
      return [body.register];
    case 'cancel':
    case 'end-session':
      return [];
    default:
      return [body.name];
  }
}
