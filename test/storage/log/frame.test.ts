import { describe, expect, it } from 'vitest';
import { decodeFrame, encodeFrame, erasureOf, sectorBytes, tornBytes } from '../../../storage/log/frame.ts';

const previous = 0x1234_5678;
const counting = (length: number): Buffer => Buffer.from(new Uint8Array(length).map((_, at) => at * 7 + 1));
const frameOf = (content: Buffer, after = previous): ReturnType<typeof encodeFrame> =>
  encodeFrame({ length: content.length, write: (into) => into.set(content) }, after);

/** What a reader makes of `bytes` at the end of a log. */
function readAs(bytes: Buffer, content: Buffer): string {
  const rest = Buffer.concat([bytes], bytes.length + 2 * sectorBytes);
  const frame = decodeFrame(rest, previous);
  if (frame !== undefined) return frame.content.equals(content) ? 'whole' : 'wrong';
  return tornBytes(rest, previous) === 'damaged' ? 'damaged' : 'torn';
}

it('a frame of any length is read as it was written', () => {
  const contents = Array.from({ length: 1_600 }, (_, at) => counting(at + 1));

  expect(new Set(contents.map((content) => readAs(frameOf(content).bytes, content)))).toEqual(new Set(['whole']));
});

describe.each([
  ['one sector', counting(100)],
  ['several sectors', counting(1_100)],
  ['zeros', Buffer.alloc(1_100)],
])('the newest frame, of %s,', (_, content) => {
  const { bytes, checksum } = frameOf(content);
  const results = (count: number, change: (copy: Buffer, turn: number) => unknown): readonly string[] => {
    const found = Array.from({ length: count }, (_none, turn) => {
      const copy = Buffer.from(bytes);
      change(copy, turn);
      return readAs(copy, content);
    });
    return [...new Set(found)].sort();
  };

  it('is never mistaken for torn after a flipped bit', () => {
    const flip = (copy: Buffer, bit: number): number =>
      copy.writeUInt8(copy.readUInt8(bit >> 3) ^ (1 << (bit % 8)), bit >> 3);

    expect(results(8 * bytes.length, flip)).toEqual(['damaged', 'whole']);
  });

  it('is never mistaken for damaged, wherever its write ends', () => {
    expect(results(bytes.length, (copy, at) => copy.fill(0, at))).toEqual(['torn', 'whole']);
  });

  it('is never mistaken for damaged, whichever sectors are missing', () => {
    const sectors = bytes.length / sectorBytes;
    const lose = (copy: Buffer, set: number): void => {
      for (let at = 0; at < sectors; at += 1)
        if ((set >> at) & 1) copy.fill(0, at * sectorBytes, (at + 1) * sectorBytes);
    };

    expect(results(2 ** sectors, lose)).toEqual(['torn', 'whole']);
  });

  it('is never mistaken for damaged while it is erased, wherever that write ends', () => {
    const torn = Buffer.from(bytes).fill(0, bytes.length - sectorBytes + 50);
    const erasure = erasureOf(torn);
    const erase = (copy: Buffer, end: number): void => {
      torn.copy(copy);
      erasure.copy(copy, 0, 0, end);
    };

    expect(results(bytes.length + 1, erase)).toEqual(['torn']);
    expect(tornBytes(erasure, previous)).toBe(0);
  });

  it('is damaged if it has moved, or if it is gone although a later one exists', () => {
    const gone = Buffer.alloc(bytes.length);

    expect(readAs(Buffer.concat([gone, bytes.subarray(0, sectorBytes)]), content)).toBe('damaged');
    expect(readAs(Buffer.concat([gone, frameOf(content, checksum).bytes]), content)).toBe('damaged');
  });
});
