import * as fc from 'fast-check';
import { pack } from 'msgpackr';
import { expect, it } from 'vitest';
import { readMsgpack } from '../../src/platform/index.ts';
import { anyText } from '../formats/any-text.ts';

it('reads exactly the text that was written', async () => {
  await fc.assert(fc.property(anyText, (text) => void expect(readMsgpack(pack(text))).toBe(text)));
});

it.each([0, 20, 100, 70_000])('keeps a byte-order mark before %i characters', (length) => {
  const text = `\uFEFF${'x'.repeat(length)}`;

  expect(readMsgpack(pack(text))).toBe(text);
});

it('reads the numbers at the limits of each size', () => {
  const limits = [5, 7, 8, 15, 16, 31, 32, 53].flatMap((bits) => [2 ** bits, -(2 ** bits)]);
  const numbers = limits.flatMap((limit) => [limit - 1, limit, limit + 1, limit + 0.5]);

  expect(readMsgpack(pack(numbers))).toEqual(numbers);
});

it.each([15, 16, 255, 256, 65_535, 65_536])('reads an array and binary data of length %i', (length) => {
  const value = [Array.from({ length }, () => null), new Uint8Array(length).fill(7)];

  expect(JSON.stringify(readMsgpack(pack(value)))).toBe(JSON.stringify(value));
});

it.each(['ddffffffff', 'dbffffffff', 'c6ffffffff', 'dcffff'.repeat(10)])('refuses the length in %s at once', (hex) => {
  expect(() => readMsgpack(Buffer.from(hex, 'hex'))).toThrow('ends early');
});
