import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32c, maskedCrc } from '../../../storage/leveldb/crc32c.ts';
import { readManifest } from '../../../storage/leveldb/manifest.ts';
import { preflight } from '../../../storage/leveldb/preflight.ts';
import { unpackSnappy } from '../../../storage/leveldb/snappy.ts';
import { checkTableFile } from '../../../storage/leveldb/table-file.ts';
import { readLog } from '../../../storage/leveldb/write-ahead-log.ts';
import { DirectoriesCopy, releases } from '../../formats/golden.ts';
import { inFolder, isCorrupt, joined, piecesOf, type Target, unless } from '../parser.ts';

type Database = readonly (readonly [name: string, bytes: Buffer])[];

const fileName = /^(CURRENT|MANIFEST-\d{1,9}|\d{1,9}\.(log|ldb|sst))$/;

/** The files of the databases that the releases wrote. */
const databases = (): readonly Database[] =>
  releases.flatMap((release) => {
    using copy = new DirectoriesCopy({ release, name: 'one-node-stopped' });
    const folders = readdirSync(copy.of('a')).filter((name) => /^(log|lock|table-\d+)$/.test(name));
    return folders.map((folder) =>
      readdirSync(join(copy.of('a'), folder))
        .filter((name) => fileName.test(name))
        .map((name) => [name, readFileSync(join(copy.of('a'), folder, name))] as const),
    );
  });

const filesCalled = (pattern: RegExp): readonly Buffer[] =>
  databases().flatMap((files) => files.flatMap(([name, bytes]) => (pattern.test(name) ? [bytes] : [])));

const blockBytes = 32 * 1024;

/** Gives each fragment of a write-ahead log or MANIFEST its checksum. */
function repairedLog(bytes: Buffer): Buffer {
  const file = Buffer.from(bytes);
  for (let at = 0; at + 7 <= file.length;) {
    const end = at + 7 + file.readUInt16LE(at + 4);
    if (end > file.length) break;
    file.writeUInt32LE(maskedCrc(crc32c(file, at + 6, end)), at);
    const room = blockBytes - (end % blockBytes);
    at = room < 7 ? end + room : end;
  }
  return file;
}

/** Only the verifier knows where the blocks are, so this repairs each checksum that it complains about. */
function checkRepairedTable(bytes: Buffer): void {
  const file = Buffer.from(bytes);
  for (let repairs = 0; ; repairs += 1) {
    try {
      return checkTableFile(file, 'table');
    } catch (error) {
      const [, from, end] = /between bytes (\d+) and (\d+)/.exec(String(error)) ?? [];
      if (end === undefined || repairs === 8) throw error;
      file.writeUInt32LE(maskedCrc(crc32c(file, Number(from), Number(end))), Number(end));
    }
  }
}

/** The pieces are names and contents of files in turn. */
function verify(bytes: Buffer, folder: string): Promise<unknown> {
  const pieces = piecesOf(bytes);
  for (let at = 0; at < Math.min(pieces.length, 20); at += 2) {
    const [name, content = Buffer.alloc(0)] = [String(pieces[at]), pieces[at + 1]];
    if (fileName.test(name)) writeFileSync(join(folder, name), /^M|log$/.test(name) ? repairedLog(content) : content);
  }
  return preflight(folder, () => undefined);
}

/** One record in two fragments, of which the first fills a block. */
function longRecord(): Buffer {
  const file = Buffer.alloc(blockBytes + 8);
  file.writeUInt16LE(blockBytes - 7, 4);
  file[6] = 2;
  file.writeUInt16LE(1, blockBytes + 4);
  file[blockBytes + 6] = 4;
  return repairedLog(file);
}

/** The text `abababababab`: its length, two literal bytes, and a copy. */
const packedBlock = Buffer.from('0c0461621902', 'hex');

/** The verifier of LevelDB's files. */
export const leveldb: Target = {
  isAsync: true,
  files: /leveldb\/(?!database)/,
  parsers: {
    'write-ahead logs': {
      seeds: () => filesCalled(/\.log$/),
      accepts: (bytes) => readLog(bytes).damage === undefined,
    },
    'repaired write-ahead logs': {
      seeds: () => [...filesCalled(/\.log$/), longRecord()],
      accepts: (bytes) => readLog(repairedLog(bytes)).damage === undefined,
    },
    manifests: {
      seeds: () => filesCalled(/^MANIFEST/),
      accepts: (bytes) => unless(isCorrupt, () => readManifest(repairedLog(bytes))),
    },
    'table files': {
      seeds: () => filesCalled(/\.ldb$/),
      accepts: (bytes) => unless(isCorrupt, () => checkRepairedTable(bytes)),
    },
    'Snappy blocks': {
      seeds: () => [packedBlock],
      accepts: (bytes) => unless(isCorrupt, () => unpackSnappy(bytes, 2 ** 20)),
    },
    databases: {
      seeds: () => databases().map((files) => joined(files.flatMap(([name, bytes]) => [Buffer.from(name), bytes]))),
      accepts: (bytes) => unless(isCorrupt, () => inFolder((folder) => verify(bytes, folder))),
    },
  },
};
