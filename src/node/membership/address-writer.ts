import type { MemberId } from '../../../raft/index.ts';
import { type BackoffRange, backoffMs } from '../../platform/index.ts';
import type { Duty } from '../duty.ts';
import type { MembershipDeps } from './member-proposals.ts';
import { hasStarted } from './member-view.ts';

/** Writes the new addresses of moved members into the configuration, one at a time. */
export class AddressWriter implements Duty {
  readonly #deps: MembershipDeps;
  readonly #pauses: AddressPauses;
  #isAsked = false;

  constructor(deps: MembershipDeps, pauses: AddressPauses) {
    this.#deps = deps;
    this.#pauses = pauses;
  }

  sweep(now: number): void {
    const { status, table, members, proposeChange } = this.#deps;
    const { configIndex, commitIndex, configuration } = status();
    if (configIndex > commitIndex || this.#isAsked) return;
    const next = members.moved().find(({ member }) => this.#pauses.isOver(member, now));
    // A first member that has not joined yet needs the configuration of index 0, which nodes offer only while it is the
    // newest.
    if (next === undefined || !configuration.voters.every(({ id }) => hasStarted(id, table()))) return;
    const { member, address } = next;
    this.#isAsked = true;
    proposeChange({ kind: 'update-address', member: { id: member, address } }, (answer) => {
      this.#isAsked = false;
      if (answer.kind === 'accepted') this.#pauses.begin(member, now);
    });
  }
}

/** How long to wait between two changes of one member's address. Doubled after each change. */
const pauses: BackoffRange = { minMs: 1_000, maxMs: 30_000 };

/** After this many of its pauses without a change, the next pause of a member is the minimum again. */
const backoffResetFactor = 10;

/** Limits how fast a member that alternates between two addresses can fill the log, also across the terms of this node. */
export class AddressPauses {
  readonly #last = new Map<MemberId, { readonly at: number; readonly steps: number }>();

  isOver(member: MemberId, now: number): boolean {
    const last = this.#last.get(member);
    return last === undefined || now - last.at >= backoffMs(pauses, last.steps);
  }

  /** The address of the member was changed. */
  begin(member: MemberId, now: number): void {
    const last = this.#last.get(member);
    const isRecent = last !== undefined && now - last.at < backoffMs(pauses, last.steps) * backoffResetFactor;
    this.#last.set(member, { at: now, steps: isRecent ? last.steps + 1 : 0 });
  }
}
