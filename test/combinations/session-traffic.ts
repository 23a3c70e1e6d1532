import { type Answer, type Sequence, type SessionRequest, withoutGuard } from '../../src/commands/index.ts';

/** What a process has sent and received in one session, as seen at its gateway. */
export class SessionTraffic {
  readonly host: string;
  /** The requests without a final answer. */
  readonly open: Map<Sequence, SessionRequest> = new Map();
  /** The locks that each acquire has asked for, also after its answer. */
  readonly askedFor: Map<Sequence, readonly string[]> = new Map();
  last: Sequence = 0;
  isOver = false;
  /** Its end was reported as `unknown` or `closed`, and no query has shown since that the cluster has ended it. */
  mayLinger = false;
  #mark: Sequence = 0;
  /** The waits that a confirm has named, and whether that confirm is answered. */
  readonly #named = new Map<Sequence, boolean>();

  constructor(host: string) {
    this.host = host;
  }

  /** At least as many as the answers that the process must count as stored. */
  get stored(): number {
    return this.last - this.#mark + this.#named.size;
  }

  /** An open request whose answer this mark would let the table delete. */
  endangeredBy(mark: Sequence): Sequence | undefined {
    return [...this.open.keys()].find((sequence) => sequence <= mark && this.#named.get(sequence) !== true);
  }

  submitted(request: SessionRequest): void {
    this.open.set(request.sequence, request);
    const plain = withoutGuard(request);
    if (plain.kind === 'acquire') this.askedFor.set(request.sequence, [plain.name]);
    if (plain.kind === 'acquire-all')
      this.askedFor.set(
        request.sequence,
        plain.parts.map(({ name }) => name),
      );
    this.last = Math.max(this.last, request.sequence);
    this.#mark = Math.max(this.#mark, request.mark);
    if (request.kind === 'confirm') for (const sequence of request.waiting) this.#named.set(sequence, false);
  }

  /** Without `answer`, the process has learned the outcome from a cancel. */
  settled(sequence: Sequence, answer?: Answer): void {
    const request = this.open.get(sequence);
    if (request === undefined) return;
    this.open.delete(sequence);
    if (request.kind !== 'confirm' || answer?.kind !== 'confirmed') return;
    for (const each of request.waiting) this.#named.set(each, true);
    for (const each of request.received) this.#named.delete(each);
  }
}
