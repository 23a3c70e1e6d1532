import type { Member, MemberId } from '../../../raft/index.ts';
import type { MembershipDeps } from './member-proposals.ts';

/** Finds out which other voters are about to stop. */
export class StoppingVoters {
  readonly #deps: MembershipDeps;
  readonly #unanswered = new Set<MemberId>();
  #last: { readonly id: MemberId; readonly at: number } | undefined;

  constructor(deps: MembershipDeps) {
    this.#deps = deps;
  }

  /** One of these voters that has lately said that it is about to stop. */
  findIn(voters: readonly Member[], now: number): Member | undefined {
    const last = this.#last;
    if (last === undefined || now - last.at >= this.#deps.thresholds.stoppingMs) return undefined;
    return voters.find(({ id }) => id === last.id);
  }

  /** Asks those of these voters that are connected and owe no answer. */
  ask(voters: readonly Member[]): void {
    const { health, askPeer, clock } = this.#deps;
    for (const { id } of voters) {
      if (!health.of(id).isConnected || this.#unanswered.has(id)) continue;
      this.#unanswered.add(id);
      askPeer(id, { kind: 'is-stopping' }, (answer) => {
        this.#unanswered.delete(id);
        if (!answer.ok && answer.failure.code === 'SHUTTING_DOWN') this.#last = { id, at: clock.now() };
      });
    }
  }
}
