import { LinesHash } from '../../../src/backup/lines.ts';
import { readBackup } from '../../../src/backup/read-backup.ts';
import { restoreParts } from '../../../src/backup/restore-parts.ts';
import { backupOf, releases } from '../../formats/golden.ts';
import { type Target, unless } from '../parser.ts';
import { assertSurvivesLog } from './commands.ts';

const moment = { restore: 'a'.repeat(32), nowMs: Date.UTC(2030, 0) };

const isRefusal = (error: unknown): boolean =>
  error instanceof RangeError && /^line \d+ of the backup/.test(error.message);

/** A backup that can be read must also give commands that a cluster accepts. */
const accepts = (lines: readonly string[]): boolean | Promise<boolean> =>
  unless(isRefusal, async () => restoreParts(await readBackup(lines), moment).forEach(assertSurvivesLog));

function withLastLine(lines: readonly string[]): readonly string[] {
  const hash = new LinesHash();
  for (const line of lines) hash.add(line);
  return [...lines, JSON.stringify({ kind: 'end', lines: lines.length, sha256: hash.hex })];
}

const recorded = (): readonly (readonly string[])[] => releases.filter((release) => release !== '0.1.0').map(backupOf);

export const backups: Target = {
  isAsync: true,
  files: /read-backup|restore-(parts|backup)|commands\/fact\./,
  parsers: {
    'whole backups': {
      seeds: () => recorded().map((lines) => Buffer.from(lines.join('\n'))),
      accepts: (bytes) => accepts(bytes.toString().split('\n')),
    },
    'backups with a repaired hash': {
      seeds: () =>
        recorded().flatMap((lines) => [2, 4, -1].map((length) => Buffer.from(lines.slice(0, length).join('\n')))),
      accepts: (bytes) => accepts(withLastLine(bytes.toString().split('\n'))),
    },
  },
};
