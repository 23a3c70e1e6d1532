import type { MemberId } from '../../../raft/index.ts';
import type { Packet } from '../transport.ts';

/** The two members that a stream connects. */
export interface Ends {
  readonly peer: MemberId;
  readonly self: MemberId;
}

/**
 * Verifies that a message names the two members that its stream connects. Returns a description of the mistake, or
 * undefined. Without this check, a member could vote in the name of another.
 */
export function addressingError(packet: Packet, ends: Ends): string | undefined {
  if (packet.kind !== 'raft') return undefined;
  const { kind, from, to } = packet.message;
  if (from !== ends.peer) return `a ${kind} names ${from} as its sender`;
  if (to !== ends.self) return `a ${kind} is addressed to ${to}, not to this node`;
  return undefined;
}
