import { type MemberId, membersOf, nodeIdOf } from '../../../raft/index.ts';
import type { Duty, DutyDeps } from '../duty.ts';
import { describeMember } from '../health/faults.ts';
import type { PeerRegistry } from '../peers/peer-registry.ts';
import { hasStarted } from './member-view.ts';

interface SilenceLogDeps extends DutyDeps {
  readonly members: Pick<PeerRegistry, 'isDistrusted'>;
}

/** Silence does not tell whether a member has ended, hangs, is cut off or is refused. */
const ifEnded = 'if it is running, see "holdfast doctor". Otherwise start it again';

/** Logs when a member has not answered this leader for long, and when it answers again. */
export class SilenceLog implements Duty {
  readonly #deps: SilenceLogDeps;
  /** The members whose silence was logged. */
  readonly #silent = new Set<MemberId>();

  constructor(deps: SilenceLogDeps) {
    this.#deps = deps;
  }

  sweep(now: number): void {
    const { status, logger, health, thresholds } = this.#deps;
    const { progress } = status();
    for (const { id, contactAt } of progress) {
      if (now - contactAt < thresholds.loggedSilentMs && !this.#silent.has(id)) continue;
      const member = nodeIdOf(id);
      if (health.of(id).silentMs(now) >= thresholds.loggedSilentMs && !this.#silent.has(id)) {
        this.#silent.add(id);
        this.#warnOf(id);
      } else if (contactAt >= now - thresholds.silentMs && this.#silent.delete(id)) {
        logger.info({ member }, `${member} answers again`);
      }
    }
    for (const id of this.#silent) if (!progress.some((peer) => peer.id === id)) this.#silent.delete(id);
  }

  #warnOf(id: MemberId): void {
    const member = nodeIdOf(id);
    const address = membersOf(this.#deps.status().configuration).find((each) => each.id === id)?.address;
    const isReverted = this.#deps.health.of(id).progress?.reverted === true;
    const text = isReverted
      ? `${describeMember(id, { cause: 'reverted' })}, as after a start from an old copy of its disk: see "holdfast doctor"`
      : `${describeMember(id, { cause: 'silent' })} at ${address}: ${this.#remedyFor(id)}`;
    this.#deps.logger.warn({ member, address }, text);
  }

  #remedyFor(id: MemberId): string {
    const { table, options, members } = this.#deps;
    if (members.isDistrusted(nodeIdOf(id)))
      return 'it is running, but the handshake fails. Check the certificates and the ca of both nodes, and keep its disk';
    if (!hasStarted(id, table()))
      return 'start it, and if the other nodes cannot reach that address, correct its advertise option';
    if (options.founders === undefined) return `${ifEnded}, or replace it if its disk is lost`;
    return options.founders.nodeIds.includes(nodeIdOf(id))
      ? `${ifEnded}, with an empty data directory if its disk is lost`
      : 'it is not a founder, so it need not return: by default, the fleet goes on without it by itself';
  }
}
