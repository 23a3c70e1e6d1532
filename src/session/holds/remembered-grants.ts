import type { RequestBody, Sequence } from '../../commands/index.ts';
import { namesOf } from '../requests/acquire-request.ts';
import type { PassedWaitListener } from '../requests/open-requests.ts';
import type { Grant } from './grant.ts';

/** The passed waits for one lock, and the grants that they keep from being forgotten. */
interface PassedWaits {
  /** In ascending order. */
  readonly sequences: Set<Sequence>;
  grants: Map<Grant, Sequence> | undefined;
}

/**
 * The grants of a session that have ended, but whose token may still arrive in an answer. Each has the last request that can
 * have got it, and is forgotten when the mark has reached that request.
 *
 * A wait that the mark has passed may have been granted without this process knowing. But a wait always begins a hold of its own.
 * So it matters only to a grant of its own lock whose first request is unknown, as when a revocation overtakes the grant.
 */
export class RememberedGrants implements PassedWaitListener {
  readonly #forget: (grant: Grant) => void;
  /** In the order of their last requests. */
  readonly #aboveMark = new Map<Grant, Sequence>();
  readonly #waitsByName = new Map<string, PassedWaits>();

  constructor(forget: (grant: Grant) => void) {
    this.#forget = forget;
  }

  /** A grant that is remembered already keeps its last request. */
  add(grant: Grant, last: Sequence): void {
    if (this.#aboveMark.has(grant) || this.#waitsByName.get(grant.name)?.grants?.has(grant) === true) return;
    this.#aboveMark.set(grant, last);
  }

  /** The grant is in use again. */
  delete(grant: Grant): void {
    this.#aboveMark.delete(grant);
    this.#waitsByName.get(grant.name)?.grants?.delete(grant);
  }

  /** Forgets the grants whose tokens can no longer arrive. */
  sweep(mark: Sequence): void {
    if (this.#aboveMark.size === 0) return;
    for (const [grant, last] of this.#aboveMark) {
      if (last > mark) return;
      this.#aboveMark.delete(grant);
      const waits = grant.isFirstRequestKnown ? undefined : this.#waitsByName.get(grant.name);
      if (waits === undefined || oldestOf(waits) > last) this.#forget(grant);
      else waits.grants = (waits.grants ?? new Map()).set(grant, last);
    }
  }

  passed(sequence: Sequence, body: RequestBody): void {
    for (const name of awaitedNames(body)) {
      const waits = this.#waitsByName.get(name) ?? { sequences: new Set(), grants: undefined };
      waits.sequences.add(sequence);
      this.#waitsByName.set(name, waits);
    }
  }

  settled(sequence: Sequence, body: RequestBody): void {
    if (this.#waitsByName.size === 0) return;
    for (const name of awaitedNames(body)) {
      const waits = this.#waitsByName.get(name);
      if (waits?.sequences.delete(sequence) !== true) continue;
      if (waits.sequences.size === 0) this.#waitsByName.delete(name);
      for (const [grant, last] of waits.grants ?? []) {
        if (oldestOf(waits) <= last) break;
        waits.grants?.delete(grant);
        this.#forget(grant);
      }
    }
  }
}

const oldestOf = ({ sequences: [oldest] }: PassedWaits): Sequence => oldest ?? Number.POSITIVE_INFINITY;

function awaitedNames(body: RequestBody): readonly string[] {
  const request = body.kind === 'guarded' ? body.request : body;
  if (request.kind === 'upgrade') return [request.name];
  return request.kind === 'acquire' || request.kind === 'acquire-all' ? namesOf(request) : [];
}
