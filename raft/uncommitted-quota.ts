import type { Refusal } from './effects.ts';
import { violation } from './invariant.ts';
import type { RaftState } from './raft-state.ts';
import type { LogIndex } from './types.ts';

/** Limits the uncommitted entries of a leader. Only the payloads of `commands` entries count. */
export class UncommittedQuota {
  readonly #state: RaftState;
  /** The payload bytes of the entries that `#proposals` counts. It is 0 whenever everything is committed. */
  #bytes = 0;
  /** The number of `commands` entries above the commit index, including those of earlier terms. */
  #proposals = 0;

  constructor(state: RaftState) {
    this.#state = state;
    this.#count(state.log.last.index, 1);
  }

  /**
   * Why a proposal of `bytes` is refused; undefined if it is accepted. It always is when no other proposal is
   * uncommitted.
   */
  refusal(bytes: number): Refusal | undefined {
    const { uncommittedBytesMax, uncommittedEntriesMax } = this.#state.options.limits;
    if (this.#proposals === 0) return undefined;
    const isFull = this.#bytes + bytes > uncommittedBytesMax || this.#proposals >= uncommittedEntriesMax;
    return isFull ? 'overloaded' : undefined;
  }

  /** A proposal of `bytes` was appended. */
  added(bytes: number): void {
    this.#bytes += bytes;
    this.#proposals += 1;
  }

  /** Called just before everything up to `index` is committed. */
  committed(index: LogIndex): void {
    this.#count(index, -1);
    const isEmpty = this.#bytes === 0 && this.#proposals === 0;
    const isSound = index < this.#state.log.last.index ? this.#bytes >= 0 && this.#proposals >= 0 : isEmpty;
    if (!isSound) violation(`${this.#proposals} proposals of ${this.#bytes} bytes count as uncommitted after ${index}`);
  }

  #count(to: LogIndex, sign: 1 | -1): void {
    const { commit, log } = this.#state;
    for (let index = commit + 1; index <= to; index++) {
      const entry = log.at(index);
      if (entry?.kind !== 'commands') continue;
      this.#bytes += sign * entry.payload.length;
      this.#proposals += sign;
    }
  }
}
