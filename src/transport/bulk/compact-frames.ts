/**
 * Fixed layouts for the messages of an ordinary commit, which are much cheaper to write and read than MessagePack.
 * Sender and receiver are those of the connection. All other messages use `append` frames.
 */

import type { Append, AppendReply, Entry, Message } from '../../../raft/index.ts';
import { pooledCopy } from '../../platform/index.ts';
import { type Decoded, reading, refuse } from '../codec/message-fields.ts';
import type { Ends } from '../codec/sender-check.ts';
import { allocateFrame, headerBytes } from './frames.ts';

/** Offsets in the body. Each number is a double. An append without an entry ends before `chain`. */
const appendAt = { term: 0, request: 8, prevIndex: 16, commit: 24, chain: 32, payload: 40 } as const;
const replyAt = { term: 0, request: 8, match: 16, end: 24 } as const;

/** The whole frame; undefined if the message has no compact form whose body is at most `bytesMax` long. */
export function encodeCompact(message: Message, bytesMax: number): Buffer | undefined {
  if (message.kind === 'append') return encodeAppend(message, bytesMax);
  if (message.kind !== 'append-reply' || !message.accepted) return undefined;
  const frame = allocateFrame('compact', replyAt.end);
  writeCount(frame, replyAt.term, message.term);
  writeCount(frame, replyAt.request, message.request);
  writeCount(frame, replyAt.match, message.match);
  return frame;
}

/** Decodes the body of a frame that arrived from `ends.peer`. The result shares no memory with it. Never throws. */
export const decodeCompact = (body: Buffer, ends: Ends, isReply: boolean): Decoded<Message> =>
  reading(() => (isReply ? readReply(body, ends) : readAppend(body, ends)));

function encodeAppend(append: Append, bytesMax: number): Buffer | undefined {
  const { term, prevIndex, entries } = append;
  if (append.prevTerm !== term || entries.length > 1) return undefined;
  const entry = entries.at(0);
  if (entry !== undefined && (entry.kind !== 'commands' || entry.term !== term || entry.index !== prevIndex + 1)) {
    return undefined;
  }
  const length = entry === undefined ? appendAt.chain : appendAt.payload + entry.payload.length;
  if (length > bytesMax) return undefined;
  const frame = allocateFrame('compact', length);
  writeCount(frame, appendAt.term, term);
  writeCount(frame, appendAt.request, append.request);
  writeCount(frame, appendAt.prevIndex, prevIndex);
  writeCount(frame, appendAt.commit, append.commit);
  if (entry === undefined) return frame;
  writeCount(frame, appendAt.chain, entry.chain);
  frame.set(entry.payload, headerBytes + appendAt.payload);
  return frame;
}

function readAppend(body: Buffer, { peer, self }: Ends): Append {
  const hasEntry = body.length >= appendAt.payload;
  if (!hasEntry && body.length !== appendAt.chain) refuse(`a compact append of ${body.length} bytes`);
  const term = readCount(body, appendAt.term);
  const request = readCount(body, appendAt.request);
  const prevIndex = readCount(body, appendAt.prevIndex);
  const commit = readCount(body, appendAt.commit);
  if (prevIndex === 0 && term !== 0) refuse(`append: nothing at index 0 has term ${term}`);
  const entries = hasEntry ? [readEntry(body, checked(prevIndex + 1), term)] : [];
  return { kind: 'append', from: peer, to: self, term, request, prevIndex, prevTerm: term, entries, commit };
}

function readEntry(body: Buffer, index: number, term: number): Entry {
  const payload = pooledCopy(body.subarray(appendAt.payload));
  return { index, term, kind: 'commands', payload, chain: readCount(body, appendAt.chain) };
}

function readReply(body: Buffer, { peer, self }: Ends): AppendReply {
  if (body.length !== replyAt.end) refuse(`a compact reply of ${body.length} bytes`);
  const term = readCount(body, replyAt.term);
  const request = readCount(body, replyAt.request);
  const match = readCount(body, replyAt.match);
  return { kind: 'append-reply', from: peer, to: self, term, accepted: true, request, match };
}

const writeCount = (frame: Buffer, at: number, value: number): void =>
  void frame.writeDoubleBE(value, headerBytes + at);

const readCount = (body: Buffer, at: number): number => checked(body.readDoubleBE(at));

function checked(value: number): number {
  if (!Number.isSafeInteger(value) || value < 0) refuse(`a compact frame has ${value} instead of a count`);
  // V8 would keep a double in every object that the number reaches, and allocate memory for each.
  return value <= 0x7fff_ffff ? value | 0 : value;
}
