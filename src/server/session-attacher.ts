import type { SessionId } from '../commands/index.ts';
import type { ReportedEnd } from '../gateway/index.ts';
import type { ClientMessage } from '../protocol/index.ts';
import type { SessionNode } from './server-node.ts';

export type AttachRequest = ClientMessage & { readonly kind: 'attach' };

interface SessionAttacherDeps {
  readonly node: Pick<SessionNode, 'query' | 'lacksAnswers'>;
  /** Calls `run` later, unless the stream ends before. */
  readonly after: (ms: number, run: () => void) => void;
  /** Attaches the session and tells the client, or returns why this node's table does not allow that. */
  readonly attach: (request: AttachRequest) => ReportedEnd | undefined;
  /** Tells the client, and detaches the session if it is attached. */
  readonly refuse: (session: SessionId, end: ReportedEnd) => void;
}

/** How long a session waits for its check, and the pause after a check that found no quorum, in milliseconds. */
const waitMs = 200;

/**
 * Attaches the sessions of one stream. This node's table may lag, and lack a session or its last answers. So a refusal counts only
 * after a quorum has confirmed that the table is current.
 *
 * That does not happen while the node gets no entries, or its disk hangs, and a holder must not lose its locks for that. So a
 * session that the table has is attached after a short wait, and checked later. Until then, its requests must not confirm the last
 * answers, or no table would show whether it ever had them.
 */
export class SessionAttacher {
  readonly #deps: SessionAttacherDeps;
  /** The sessions that wait for a current table. */
  readonly #waiting = new Set<SessionId>();
  /** Those of them that are attached already. */
  readonly #unchecked = new Set<SessionId>();

  constructor(deps: SessionAttacherDeps) {
    this.#deps = deps;
  }

  /** How many sessions are not attached yet. */
  get size(): number {
    return this.#waiting.size - this.#unchecked.size;
  }

  has(session: SessionId): boolean {
    return this.#waiting.has(session);
  }

  start(request: AttachRequest): void {
    const { session } = request;
    const lacksAnswers = this.#lacksAnswers(request);
    if (!lacksAnswers && this.#deps.attach(request) === undefined) return;
    this.#waiting.add(session);
    this.#decideWhenCurrent(request);
    if (!lacksAnswers) return;
    this.#deps.after(waitMs, () => {
      const isDue = this.#waiting.has(session) && !this.#unchecked.has(session);
      if (isDue && this.#deps.attach(request) === undefined) this.#unchecked.add(session);
    });
  }

  /** Whether the session is attached, but must not confirm any answer yet. */
  isUnchecked(session: SessionId): boolean {
    return this.#unchecked.has(session);
  }

  close(): void {
    this.#waiting.clear();
  }

  #decideWhenCurrent(request: AttachRequest): void {
    const { node, after } = this.#deps;
    node.query({ kind: 'inspect', name: 'barrier', consistency: 'linearizable' }, (outcome) => {
      if (!this.#waiting.has(request.session)) return;
      if (outcome.ok) this.#decide(request);
      else after(waitMs, () => this.#decideWhenCurrent(request));
    });
  }

  #decide(request: AttachRequest): void {
    const { attach, refuse } = this.#deps;
    const { session } = request;
    this.#waiting.delete(session);
    const isAttached = this.#unchecked.delete(session);
    const end = this.#lacksAnswers(request) ? 'forgotten' : isAttached ? undefined : attach(request);
    if (end !== undefined) refuse(session, end);
  }

  #lacksAnswers({ session, nonce, last }: AttachRequest): boolean {
    return last !== undefined && this.#deps.node.lacksAnswers(session, nonce, last);
  }
}
