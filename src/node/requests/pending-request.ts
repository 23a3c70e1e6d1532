import type { Command, Release } from '../../commands/index.ts';

/** A command that is sent repeatedly, with the same sequence number, until this node's own table has its outcome. */
export interface PendingRequest {
  command: Command;
  /** Higher for a request that came to this node later. */
  readonly number: number;
  /** It is not sent while this node's table is below this feature level. Default: the level of the command. */
  readonly level?: number | undefined;
  /**
   * When to send it again. `Infinity` while it waits in its lane, and once the table has the request in a queue, so that
   * only the final answer is missing.
   */
  due: number;
  attempts: number;
  /** How often a leader has put it off. Copies that have piled up during a pause of that leader count once. */
  slowDowns?: number | undefined;
  /** Whether its sender may have submitted it before, here or at another node. */
  mayBeRepeated?: boolean;
  /** When it was first sent. */
  firstSentAt?: number | undefined;
  /** When it was last sent. Undefined if that copy is known to have been refused or held back. */
  sentAt?: number | undefined;
  /** The last index of this node's log when that copy became overdue. */
  overdueAtIndex?: number | undefined;
  /** Of a cancel: its target, if that was taken out of the lane. */
  holdsBack?: PendingRequest | undefined;
  /** Of a write: the release that goes with each further copy of it. See `Gateway.submitWith`. */
  carries?: Release | undefined;
}

/** Commands for the leader, and the releases that some of them carry. */
export interface CommandBatch {
  readonly commands: readonly Command[];
  readonly carried?: ReadonlyMap<Command, Release> | undefined;
}

export function batchOf(requests: readonly PendingRequest[]): CommandBatch {
  let carried: Map<Command, Release> | undefined;
  for (const { command, carries } of requests) {
    if (carries !== undefined) carried = (carried ?? new Map()).set(command, carries);
  }
  return { commands: requests.map(({ command }) => command), carried };
}

export const pendingOf = (
  command: Command,
  number: number,
  mayBeRepeated: boolean,
  level?: number,
): PendingRequest => ({
  command,
  number,
  level,
  due: Number.POSITIVE_INFINITY,
  attempts: 0,
  slowDowns: undefined,
  mayBeRepeated,
  firstSentAt: undefined,
  sentAt: undefined,
  overdueAtIndex: undefined,
  holdsBack: undefined,
  carries: undefined,
});
