import type { CoreStatus, MemberId } from '../../../raft/index.ts';
import { type BackoffRange, backoffMs } from '../../platform/index.ts';
import type { ProcessAddress } from './peer-addresses.ts';

interface Report {
  readonly run: number;
  readonly leader: MemberId;
  readonly dueAt: number;
  /** How often it was reported. */
  readonly count: number;
}

/**
 * How long a moved member must have been known before it is reported, in milliseconds. By then the leader has usually
 * met it too. Doubled after each report.
 */
const pauses: BackoffRange = { minMs: 250, maxMs: 60_000 };

/**
 * Decides what a follower reports to the leader: members that it has met at other addresses than those in the
 * configuration. The leader then connects to them there. Two members that moved at the same time may be unable to find
 * each other, while this follower knows both.
 */
export class AddressReports {
  readonly #reports = new Map<MemberId, Report>();

  /** The reports to send now. Call it once per heartbeat interval. */
  due({ role, leader, self }: CoreStatus, moved: readonly ProcessAddress[], now: number): readonly ProcessAddress[] {
    if (moved.length === 0 && this.#reports.size === 0) return moved;
    const isGone = (member: MemberId): boolean => !moved.some((process) => process.member === member);
    for (const member of this.#reports.keys()) if (isGone(member)) this.#reports.delete(member);
    if (leader === undefined || role === 'leader') return [];
    return moved.filter(({ member, run }) => {
      // The leader knows its own address, and this node's own as well, because the two are connected.
      if (member === self || member === leader) return false;
      const last = this.#reports.get(member);
      const isSame = last?.run === run && last.leader === leader;
      if (isSame && now < last.dueAt) return false;
      const count = isSame ? last.count + 1 : 0;
      this.#reports.set(member, { run, leader, dueAt: now + backoffMs(pauses, count), count });
      return isSame;
    });
  }
}
