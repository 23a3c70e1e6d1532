import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { writeBackupFile } from '../../src/cli/admin/backup-file.ts';
import { linesOfFile } from '../../src/cli/admin/backup-input.ts';
import { Holdfast } from '../../src/index.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { quick } from '../support/quick.ts';

const folder = temporaryDirectory({ removedBy: afterAll }).path;

async function linesIn(content: string | Buffer): Promise<readonly string[]> {
  const path = join(folder, 'backup.jsonl');
  writeFileSync(path, content);
  const found: string[] = [];
  for await (const line of linesOfFile(path)) found.push(line);
  return found;
}

// Long enough for characters that are split between two reads.
const lines = Array.from({ length: 40 }, (_, at) => JSON.stringify({ at, value: '日本🔒\u2028'.repeat(500) }));
const plain = `${lines.join('\n')}\n`;
const windows = `\uFEFF${plain.replaceAll('\n', '\r\n')}`;

it.each([
  ['without the last line end', plain.trimEnd()],
  ['with blank lines at the end', `${plain}\n \r\n`],
  ['with the byte-order mark and line ends of Windows', windows],
])('a copy of a backup has the same lines %s', async (_name, content) => {
  expect(await linesIn(content)).toEqual(lines);
});

it.each([
  ['in UTF-16, as PowerShell writes it', Buffer.from(windows, 'utf16le')],
  ['in UTF-16 without a mark', Buffer.from('{}\n', 'utf16le')],
  ['with a byte of Latin-1 after the first read', Buffer.concat([Buffer.from(plain), Buffer.from('ö\n', 'latin1')])],
  ['that ends within a character', Buffer.from('日本').subarray(0, -1)],
])('a backup %s is refused, with the cause', async (_name, content) => {
  await expect(linesIn(content)).rejects.toThrow(/backup\.jsonl: expected text in UTF-8, .*save the file as UTF-8$/);
});

it('blank lines within a backup stay, so that errors name the right line', async () => {
  expect(await linesIn('a\n\n\nb\n')).toEqual(['a', '', '', 'b']);
});

it('the error names a missing directory, not the temporary file in it', async () => {
  const missing = join(folder, 'missing');
  await expect(writeBackupFile(join(missing, 'backup'), [])).rejects.toThrow(`the directory ${missing} does not exist`);
});

it('in a data directory, a backup replaces an earlier backup but no file of the node', async () => {
  const dataDir = join(folder, 'data');
  await using node = await Holdfast.open({ ...quick, dataDir });
  const backup: string[] = [];
  for await (const line of node.backup()) backup.push(line);

  for (const name of ['identity.json', 'watermark.a', 'lock/CURRENT']) {
    await expect(writeBackupFile(join(dataDir, name), backup)).rejects.toThrow('belongs to the data directory');
  }
  await writeBackupFile(join(dataDir, 'locks.jsonl'), backup);
  await writeBackupFile(join(dataDir, 'locks.jsonl'), backup);

  expect(JSON.parse(readFileSync(join(dataDir, 'identity.json'), 'utf8'))).toHaveProperty('nodeId');
});
