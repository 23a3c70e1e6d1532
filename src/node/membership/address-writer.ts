import type { CoreStatus, Member, MemberId, ProposalAnswer } from '../../../raft/index.ts';

export interface AddressWriterDeps {
  /** Members that have been met at other addresses than those in the configuration. */
  moved(): readonly { readonly member: MemberId; readonly address: string }[];
  /** Whether the lock table has recorded a start of this member. */
  hasStarted(member: MemberId): boolean;
  /** Proposes the new address. Returns the id under which `answered` is called. */
  write(member: Member): number;
}

/** How long to wait between two changes of one member's address, in milliseconds. Doubled after each change. */
const pauseMs = { min: 1_000, max: 30_000 };

/** After this many of its pauses without a change, the next pause of a member is the minimum again. */
const backoffResetFactor = 10;

interface Written {
  readonly at: number;
  readonly pauseMs: number;
}

/** Lets the leader write the new addresses of moved members into the configuration, one at a time. */
export class AddressWriter {
  readonly #deps: AddressWriterDeps;
  readonly #written = new Map<MemberId, Written>();
  #asked: { readonly id: number; readonly member: MemberId; readonly at: number } | undefined;

  constructor(deps: AddressWriterDeps) {
    this.#deps = deps;
  }

  /** Call it once per heartbeat interval. */
  sweep(status: CoreStatus, now: number): void {
    const isSettled = status.leads && status.configIndex <= status.commitIndex;
    if (!isSettled || this.#asked !== undefined) return;
    const next = this.#deps.moved().find(({ member }) => this.#mayWrite(member, now));
    // A first member that has not joined yet needs the configuration of index 0, which nodes offer only while it is the
    // newest.
    if (next === undefined || !status.configuration.voters.every(({ id }) => this.#deps.hasStarted(id))) return;
    const { member, address } = next;
    this.#asked = { id: this.#deps.write({ id: member, address }), member, at: now };
  }

  answered(answer: ProposalAnswer): void {
    if (this.#asked === undefined || answer.id !== this.#asked.id) return;
    const { member, at } = this.#asked;
    this.#asked = undefined;
    if (answer.kind === 'accepted') this.#written.set(member, { at, pauseMs: this.#nextPause(member, at) });
  }

  /** Limits how fast a member that alternates between two addresses can fill the log. */
  #mayWrite(member: MemberId, now: number): boolean {
    const last = this.#written.get(member);
    return last === undefined || now - last.at >= last.pauseMs;
  }

  #nextPause(member: MemberId, now: number): number {
    const last = this.#written.get(member);
    if (last === undefined || now - last.at >= last.pauseMs * backoffResetFactor) return pauseMs.min;
    return Math.min(last.pauseMs * 2, pauseMs.max);
  }
}
