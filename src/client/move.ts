import type { SessionId } from '../commands/index.ts';
import type { LastAnswers } from '../gateway/index.ts';
import type { ServerMessage } from '../protocol/index.ts';
import type { MoveReason, Sickness } from './choice/decision.ts';
import type { Link } from './link.ts';

/** What a node needs to attach a session. */
export interface SessionKey {
  readonly id: SessionId;
  readonly nonce: string;
  readonly last?: LastAnswers | undefined;
}

/** The most messages that are kept. A node sends fewer than 1,000 revocations when it attaches a session. */
const messagesMax = 100_000;

/**
 * Attaches the sessions of a client at another node while the former one still serves them. A node refuses a session that may
 * have missed a revocation. The client then stays, because it has missed none on the former link.
 *
 * Nothing else is sent to the target, and its messages are kept in order until it serves. So each session gets its revocations
 * before a heartbeat is acknowledged there.
 */
export class Move {
  readonly target: Link;
  readonly reason: MoveReason;
  /** The sessions that the target was asked to attach. */
  readonly sessions: ReadonlySet<SessionId>;
  readonly #unattached: Set<SessionId>;
  readonly #messages: ServerMessage[] = [];
  /** The tokens of the holds whose release was requested through the former link meanwhile. */
  readonly #requested = new Set<number>();
  #isRefused = false;

  constructor(target: Link, reason: MoveReason, sessions: readonly SessionKey[]) {
    this.target = target;
    this.reason = reason;
    this.sessions = new Set(sessions.map(({ id }) => id));
    this.#unattached = new Set(this.sessions);
    for (const { id, nonce, last } of sessions) target.send({ kind: 'attach', session: id, nonce, last });
  }

  get outcome(): 'open' | 'attached' | 'refused' {
    if (this.#isRefused || this.#messages.length > messagesMax) return 'refused';
    return this.#unattached.size === 0 ? 'attached' : 'open';
  }

  /** What the target has sent so far, without the requests for a release that the holder has got already. */
  get messages(): readonly ServerMessage[] {
    return this.#messages.filter((message) => message.kind !== 'revoke' || !this.#requested.has(message.taken.token));
  }

  /** Whether the target still owes the attachment of this session. */
  awaits(session: SessionId): boolean {
    return this.#unattached.has(session);
  }

  receivedFromTarget(message: ServerMessage): void {
    this.#messages.push(message);
    if (message.kind === 'attached') this.#unattached.delete(message.session);
    if (message.kind === 'ended' && this.#unattached.has(message.session)) this.#isRefused = true;
  }

  receivedFromFormer(message: ServerMessage): void {
    if (message.kind === 'revoke') this.#requested.add(message.taken.token);
    if (message.kind === 'ended') this.#unattached.delete(message.session);
  }
}

/** Why a node was left, for the log. */
export function describeSickness({ isReady, measured }: Sickness): string {
  const { waitedMs } = measured;
  if (!('otherMs' in measured)) return `it has ${isReady ? 'been silent' : 'not been ready'} for ${waitedMs} ms`;
  const fault = isReady ? `a ${measured.awaited} has waited there for ${waitedMs} ms` : 'it is not ready';
  return `${fault}, and a read through the other node took ${measured.otherMs} ms`;
}
