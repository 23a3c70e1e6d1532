import { nextCrc, polynomial } from './crc32c.ts';

/** Maximum length of a range: one block of LevelDB's log format. */
const rangeBytesMax = 32 * 1024;

/** The polynomial 1. All polynomials in this file are in reflected form. */
const one = 0x80000000;

/** `x` to the power of 8n, by n. Multiplying a checksum by it has the effect of appending n zero bytes. */
const powers = makePowers();

function makePowers(): Uint32Array {
  const all = new Uint32Array(rangeBytesMax + 1);
  let power = one;
  for (let length = 0; length <= rangeBytesMax; length += 1) {
    all[length] = power;
    power = nextCrc(power, 0);
  }
  return all;
}

/**
 * Computes CRC-32C checksums of many ranges within one section of bytes, each in constant time. Computing overlapping
 * ranges separately could take quadratic time on maliciously crafted data.
 */
export class RangeSums {
  readonly #start: number;
  /** The checksum of all bytes before each position, with an initial value of zero. */
  readonly #prefixes: Uint32Array;

  constructor(bytes: Uint8Array, start: number, end: number) {
    this.#start = start;
    this.#prefixes = new Uint32Array(end - start + 1);
    let crc = 0;
    for (let place = 0; place < end - start; place += 1) {
      crc = nextCrc(crc, bytes[start + place] ?? 0);
      this.#prefixes[place + 1] = crc;
    }
  }

  /** The CRC-32C from `from` to `to`, as offsets in the original bytes. The range must not be longer than a block. */
  crc32c(from: number, to: number): number {
    const before = this.#prefixes[from - this.#start] ?? 0;
    const upTo = this.#prefixes[to - this.#start] ?? 0;
    // CRCs are linear: the prefix before the range, and the initial value of ones, are shifted by the length of the
    // range and removed.
    const moved = product(~before >>> 0, powers[to - from] ?? 0);
    return ~(moved ^ upTo) >>> 0;
  }
}

/** The product of two polynomials, modulo the CRC-32C polynomial. */
function product(left: number, right: number): number {
  let sum = 0;
  let factor = right;
  for (let bits = left | 0; bits !== 0; bits <<= 1) {
    if (bits < 0) sum ^= factor;
    factor = factor & 1 ? (factor >>> 1) ^ polynomial : factor >>> 1;
  }
  return sum;
}
