import { Metadata } from '@grpc/grpc-js';
import type { NamedLeader, Refused } from '../transport.ts';
import { decodeLeader, encodeLeader } from './handshake.ts';

/** Earlier releases end a stream whose refusal has a further field, but they ignore unknown headers. */
const header = 'holdfast-leader-bin';
const termHeader = 'holdfast-leader-term';

/** The headers that go before a refusal. Undefined if it needs none. */
export function headersBefore({ leader, leaderTerm }: Refused): Metadata | undefined {
  if (leader === undefined && leaderTerm === undefined) return undefined;
  const headers = new Metadata();
  if (leader !== undefined) headers.set(header, encodeLeader(leader));
  if (leaderTerm !== undefined) headers.set(termHeader, String(leaderTerm));
  return headers;
}

/** The leader that the other side names before a refusal. Undefined if it names none, or nothing valid. */
export function leaderIn(headers: Metadata): NamedLeader | undefined {
  const [value] = headers.get(header);
  return Buffer.isBuffer(value) ? decodeLeader(value) : undefined;
}

/** The term in which the other side says that it leads. Undefined if it names none, or nothing valid. */
export function leaderTermIn(headers: Metadata): number | undefined {
  const [value] = headers.get(termHeader);
  return typeof value === 'string' && /^[1-9]\d{0,14}$/.test(value) ? Number(value) : undefined;
}
