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
  /** Carries out a message that was held back. */
  readonly resume: (message: ClientMessage) => void;
}

/** How long heartbeats wait for the check of a session, and the pause after a check that found no quorum, in milliseconds. */
const waitMs = 200;

/** The messages that can change a session in the lock table. */
const changes: ReadonlySet<ClientMessage['kind']> = new Set(['submit', 'forget', 'end', 'abandon'] as const);

/**
 * Attaches the sessions of one stream. This node's table may lag, and lack a session or its last answers. So a refusal counts only
 * after a quorum has confirmed that the table is current.
 *
 * That does not happen while the node gets no entries, or its disk hangs, and a holder must not lose its locks for that. So a
 * session that the table has is attached after a short wait, but only for its heartbeats. Its next request would confirm the last
 * answers, after which no table shows whether it ever had them.
 */
export class SessionAttacher {
  readonly #deps: SessionAttacherDeps;
  /** The sessions that wait for a current table. */
  readonly #waiting = new Set<SessionId>();
  /** Those of them that are attached already. */
  readonly #unchecked = new Set<SessionId>();
  /** Those of all sessions, because a write in one must stay ahead of the release of its guard in another. */
  #heldBack: ClientMessage[] = [];

  constructor(deps: SessionAttacherDeps) {
    this.#deps = deps;
  }

  /** How many sessions are not attached yet. */
  get size(): number {
    return this.#waiting.size - this.#unchecked.size;
  }

  get heldBack(): number {
    return this.#heldBack.length;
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

  /** Whether the message must wait for a check. It is then passed to `resume` later. */
  holdsBack(message: ClientMessage): boolean {
    if (this.#unchecked.size === 0 || !changes.has(message.kind)) return false;
    this.#heldBack.push(message);
    return true;
  }

  close(): void {
    this.#waiting.clear();
    this.#heldBack = [];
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
    const { attach, refuse, resume } = this.#deps;
    const { session } = request;
    this.#waiting.delete(session);
    const isAttached = this.#unchecked.delete(session);
    const end = this.#lacksAnswers(request) ? 'forgotten' : isAttached ? undefined : attach(request);
    if (end !== undefined) refuse(session, end);
    if (this.#unchecked.size === 0) for (const message of this.#heldBack.splice(0)) resume(message);
  }

  #lacksAnswers({ session, nonce, last }: AttachRequest): boolean {
    return last !== undefined && this.#deps.node.lacksAnswers(session, nonce, last);
  }
}
