import { isDeepStrictEqual } from 'node:util';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Append, Entry, Message } from '../../../raft/index.ts';
import { decodeCompact, encodeCompact } from '../../../src/transport/bulk/compact-frames.ts';
import { headerBytes } from '../../../src/transport/bulk/frames.ts';
import { messageToValue, valueToMessage } from '../../../src/transport/codec/raft-messages.ts';

const ends = { peer: 'a@1', self: 'b@1' };
const envelope = { from: ends.peer, to: ends.self, term: 3, request: 4 };
const entry: Entry = { index: 8, term: 3, kind: 'commands', payload: Uint8Array.of(1, 2), chain: 5 };
const append: Append = { kind: 'append', ...envelope, prevIndex: 7, prevTerm: 3, entries: [entry], commit: 6 };
const reply: Message = { kind: 'append-reply', ...envelope, accepted: true, match: 8 };

const count = fc.oneof(fc.nat(), fc.maxSafeNat(), fc.constantFrom(2 ** 31, 2 ** 32, Number.MAX_SAFE_INTEGER));
const messages: fc.Arbitrary<Message> = fc.oneof(
  fc.record({ term: count, request: count, match: count }).map((fields) => ({ ...reply, ...fields })),
  fc
    .tuple(
      count,
      count,
      count,
      count,
      count.filter((index) => index > 1),
      fc.option(fc.nat(3_000)),
    )
    .map(([term, request, commit, chain, index, bytes]) => ({
      ...append,
      term,
      request,
      commit,
      prevIndex: index - 1,
      prevTerm: term,
      entries: bytes === null ? [] : [{ ...entry, index, term, chain, payload: new Uint8Array(bytes).fill(bytes) }],
    })),
);

describe('a compact frame', () => {
  it('keeps its layout', () => {
    const words = (message: Message) =>
      encodeCompact(message, 100)
        ?.toString('hex')
        .replace(/0{12}(?!0)/g, ' ');

    expect(words(reply)).toBe('00000018074008 4010 4020 ');
    expect(words({ ...append, entries: [] })).toBe('00000020074008 4010 401c 4018 ');
    expect(words({ ...append, entries: [{ ...entry, payload: Uint8Array.of(0xab) }] })).toBe(
      '00000029074008 4010 401c 4018 4014 ab',
    );
  });

  it('round-trips its message, unaffected by buffer reuse or later messages', async () => {
    const roundTrip = (message: Message) => {
      const frame = encodeCompact(message, 4_000) ?? Buffer.alloc(0);
      const decoded = decodeCompact(frame.subarray(headerBytes), ends, message.kind === 'append-reply');
      frame.fill(0);
      return decoded;
    };

    await fc.assert(
      fc.property(fc.array(messages), (all) => {
        expect(
          isDeepStrictEqual(
            all.map(roundTrip),
            all.map((value) => ({ ok: true, value })),
          ),
        ).toBe(true);
      }),
    );
  });

  it.each<[string, Message]>([
    ['the first append of a term', { ...append, prevTerm: 2 }],
    ['several entries', { ...append, entries: [entry, { ...entry, index: 9 }] }],
    ['a configuration', { ...append, entries: [{ ...entry, kind: 'configuration' }] }],
    ['an entry of another term', { ...append, entries: [{ ...entry, term: 4 }] }],
    ['an entry after a gap', { ...append, entries: [{ ...entry, index: 9 }] }],
    ['a large entry', { ...append, entries: [{ ...entry, payload: new Uint8Array(61) }] }],
    [
      'a refusal',
      { kind: 'append-reply', ...envelope, accepted: false, prevIndex: 7, hintIndex: 1, hintTerm: 1, lastIndex: 1 },
    ],
  ])('is not used for %s', (_, message) => {
    expect(encodeCompact(message, 100)).toBeUndefined();
  });

  it('is refused unless its message would be valid in MessagePack, too', () => {
    const numbers = [0, -1, 0.5, 2 ** 53 - 1, 2 ** 53, Number.NaN, Number.POSITIVE_INFINITY];
    for (const message of [append, reply]) {
      const body = encodeCompact(message, 100)?.subarray(headerBytes) ?? Buffer.alloc(0);
      const bodies = Array.from({ length: body.length }, (_, length) => body.subarray(0, length));
      for (let at = 0; at + 8 <= body.length; at += 8) {
        for (const number of numbers) {
          const changed = Buffer.from(body);
          changed.writeDoubleBE(number, at);
          bodies.push(changed);
        }
      }

      const accepted = bodies.map((each) => decodeCompact(each, ends, message === reply)).filter((each) => each.ok);

      expect(accepted.map(({ value }) => valueToMessage(messageToValue(value)))).toEqual(accepted);
      expect(accepted).toHaveLength(message === reply ? 6 : 11);
    }
  });
});
