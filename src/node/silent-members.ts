import { type CoreStatus, type MemberId, nodeIdOf } from '../../raft/index.ts';
import type { Logger } from '../platform/index.ts';

interface SilentMembersDeps {
  readonly logger: Logger;
  readonly electionTimeout: number;
}

/** A restart takes less time, in milliseconds. */
const silenceMsMax = 5_000;

/** Lets the leader log when a member has not answered for some time, and when it does again. */
export class SilentMembers {
  readonly #deps: SilentMembersDeps;
  /** Since when this node has led and has run without a break. Silence counts only from then on. */
  #since: number | undefined;
  #sweptAt = 0;
  readonly #silent = new Set<MemberId>();

  constructor(deps: SilentMembersDeps) {
    this.#deps = deps;
  }

  /** Call it once per heartbeat interval. */
  sweep({ leads, progress }: CoreStatus, now: number): void {
    const { logger, electionTimeout } = this.#deps;
    const hasStalled = now - this.#sweptAt > electionTimeout;
    this.#sweptAt = now;
    if (!leads) {
      this.#since = undefined;
      this.#silent.clear();
      return;
    }
    if (this.#since === undefined || hasStalled) this.#since = now;
    for (const { id, contactAt } of progress) {
      const member = nodeIdOf(id);
      const silentMs = now - Math.max(contactAt, this.#since);
      if (silentMs >= Math.max(silenceMsMax, 2 * electionTimeout) && !this.#silent.has(id)) {
        this.#silent.add(id);
        logger.warn({ member }, `${member} does not answer: start it again, or replace it if its disk is lost`);
      } else if (contactAt >= now - electionTimeout && this.#silent.delete(id)) {
        logger.info({ member }, `${member} answers again`);
      }
    }
    for (const id of this.#silent) if (!progress.some((peer) => peer.id === id)) this.#silent.delete(id);
  }
}
