import { existsSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { AccessControl } from '../../../src/access/index.ts';
import { readBackup } from '../../../src/backup/index.ts';
import { linesOfFile } from '../../../src/cli/admin/backup-input.ts';
import { configFileAt } from '../../../src/config/config-file.ts';
import { bytesAt, jsonBytesMax, readBytes } from '../../../src/platform/files/index.ts';
import { temporaryDirectory } from '../../support/directory.ts';

const directory = temporaryDirectory({ removedBy: afterAll });

const path = join(directory.path, 'given');

function fileWith(content: string): string {
  writeFileSync(path, content);
  return path;
}

/** Takes no room on the disk. */
function fileOfSize(bytes: number): string {
  truncateSync(fileWith(''), bytes);
  return path;
}

describe.each([
  ['bytesAt', async (from: string, bytesMax: number) => bytesAt(from, bytesMax)],
  ['readBytes', readBytes],
])('%s', (_name, read) => {
  it('reads a file of exactly the limit, and refuses one byte more', async () => {
    expect(await read(fileOfSize(128 * 1024), 128 * 1024)).toHaveLength(128 * 1024);
    await expect(read(fileOfSize(128 * 1024 + 1), 128 * 1024)).rejects.toThrow('expected a file of at most 128 KiB');
  });

  it.skipIf(!existsSync('/dev/zero'))('refuses a file without an end', async () => {
    await expect(read('/dev/zero', 1024)).rejects.toThrow('/dev/zero: expected a file of at most 1 KiB');
  });
});

describe.each([
  ['a configuration file', configFileAt],
  ['a file of permissions', (from: string) => new AccessControl(from)],
])('%s is refused', (_name, read) => {
  it('beyond 8 MiB', () => {
    expect(() => read(fileOfSize(jsonBytesMax + 1))).toThrow(/^([A-Za-z]:)?[^:]+: expected a file of at most 8 MiB/);
  });

  it('at the 33rd level', () => {
    expect(() => read(fileWith('['.repeat(100_000)))).toThrow('line 1, column 33: expected at most 32 levels');
  });

  it('beyond 250,000 values', () => {
    expect(() => read(fileWith(`{"rules":[${'1,'.repeat(250_000)}]}`))).toThrow('expected at most 250000 values');
  });

  it('beyond 250,000 blanks in a row', () => {
    const file = fileWith(`{\n${' \t'.repeat(4_000_000)}}`);

    expect(() => read(file)).toThrow('line 2, column 1: expected at most 250000 blanks in a row');
  });

  it('beyond 250,000 backslashes', () => {
    const file = fileWith(`{"a":"${'\\n'.repeat(4_000_000)}"}`);

    expect(() => read(file)).toThrow('line 1, column 500007: expected at most 250000 backslashes');
  });
});

it('permissions for 20,000 clients are within the limits', () => {
  const names = Array.from({ length: 20_000 }, (_, at) => `service-${at}`);
  const tokens = Object.fromEntries(names.map((name) => [name, `sha256:${'0'.repeat(64)}`]));
  const rules = names.map((who) => ({ who, acquire: [`${who}/*`, 'common/*'], inspect: [`${who}/*`] }));

  const access = new AccessControl(fileWith(JSON.stringify({ tokens, rules }, null, 2)));

  expect(access.permissionsOf('service-19999').may('acquire', 'common/x')).toBe(true);
});

it('the former permissions stay in force when their file becomes too large', async () => {
  const access = new AccessControl(fileWith('{ "rules": [{ "who": "ops", "admin": true }] }'));
  const reasons: object[] = [];
  const ignore = (): void => undefined;
  const logger = { debug: ignore, info: ignore, warn: ignore, error: (reason: object) => void reasons.push(reason) };
  fileOfSize(jsonBytesMax + 1);

  await access.reload({ logger });

  expect(reasons).toEqual([{ reason: expect.stringContaining('at most 8 MiB') }]);
  expect(access.permissionsOf('ops').may('admin', undefined)).toBe(true);
});

it('a backup is refused at its first line if that is endless or deeply nested', async () => {
  truncateSync(fileWith('x'.repeat(2 ** 20)), 2 ** 33);
  await expect(readBackup(linesOfFile(path))).rejects.toThrow(/^line 1 .* longer than 65536/);
  const nested = `${'['.repeat(30_000)}${']'.repeat(30_000)}`;
  await expect(readBackup(linesOfFile(fileWith(nested)))).rejects.toThrow(/^line 1 .* not the first line/);
});
