import { writeFileSync } from 'node:fs';
import { crc32 } from 'node:zlib';
import type { Entry } from '../../../raft/index.ts';
import { defaultTableLimits, knownLevels } from '../../../src/commands/index.ts';
import { BatchError, decodeBatch } from '../../../src/node/state/batch-codec.ts';
import { rowChangeOf } from '../../../src/node/state/row-codec.ts';
import { TableLoader } from '../../../src/node/state/table-loader.ts';
import { MalformedRowError, Table } from '../../../src/table/index.ts';
import { poolFiles } from '../../../storage/files/pool-files.ts';
import { decodeChunk, encodeChunk } from '../../../storage/format/chunk.ts';
import { decodeEntry, encodeEntry } from '../../../storage/format/record.ts';
import type { Row } from '../../../storage/index.ts';
import { encodeFrame, frameBytes, sectorBytes } from '../../../storage/log/frame.ts';
import { decodeChange, encodeChange } from '../../../storage/log/log-change.ts';
import { segmentPath } from '../../../storage/log/segment.ts';
import { replaySegments } from '../../../storage/log/segment-replay.ts';
import { decodeTableHead, encodeTableHead } from '../../../storage/table/head-record.ts';
import { type Log, loggedEntries, logs } from '../../formats/golden.ts';
import { inFolder, isCorrupt, joined, piecesOf, type Target, unless } from '../parser.ts';
import { assertSurvivesLog } from './commands.ts';

const tag = 7;
const ignore = (): void => undefined;
const isBatchError = (error: unknown): boolean => error instanceof BatchError;
const isRowError = (error: unknown): boolean => error instanceof MalformedRowError;

const entriesOf = (log: Log): readonly Entry[] =>
  loggedEntries(log).map(({ payload, ...rest }) => ({ ...rest, payload: Buffer.from(payload, 'hex') }));

const someEntries = (): readonly Entry[] => logs.flatMap((log) => entriesOf(log).slice(0, 4));

/** The beginnings of the releases' logs, in several lengths. Entries without commands are empty, to keep the indexes. */
const histories = (): readonly (readonly Uint8Array[])[] =>
  logs.flatMap((log) => {
    const payloads = entriesOf(log).map(({ kind, payload }) => (kind === 'commands' ? payload : new Uint8Array()));
    return [10, 20, 40, 80, payloads.length].map((length) => payloads.slice(0, length));
  });

function tableAfter(payloads: readonly Uint8Array[]): Table {
  const table = new Table(defaultTableLimits);
  for (const [at, payload] of payloads.entries()) {
    if (payload.length === 0) continue;
    const { stamp, commands } = decodeBatch(payload);
    for (const command of commands) {
      // A node stops before it executes such a command.
      if (command.kind === 'raise-level' && command.level > knownLevels.max) return table;
      table.apply(at + 1, stamp, command, ignore);
    }
  }
  return table;
}

const rowsOf = (table: Table): readonly Row[] =>
  [...table.canonicalRows()].map(rowChangeOf).map(({ key, value = new Uint8Array() }) => ({ key, value }));

function load(rows: readonly Row[]): void {
  const loader = new TableLoader(defaultTableLimits);
  loader.add(rows);
  const loaded = loader.finish();
  if (!loaded.ok) throw loaded.error;
}

/** Whatever the commands are, a node must be able to start from the table that they leave. */
const executeAndRestart = (bytes: Buffer): void => load(rowsOf(tableAfter(piecesOf(bytes))));

/** The pieces are keys and values in turn. */
function rowsIn(bytes: Buffer): readonly Row[] {
  const pieces = piecesOf(bytes);
  return pieces.flatMap((key, at) => (at % 2 === 0 ? [{ key, value: pieces[at + 1] ?? key }] : []));
}

function changeWith(entry: Entry): Buffer {
  const bounds = { base: { index: 0, term: 0, chain: 0 }, last: entry, table: 1 };
  const content = encodeChange({ bounds, hardState: { term: entry.term, votedFor: 'a@1' }, entries: [entry] });
  const bytes = Buffer.alloc(content.length);
  content.write(bytes);
  return bytes;
}

/** Each piece becomes a frame with valid checksums. */
function replay(bytes: Buffer, path: string): Promise<unknown> {
  const place = { path, tag, files: poolFiles };
  const size = Buffer.alloc(4);
  const contents = [size, ...piecesOf(bytes).slice(0, 100)];
  size.writeUInt32BE(contents.reduce((sum, { length }) => sum + frameBytes(length), sectorBytes));
  let previous = crc32('00000001.seg', tag);
  const written = contents.map((content) => {
    const frame = encodeFrame({ length: content.length, write: (into) => into.set(content) }, previous);
    previous = frame.checksum;
    return frame.bytes;
  });
  writeFileSync(segmentPath(place, 1), Buffer.concat(written, size.readUInt32BE()));
  return replaySegments(place, ignore);
}

function repairedEntry(bytes: Buffer): Buffer {
  const record = Buffer.from(bytes);
  if (record.length >= 36) record.writeUInt32BE(crc32(record.subarray(36), crc32(record.subarray(0, 32))), 32);
  return record;
}

function repairedChunk(bytes: Buffer): Buffer {
  const chunk = Buffer.from(bytes);
  if (chunk.length >= 5) chunk.writeUInt32BE(crc32(chunk.subarray(5)), 1);
  return chunk;
}

function tableHead(): Uint8Array {
  const member = { id: 'a@1', address: '127.0.0.1:7411' };
  const configuration = { voters: [member], outgoing: [member], learners: [{ ...member, replaces: 'b@2' }] };
  const head = { position: { index: 9, term: 2, chain: 5 }, configuration: { index: 1, configuration } };
  return encodeTableHead({ head, rowCount: 3, rowSum: 70_000 });
}

/** The log and the checkpoints, from their records down to the execution of commands. */
export const log: Target = {
  isAsync: true,
  files:
    /format\/chunk|log-change|segment-replay|head-record|batch-codec|load-rows|commands\/codec|command-tuple|request-body/,
  parsers: {
    'entry records': {
      seeds: () => someEntries().map((entry) => encodeEntry(tag, { ...entry, index: 1 })),
      accepts: (bytes) => unless(isCorrupt, () => decodeEntry(tag, 1, repairedEntry(bytes))),
    },
    'writes to segments': {
      seeds: () => someEntries().map(changeWith),
      accepts: (bytes) => unless(isCorrupt, () => decodeChange(bytes)),
    },
    segments: {
      seeds: () => [joined(someEntries().slice(0, 4).map(changeWith))],
      accepts: (bytes) => unless(isCorrupt, () => inFolder((folder) => replay(bytes, folder))),
    },
    'batches of commands': {
      seeds: () => logs.flatMap(entriesOf).flatMap(({ kind, payload }) => (kind === 'commands' ? [payload] : [])),
      accepts: (bytes) => unless(isBatchError, () => decodeBatch(bytes).commands.forEach(assertSurvivesLog)),
    },
    'executed logs': {
      seeds: () => histories().map(joined),
      accepts: (bytes) => unless(isBatchError, () => executeAndRestart(bytes)),
    },
    'heads of tables': {
      seeds: () => [tableHead()],
      accepts: (bytes) => unless(isCorrupt, () => decodeTableHead(bytes)),
    },
    'chunks of snapshots': {
      seeds: () => histories().map((history) => encodeChunk(rowsOf(tableAfter(history)).slice(0, 3))),
      accepts: (bytes) => unless(isCorrupt, () => decodeChunk(repairedChunk(bytes))),
    },
    'rows of tables': {
      seeds: () =>
        histories().map((history) => joined(rowsOf(tableAfter(history)).flatMap(({ key, value }) => [key, value]))),
      accepts: (bytes) => unless(isRowError, () => load(rowsIn(bytes))),
    },
  },
};
