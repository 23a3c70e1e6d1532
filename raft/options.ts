import type { Configuration, Member } from './config.ts';
import type { ChainOf, MemberId } from './types.ts';

/** Options of a core. Times are in milliseconds. */
export interface CoreOptions {
  readonly self: MemberId;
  readonly chainOf: ChainOf;
  /** Seed of the election jitter: any 32-bit integer. */
  readonly seed: number;
  readonly heartbeatInterval: number;
  /**
   * A follower waits between one and two election timeouts. A leader refuses proposals after half of one without a
   * quorum.
   */
  readonly electionTimeout: number;
  /**
   * For how long after `disk-stalled` a leader stays if nobody can replace it. It must not stay for ever, because its volume may
   * have been given to another process.
   */
  readonly stallTolerance: number;
  readonly limits: CoreLimits;
  /**
   * Which of the voters that a joint configuration removes stay as learners. It must depend on nothing else, because any
   * leader may complete the change. Default: none.
   */
  readonly demotedIn?: ((joint: Configuration) => readonly Member[]) | undefined;
}

export interface CoreLimits {
  readonly appendEntriesMax: number;
  readonly appendBytesMax: number;
  readonly inflightMessagesMax: number;
  readonly inflightBytesMax: number;
  /** Maximum payload bytes of uncommitted entries. If there are none, a proposal of any size is accepted. */
  readonly uncommittedBytesMax: number;
  readonly uncommittedEntriesMax: number;
}

export const defaultCoreLimits: CoreLimits = {
  appendEntriesMax: 256,
  appendBytesMax: 256 * 1024,
  inflightMessagesMax: 64,
  inflightBytesMax: 4 * 1024 * 1024,
  uncommittedBytesMax: 32 * 1024 * 1024,
  uncommittedEntriesMax: 65_536,
};
