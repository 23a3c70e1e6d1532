import { open } from 'node:fs/promises';
import { crc32 } from 'node:zlib';
import type { Chain, HardState, LogIndex } from '../../raft/index.ts';
import { closeAll } from '../callbacks.ts';
import { exists, type Layout } from '../directory/layout.ts';
import { assertContract, corrupt } from '../errors.ts';
import type { Files, OpenFile } from '../files/files.ts';
import { readIndex, writeIndex } from '../format/chain.ts';
import { type DirectoryTag, recordVersion } from '../format/record.ts';

/**
 * How far the log of this node has progressed, stored outside LevelDB. A log that is behind this record has lost data.
 */
export interface WatermarkRecord {
  readonly hardState: HardState;
  readonly index: LogIndex;
  /** The chain value at `index`; undefined while a truncation to a lower index is in progress. */
  readonly chain: Chain | undefined;
}

interface Slot {
  readonly sequence: number;
  readonly tag: DirectoryTag;
  readonly mark: WatermarkRecord;
}

/** The size of each file. They share no sector, so a torn write to one cannot damage the other. */
const slotBytes = 1_024;
/**
 * Header: version, unused byte, length of the vote, tag, sequence, term, index, whether there is a chain value, chain
 * value, CRC-32.
 */
const headBytes = 41;
const crcAt = 37;
const noVote = 0xffff;

/**
 * Two files that are written alternately. If a write to one is torn, the other still contains everything that was
 * acknowledged.
 */
export class WatermarkFile {
  readonly #handles: readonly [OpenFile, OpenFile];
  readonly #tag: DirectoryTag;
  #sequence: number;

  private constructor(handles: readonly [OpenFile, OpenFile], tag: DirectoryTag, sequence: number) {
    this.#handles = handles;
    this.#tag = tag;
    this.#sequence = sequence;
  }

  /** Creates both files with `mark` in them. They are durable when the promise resolves. */
  static async create(files: Files, layout: Layout, tag: DirectoryTag, mark: WatermarkRecord): Promise<WatermarkFile> {
    const file = new WatermarkFile(await openBoth(files, layout, 'w+'), tag, 0);
    try {
      await file.write(mark);
      await file.write(mark);
      await files.syncDirectory(layout.root);
    } catch (error) {
      await file.close();
      throw error;
    }
    return file;
  }

  /**
   * Opens both files and reads the newer mark. Throws `CORRUPT_STORAGE` if a file is missing or if both are damaged.
   */
  static async open(
    files: Files,
    layout: Layout,
    tag: DirectoryTag,
  ): Promise<{ readonly file: WatermarkFile; readonly mark: WatermarkRecord }> {
    const newest = await readNewest(layout);
    if (newest.tag !== tag) throw corrupt('the watermark belongs to another node or another incarnation of this one');
    return { file: new WatermarkFile(await openBoth(files, layout, 'r+'), tag, newest.sequence), mark: newest.mark };
  }

  /** The newest readable mark of any tag. Missing and damaged files are ignored. */
  static async peek(layout: Layout): Promise<WatermarkRecord | undefined> {
    let newest: Slot | undefined;
    for (const path of layout.watermarks) {
      const slot = (await exists(path)) ? await readSlot(path) : undefined;
      if (slot !== undefined && slot.sequence > (newest?.sequence ?? 0)) newest = slot;
    }
    return newest?.mark;
  }

  /** The mark is durable when the promise resolves. Calls must not overlap. */
  async write(mark: WatermarkRecord): Promise<void> {
    const sequence = this.#sequence + 1;
    const handle = this.#handleOf(sequence);
    const slot = encodeSlot({ sequence, tag: this.#tag, mark });
    await handle.write(slot, 0);
    await handle.sync();
    this.#sequence = sequence;
  }

  /**
   * The first write after `open`. A killed process may have left the newer file in the cache of the system. Then only
   * the older one is safe from a power loss, and must not be overwritten before a sync.
   */
  async resume(mark: WatermarkRecord): Promise<void> {
    await this.#handleOf(this.#sequence).sync();
    await this.write(mark);
  }

  /**
   * Makes data durable that other files have already given to the drive. On macOS `fsync`, which LevelDB uses, leaves
   * data in the drive's cache. Node uses F_FULLFSYNC, which writes the whole cache. On other systems this does nothing.
   */
  async flushDrive(): Promise<void> {
    if (process.platform === 'darwin') await this.#handles[0].sync();
  }

  close(): Promise<void> {
    return closeAll(this.#handles.map((handle) => () => handle.close()));
  }

  #handleOf(sequence: number): OpenFile {
    return this.#handles[sequence % 2 === 0 ? 0 : 1];
  }
}

async function openBoth(files: Files, layout: Layout, flags: 'w+' | 'r+'): Promise<readonly [OpenFile, OpenFile]> {
  const [a, b] = layout.watermarks;
  const first = await files.open(a, flags);
  try {
    return [first, await files.open(b, flags)];
  } catch (error) {
    await first.close();
    throw error;
  }
}

async function readNewest(layout: Layout): Promise<Slot> {
  let newest: Slot | undefined;
  for (const path of layout.watermarks) {
    if (!(await exists(path))) throw corrupt(`${path} is missing`);
    const slot = await readSlot(path);
    if (slot !== undefined && slot.sequence > (newest?.sequence ?? 0)) newest = slot;
  }
  if (newest === undefined) throw corrupt('neither watermark file is intact');
  return newest;
}

/** The content of one file; undefined if it is torn or damaged, which is acceptable for one of the two. */
async function readSlot(path: string): Promise<Slot | undefined> {
  const handle = await open(path, 'r');
  try {
    const slot = Buffer.alloc(slotBytes);
    const { bytesRead } = await handle.read(slot, 0, slotBytes, 0);
    return bytesRead === slotBytes ? decodeSlot(slot) : undefined;
  } finally {
    await handle.close();
  }
}

function encodeSlot({ sequence, tag, mark }: Slot): Buffer {
  const vote = Buffer.from(mark.hardState.votedFor ?? '', 'utf8');
  assertContract(
    headBytes + vote.length <= slotBytes,
    `a member's id of ${vote.length} bytes does not fit the watermark`,
  );
  const slot = Buffer.alloc(slotBytes);
  slot[0] = recordVersion;
  slot.writeUInt16BE(mark.hardState.votedFor === undefined ? noVote : vote.length, 2);
  slot.writeUInt32BE(tag, 4);
  writeIndex(slot, sequence, 8);
  writeIndex(slot, mark.hardState.term, 16);
  writeIndex(slot, mark.index, 24);
  slot[32] = mark.chain === undefined ? 0 : 1;
  slot.writeUInt32BE(mark.chain ?? 0, 33);
  slot.set(vote, headBytes);
  slot.writeUInt32BE(crcOf(slot), crcAt);
  return slot;
}

const crcOf = (slot: Buffer): number => crc32(slot.subarray(headBytes), crc32(slot.subarray(0, crcAt)));

function decodeSlot(slot: Buffer): Slot | undefined {
  if (slot[0] !== recordVersion || slot.readUInt32BE(crcAt) !== crcOf(slot)) return undefined;
  const voteBytes = slot.readUInt16BE(2);
  const votedFor = voteBytes === noVote ? undefined : slot.toString('utf8', headBytes, headBytes + voteBytes);
  return {
    sequence: readIndex(slot, 8),
    tag: slot.readUInt32BE(4),
    mark: {
      hardState: { term: readIndex(slot, 16), votedFor },
      index: readIndex(slot, 24),
      chain: slot[32] === 1 ? slot.readUInt32BE(33) : undefined,
    },
  };
}
