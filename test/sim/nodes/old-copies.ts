import { type MemberId, memberId } from '../../../raft/index.ts';
import type { Hello } from '../../../src/transport/index.ts';
import type { InvariantChecker } from '../invariant-checker.ts';

/** Access to the nodes. */
export interface OldCopyCallbacks {
  /** Whether the table of a node has recorded a newer process of the same data directory. */
  hasRecordedNewer(nodeId: string, hello: Hello): boolean;
  /** A node accepted an old copy that it could not detect. The copy is removed. */
  acceptedUnknowingly(nodeId: string): void;
}

/**
 * N2: a node refuses an old copy of a data directory if it has met or recorded a newer process of it. Otherwise it
 * cannot detect the copy. docs/guarantees.md describes this limit, and the simulator does not check what such a copy
 * does.
 */
export class OldCopies {
  readonly #checker: InvariantChecker;
  readonly #callbacks: OldCopyCallbacks;
  readonly #copies = new Set<MemberId>();
  /** For each process: the newest processes that it has met. */
  readonly #met = new Map<string, Map<MemberId, Hello>>();

  constructor(checker: InvariantChecker, callbacks: OldCopyCallbacks) {
    this.#checker = checker;
    this.#callbacks = callbacks;
  }

  /** The disk of the member is an old copy until it is wiped. */
  add(member: MemberId): void {
    this.#copies.add(member);
  }

  has(member: MemberId): boolean {
    return this.#copies.has(member);
  }

  /** Two nodes have accepted each other. */
  linked(one: Hello, other: Hello): void {
    this.#checkDialer(one, other);
    this.#checkDialer(other, one);
    this.#remember(one, other);
    this.#remember(other, one);
  }

  #checkDialer(host: Hello, dialer: Hello): void {
    const member = memberOf(dialer);
    if (!this.#copies.has(member)) return;
    const met = this.#met.get(host.boot)?.get(member);
    const knows = (met !== undefined && isNewer(met, dialer)) || this.#callbacks.hasRecordedNewer(host.nodeId, dialer);
    this.#checker.assert(!knows, 'N2', () => `${host.nodeId} lets an old copy of ${dialer.nodeId} in`);
    this.#checker.count('undetected copies');
    this.#callbacks.acceptedUnknowingly(dialer.nodeId);
  }

  #remember(who: Hello, met: Hello): void {
    const known = this.#met.get(who.boot) ?? new Map<MemberId, Hello>();
    this.#met.set(who.boot, known.set(memberOf(met), met));
  }
}

const memberOf = ({ nodeId, incarnation }: Hello): MemberId => memberId(nodeId, incarnation);

const isNewer = (known: Hello, { run, boot }: Hello): boolean =>
  known.run > run || (known.run === run && known.boot !== boot);
