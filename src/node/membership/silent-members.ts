import { type CoreStatus, type MemberId, membersOf, nodeIdOf } from '../../../raft/index.ts';
import type { Logger } from '../../platform/index.ts';

interface SilentMembersDeps {
  readonly status: () => CoreStatus;
  readonly logger: Logger;
  readonly electionTimeout: number;
  /** Whether the cluster has recorded a start of this member, so that it was reached once. */
  readonly hasStarted: (member: MemberId) => boolean;
  /** Whether the cluster replaces lost disks by itself. */
  readonly isFleet: () => boolean;
}

/** A restart takes less time, in milliseconds. */
const silenceMsMax = 5_000;

/** Knows how long each member has not answered this leader. Logs when that is long, and when it answers again. */
export class SilentMembers {
  readonly #deps: SilentMembersDeps;
  /** Since when each peer has been a member while this node has led and run without a break. Silence counts from then on. */
  #since: ReadonlyMap<MemberId, number> = new Map();
  #sweptAt = 0;
  readonly #silent = new Set<MemberId>();

  constructor(deps: SilentMembersDeps) {
    this.#deps = deps;
  }

  /** For how many milliseconds the member has been silent. 0 for this node itself, and if it does not lead. */
  msOf(member: MemberId, now: number): number {
    const peer = this.#deps.status().progress.find(({ id }) => id === member);
    return peer === undefined ? 0 : now - Math.max(peer.contactAt, this.#since.get(member) ?? now);
  }

  /** Call it once per heartbeat interval, before the sweeps that use `msOf`. */
  sweep(now: number): void {
    const { status, logger, electionTimeout } = this.#deps;
    const { leads, progress } = status();
    const hasStalled = now - this.#sweptAt > electionTimeout;
    this.#sweptAt = now;
    if (!leads) {
      if (this.#since.size > 0) this.#since = new Map();
      this.#silent.clear();
      return;
    }
    this.#since = new Map(progress.map(({ id }) => [id, hasStalled ? now : (this.#since.get(id) ?? now)]));
    for (const { id, contactAt } of progress) {
      const member = nodeIdOf(id);
      if (this.msOf(id, now) >= Math.max(silenceMsMax, 2 * electionTimeout) && !this.#silent.has(id)) {
        this.#silent.add(id);
        this.#warnOf(id);
      } else if (contactAt >= now - electionTimeout && this.#silent.delete(id)) {
        logger.info({ member }, `${member} answers again`);
      }
    }
    for (const id of this.#silent) if (!progress.some((peer) => peer.id === id)) this.#silent.delete(id);
  }

  #warnOf(id: MemberId): void {
    const member = nodeIdOf(id);
    const address = membersOf(this.#deps.status().configuration).find((each) => each.id === id)?.address;
    this.#deps.logger.warn({ member, address }, `${member} does not answer at ${address}: ${this.#remedyFor(id)}`);
  }

  #remedyFor(id: MemberId): string {
    const { hasStarted, isFleet } = this.#deps;
    if (!hasStarted(id)) return 'start it, and if the other nodes cannot reach that address, correct its advertise';
    if (isFleet()) return 'start it again, with an empty data directory if its disk is lost';
    return 'start it again, or replace it if its disk is lost';
  }
}
