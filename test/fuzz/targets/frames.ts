import { deepStrictEqual } from 'node:assert';
import { decodeCompact } from '../../../src/transport/bulk/compact-frames.ts';
import { FrameReader, headerBytes } from '../../../src/transport/bulk/frames.ts';
import { decodeValue, encodeValue } from '../../../src/transport/codec/msgpack.ts';
import { defaultTransportLimits } from '../../../src/transport/limits.ts';
import { decodeFrame, encodeFrame, sectorBytes, tornBytes } from '../../../storage/log/frame.ts';
import { joined, piecesOf, type Target, wireSeeds } from '../parser.ts';

const ends = { peer: 'a@1', self: 'b@2' };

function read(arrivals: readonly Buffer[]): {
  readonly found: readonly string[];
  readonly mistake: string | undefined;
} {
  const reader = new FrameReader(defaultTransportLimits.messageBytesMax);
  const found: string[] = [];
  for (const data of arrivals) {
    const mistake = reader.read(data, (kind, body) => found.push(`${kind} ${body.toString('hex')}`));
    if (mistake !== undefined) return { found, mistake };
  }
  return { found, mistake: undefined };
}

function acceptsStream(bytes: Buffer): boolean {
  const arrivals = piecesOf(bytes);
  const whole = read([Buffer.concat(arrivals)]);
  deepStrictEqual(read(arrivals), whole, 'the frames depend on how the bytes arrive');
  return whole.mistake === undefined;
}

function acceptsMsgpack(bytes: Buffer): boolean {
  const decoded = decodeValue(bytes);
  if (!decoded.ok) return false;
  const encoded = encodeValue(decoded.value);
  const again = decodeValue(encoded);
  deepStrictEqual(again.ok && encodeValue(again.value), encoded, 'a value changes on its way');
  return true;
}

/** A segment consists of whole sectors. */
function acceptsSectors(bytes: Buffer): boolean {
  const sectors = Buffer.concat([bytes], Math.ceil(bytes.length / sectorBytes) * sectorBytes);
  return decodeFrame(sectors, 0) !== undefined || tornBytes(sectors, 0) !== 'damaged';
}

const sectorsOf = (length: number): Buffer =>
  encodeFrame({ length, write: (into) => void into.fill('entry') }, 0).bytes;

/** The envelopes around messages and around writes to the log. */
export const frames: Target = {
  isAsync: false,
  files: /bulk\/(compact-)?frames|(codec\/|read-)msgpack|log\/frame\./,
  parsers: {
    'bulk connections': {
      seeds: () => {
        const all = wireSeeds('bulk', 'bulk-compact');
        return [...all, joined(all.flatMap((frame) => [frame.subarray(0, 3), frame.subarray(3)]))];
      },
      accepts: acceptsStream,
    },
    'compact frames': {
      seeds: () => wireSeeds('bulk-compact').map((frame) => frame.subarray(headerBytes)),
      accepts: (bytes) => decodeCompact(bytes, ends, false).ok || decodeCompact(bytes, ends, true).ok,
    },
    MessagePack: { seeds: () => wireSeeds('raft', 'server', 'forward'), accepts: acceptsMsgpack },
    'frames of segments': {
      seeds: () => [sectorsOf(4), sectorsOf(1_200), sectorsOf(1_200).fill(0, sectorBytes, 2 * sectorBytes)],
      accepts: acceptsSectors,
    },
  },
};
