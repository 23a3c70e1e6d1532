import type { CoreStatus, LogIndex } from '../../raft/index.ts';
import type { SessionId } from '../commands/index.ts';

type LogEnds = Pick<CoreStatus, 'commitIndex' | 'lastIndex'>;

const none: ReadonlySet<SessionId> = new Set();

/**
 * Forced closes of sessions that this node has proposed and not yet committed. A follower may execute them first. They are
 * tracked by their place in the log, so it does not matter what becomes of a proposal or of this node's role.
 */
export class PendingCloses {
  readonly #log: () => LogEnds;
  #closes: { readonly session: SessionId; readonly index: LogIndex }[] = [];

  constructor(log: () => LogEnds) {
    this.#log = log;
  }

  /** The next log entry will have a command that closes this session. */
  add(session: SessionId): void {
    this.#closes.push({ session, index: this.#log().lastIndex + 1 });
  }

  /** Forgets the closes that are committed or not in the log, and returns the sessions of the others. */
  update(): ReadonlySet<SessionId> {
    if (this.#closes.length === 0) return none;
    const { commitIndex, lastIndex } = this.#log();
    this.#closes = this.#closes.filter(({ index }) => index > commitIndex && index <= lastIndex);
    return new Set(this.#closes.map(({ session }) => session));
  }
}
