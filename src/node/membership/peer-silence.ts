import { type MemberId, membersOf, nodeIdOf } from '../../../raft/index.ts';
import type { Duty, DutyDeps } from '../duty.ts';
import { describeMember } from '../health/faults.ts';
import type { PeerRegistry } from '../peers/peer-registry.ts';
import { hasStarted } from './member-view.ts';

export interface PeerSilenceDeps extends DutyDeps {
  readonly members: Pick<PeerRegistry, 'isDistrusted'>;
}

/** Silence does not tell whether a member has ended, hangs, is cut off or is refused. */
const ifEnded = 'if it runs, see "holdfast doctor". Otherwise start it again';

/**
 * Knows how long each member has not answered this leader. Logs when that is long, and when it answers again.
 *
 * There are two measures. `sinceContactMs` decides whether the leader can count on a member now, so a member that it has not
 * heard yet is silent. `msOf` decides whether a member is dead, so only the time counts in which the leader could have heard it.
 */
export class PeerSilence implements Duty {
  readonly #deps: PeerSilenceDeps;
  /** Since when each peer has been a member while this node has led and run without a break. */
  #since: ReadonlyMap<MemberId, number> = new Map();
  #caughtUpAt: number | undefined;
  #sweptAt = 0;
  #missesMajority = false;
  /** The members whose silence was logged. */
  readonly #silent = new Set<MemberId>();

  constructor(deps: PeerSilenceDeps) {
    this.#deps = deps;
  }

  /** Whether no majority had answered for half an election timeout at the last sweep. It can be read after stepping down. */
  get missesMajority(): boolean {
    return this.#missesMajority;
  }

  /** The time since the last answer of the member. Infinite if there was none in this term, and 0 for this node itself. */
  sinceContactMs(member: MemberId, now: number): number {
    const { self, progress } = this.#deps.status();
    if (member === self) return 0;
    return now - (progress.find(({ id }) => id === member)?.contactAt ?? Number.NEGATIVE_INFINITY);
  }

  /** Whether the leader has not heard of the member for an election timeout. */
  isSilent(member: MemberId, now: number): boolean {
    return this.sinceContactMs(member, now) >= this.#deps.thresholds.silentMs;
  }

  /** Whether `isSilent` can be trusted. A new leader must first hear of all members, or wait for an election timeout. */
  knowsWhoIsSilent(now: number): boolean {
    const caughtUpAt = this.#caughtUpAt;
    if (caughtUpAt === undefined) return false;
    const { self, progress } = this.#deps.status();
    const hasWaited = now - caughtUpAt >= this.#deps.thresholds.silentMs;
    return hasWaited || progress.every(({ id, contactAt }) => id === self || contactAt >= caughtUpAt);
  }

  /** For how long the member has been silent while this leader was listening. 0 for this node itself. */
  msOf(member: MemberId, now: number): number {
    // After a stall, a request can arrive before the next sweep.
    if (this.#hasStalled(now)) return 0;
    const peer = this.#deps.status().progress.find(({ id }) => id === member);
    return peer === undefined ? 0 : now - Math.max(peer.contactAt, this.#since.get(member) ?? now);
  }

  caughtUp(now: number): void {
    this.#caughtUpAt = now;
  }

  sweep(now: number): void {
    const { status, logger, thresholds } = this.#deps;
    const { progress, configuration } = status();
    const hasStalled = this.#hasStalled(now);
    this.#sweptAt = now;
    this.#since = new Map(progress.map(({ id }) => [id, hasStalled ? now : (this.#since.get(id) ?? now)]));
    const heard = configuration.voters.filter(({ id }) => this.msOf(id, now) < thresholds.majoritySilentMs);
    this.#missesMajority = heard.length <= configuration.voters.length / 2;
    for (const { id, contactAt } of progress) {
      const member = nodeIdOf(id);
      if (this.msOf(id, now) >= thresholds.loggedSilentMs && !this.#silent.has(id)) {
        this.#silent.add(id);
        this.#warnOf(id);
      } else if (contactAt >= now - thresholds.silentMs && this.#silent.delete(id)) {
        logger.info({ member }, `${member} answers again`);
      }
    }
    for (const id of this.#silent) if (!progress.some((peer) => peer.id === id)) this.#silent.delete(id);
  }

  #hasStalled(now: number): boolean {
    return now - this.#sweptAt > this.#deps.thresholds.ownStallMs;
  }

  #warnOf(id: MemberId): void {
    const member = nodeIdOf(id);
    const address = membersOf(this.#deps.status().configuration).find((each) => each.id === id)?.address;
    const isReverted = this.#deps.status().progress.some((peer) => peer.id === id && peer.reverted);
    const text = isReverted
      ? `${describeMember(id, { cause: 'reverted' })}, as after a start from an old copy of its disk: see "holdfast doctor"`
      : `${describeMember(id, { cause: 'silent' })} at ${address}: ${this.#remedyFor(id)}`;
    this.#deps.logger.warn({ member, address }, text);
  }

  #remedyFor(id: MemberId): string {
    const { table, options, members } = this.#deps;
    if (members.isDistrusted(nodeIdOf(id)))
      return 'it runs, but the handshake fails. Check the certificates and the ca of both nodes, and keep its disk';
    if (!hasStarted(id, table()))
      return 'start it, and if the other nodes cannot reach that address, correct its advertise';
    if (options.founders === undefined) return `${ifEnded}, or replace it if its disk is lost`;
    return options.founders.nodeIds.includes(nodeIdOf(id))
      ? `${ifEnded}, with an empty data directory if its disk is lost`
      : 'it is no founder, so it need not return: by default, the fleet goes on without it by itself';
  }
}
