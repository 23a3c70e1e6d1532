import type { MemberId } from '../../../raft/index.ts';
import type { SessionId } from '../../commands/index.ts';
import type { Packet, Value } from '../../transport/index.ts';
import { isPositive } from '../integers.ts';

/** A session whose connection has ended. `serial` tells this end from earlier and later ones at the same node. */
export type Disconnect = readonly [session: SessionId, serial: number];

/** From the leader: which of these sessions are attached to you? */
export interface RollCallRequest {
  readonly kind: 'roll-call';
  readonly id: number;
  readonly sessions: readonly SessionId[];
}

export interface RollCallReply {
  readonly kind: 'roll-call-reply';
  readonly id: number;
  readonly attached: readonly SessionId[];
  /** The members to which the sender has a connection. */
  readonly linked: readonly MemberId[];
}

/** What members tell each other to find disconnected processes. Only from `absenceLevel` on. */
export type PresenceMessage =
  /** To the leader. It is repeated until the leader acknowledges it. */
  | { readonly kind: 'disconnects'; readonly disconnects: readonly Disconnect[] }
  | { readonly kind: 'disconnect-acks'; readonly disconnects: readonly Disconnect[] }
  | RollCallRequest
  | RollCallReply;

/** `to` may be this node. The message can be lost, and never arrives within the call. */
export type SendPresence = (to: MemberId, message: PresenceMessage) => void;

export function presencePacket(message: PresenceMessage): Packet {
  const isReply = message.kind === 'disconnect-acks' || message.kind === 'roll-call-reply';
  return { kind: 'forward', isReply, body: bodyOf(message) };
}

/** Undefined if the tuple is no valid message. */
export function parsePresence([kind, first, second, third]: readonly unknown[]): PresenceMessage | undefined {
  if (kind === 'disconnects' || kind === 'disconnect-acks') {
    return isListOf(first, isDisconnect) ? { kind, disconnects: first } : undefined;
  }
  if (!isPositive(first) || !isListOf(second, isPositive)) return undefined;
  if (kind === 'roll-call') return { kind, id: first, sessions: second };
  if (kind !== 'roll-call-reply' || !isListOf(third, (member) => typeof member === 'string')) return undefined;
  return { kind, id: first, attached: second, linked: third };
}

function bodyOf(message: PresenceMessage): Value {
  if (message.kind === 'roll-call') return [message.kind, message.id, message.sessions];
  if (message.kind === 'roll-call-reply') return [message.kind, message.id, message.attached, message.linked];
  return [message.kind, message.disconnects];
}

const isDisconnect = (value: unknown): value is Disconnect => isListOf(value, isPositive) && value.length === 2;

const isListOf = <T>(value: unknown, isItem: (item: unknown) => item is T): value is readonly T[] =>
  Array.isArray(value) && value.every(isItem);
