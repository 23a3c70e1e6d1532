import type { Entry, HardState } from '../../raft/index.ts';
import { corrupt } from '../errors.ts';
import { kindNumber, readIndex, writeIndex } from '../format/chain.ts';
import {
  boundsBytes,
  decodeBounds,
  decodeHardState,
  encodeBounds,
  encodeHardState,
  entryKinds,
  type StoredBounds,
} from '../format/record.ts';
import type { Content } from './frame.ts';

/** One write to a log in segments. It has the whole state except for older entries, so the log can begin at any change. */
export interface LogChange {
  readonly bounds: StoredBounds;
  readonly hardState: HardState;
  /** They end at `bounds.last`, and replace older entries with the same or a higher index. */
  readonly entries: readonly Entry[];
}

/** Bounds, number of entries, length of the hard state. */
const headBytes = boundsBytes + 6;
/** Kind, term, chain, payload length. */
const entryHeadBytes = 17;

export const entryBytes = ({ payload }: Entry): number => entryHeadBytes + payload.length;

export function encodeChange({ bounds, hardState, entries }: LogChange): Content {
  const state = encodedOnce(hardState);
  return {
    length: entries.reduce((sum, entry) => sum + entryBytes(entry), headBytes + state.length),
    write(into: Buffer): void {
      encodeBounds(bounds, into);
      into.writeUInt32BE(entries.length, boundsBytes);
      into.writeUInt16BE(state.length, boundsBytes + 4);
      into.set(state, headBytes);
      let at = headBytes + state.length;
      for (const entry of entries) {
        into[at] = kindNumber[entry.kind];
        writeIndex(into, entry.term, at + 1);
        into.writeUInt32BE(entry.chain, at + 9);
        into.writeUInt32BE(entry.payload.length, at + 13);
        into.set(entry.payload, at + entryHeadBytes);
        at += entryBytes(entry);
      }
    },
  };
}

/** Every write repeats the hard state, which seldom changes. */
const encodedStates = new WeakMap<HardState, Buffer>();

const encodedOnce = (hardState: HardState): Buffer => encodedStates.getOrInsertComputed(hardState, encodeHardState);

/** Decodes content whose checksum was verified. The payloads are views of it. */
export function decodeChange(content: Buffer): LogChange {
  let at = 0;
  const take = (length: number): Buffer => {
    at += length;
    if (at > content.length) throw corrupt('a write of the log is cut short');
    return content.subarray(at - length, at);
  };
  const bounds = decodeBounds(take(boundsBytes));
  const count = take(4).readUInt32BE();
  const hardState = decodeHardState(take(take(2).readUInt16BE()));
  const entries: Entry[] = [];
  for (let index = bounds.last.index - count + 1; index <= bounds.last.index; index += 1) {
    const head = take(entryHeadBytes);
    const kind = entryKinds[head.readUInt8()];
    if (kind === undefined) throw corrupt(`log entry ${index} has an unknown kind`);
    const { buffer, byteOffset, length } = take(head.readUInt32BE(13));
    const payload = new Uint8Array(buffer, byteOffset, length);
    entries.push({ index, term: readIndex(head, 1), kind, payload, chain: head.readUInt32BE(9) });
  }
  return { bounds, hardState, entries };
}
