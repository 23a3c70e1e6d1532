import fs, { lstatSync, mkdirSync, readdirSync, readFileSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { backupLines, headOf } from '../../src/backup/index.ts';
import { writeBackupFile } from '../../src/cli/admin/backup-file.ts';
import { systemError } from '../storage/file-calls.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { needsPosix } from '../systems.ts';

const a = 'a'.repeat(32);
const b = 'b'.repeat(32);

function backupOf(clusterId: string, index = 1, term = 1): readonly string[] {
  const head = headOf({ level: 1, term, index, sessionTtlMax: 0 }, { clusterId, writtenMs: 0 });
  return [...backupLines(head, ['{"kind":"counters","tokens":1,"versions":1,"succeeds":[]}'])];
}

const textOf = (...of: Parameters<typeof backupOf>): string => `${backupOf(...of).join('\n')}\n`;

let folder: string;
let path: string;
beforeEach(() => {
  folder = realpathSync(temporaryDirectory({ removedBy: onTestFinished }).path);
  path = join(folder, 'locks.jsonl');
});
afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
});

const files = (): Record<string, string> =>
  Object.fromEntries(readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), 'utf8')]));

function refuseLinks(): void {
  vi.spyOn(fs.promises, 'link').mockRejectedValue(systemError('EPERM'));
  syncBuiltinESMExports();
}

describe.each([
  ['with hard links', () => undefined],
  ['without hard links', refuseLinks],
])('on a file system %s', (_name, prepare) => {
  beforeEach(prepare);

  it('the last backup of another cluster is kept with its mode, and repeating the job keeps nothing more', async () => {
    await writeBackupFile(path, backupOf(a));
    const { mode } = lstatSync(path);
    const file = join(folder, `locks.${a}.jsonl`);

    expect(await writeBackupFile(path, backupOf(b))).toEqual({ file, clusterId: a });
    expect(await writeBackupFile(path, backupOf(b, 2))).toBeUndefined();

    expect(files()).toEqual({ 'locks.jsonl': textOf(b, 2), [`locks.${a}.jsonl`]: textOf(a) });
    expect(lstatSync(file).mode).toBe(mode);
  });

  it('clusters that take turns leave the last backup of each', async () => {
    for (const [index, id] of [a, b, a, b, a].entries()) await writeBackupFile(path, backupOf(id, index));

    expect(files()).toEqual({
      'locks.jsonl': textOf(a, 4),
      [`locks.${a}.jsonl`]: textOf(a, 2),
      [`locks.${b}.jsonl`]: textOf(b, 3),
    });
  });

  it.each([
    ['a backup with a higher index', textOf(a, 9), textOf(a, 5)],
    ['a backup with a higher term', textOf(a, 1, 2), textOf(a, 5)],
    ['a backup of a third cluster', textOf('c'.repeat(32)), textOf(a, 5)],
    ['a file that is no backup', 'notes', textOf(a, 5)],
    ['a complete backup, if the later one is cut short', textOf(a), textOf(a, 5).slice(0, -9)],
  ])('the kept file does not replace %s', async (_what, existing, previous) => {
    writeFileSync(join(folder, `locks.${a}.jsonl`), existing);
    writeFileSync(path, previous);

    await writeBackupFile(path, backupOf(b));

    expect(files()).toEqual({
      'locks.jsonl': textOf(b),
      [`locks.${a}.jsonl`]: existing,
      [`locks.${a}-2.jsonl`]: previous,
    });
  });

  it('a job that fails between the steps loses nothing, and its repetition keeps one copy', async () => {
    writeFileSync(path, textOf(a));
    const { rename } = fs.promises;
    const renaming = vi.spyOn(fs.promises, 'rename');
    renaming.mockImplementation((from, to) => (to === path ? Promise.reject(systemError('EIO')) : rename(from, to)));
    syncBuiltinESMExports();

    await expect(writeBackupFile(path, backupOf(b))).rejects.toMatchObject({ exitCode: 74 });
    expect(files()[`locks.${a}.jsonl`]).toBe(textOf(a));
    renaming.mockImplementation(rename);
    await writeBackupFile(path, backupOf(b));

    expect(files()).toEqual({ 'locks.jsonl': textOf(b), [`locks.${a}.jsonl`]: textOf(a) });
  });

  it('jobs that run at the same time do not lose the previous backup', async () => {
    writeFileSync(path, textOf(a));

    await Promise.allSettled([1, 2, 3].map((index) => writeBackupFile(path, backupOf(b, index))));

    expect(Object.values(files())).toContain(textOf(a));
    expect(files()['locks.jsonl']).toContain(b);
  });
});

it.each([
  ['a backup of a newer version', a, textOf(a).replace('"format":1', '"format":99')],
  ['a backup that Windows has copied', a, `\uFEFF${textOf(a).replaceAll('\n', '\r\n')}`],
  ['a backup in UTF-16', `before-${b}`, Buffer.from(`\uFEFF${textOf(a)}`, 'utf16le')],
  ['a backup whose first line is damaged', `before-${b}`, textOf(a).slice(3)],
  ['a backup whose cluster id is a path', `before-${b}`, textOf('/../../x')],
  ['a long file without lines', `before-${b}`, Buffer.alloc(300_000, 0xfe)],
])('%s is kept with "%s" in its name', async (_what, name, content) => {
  writeFileSync(path, content);

  const previous = await writeBackupFile(path, backupOf(b));

  const file = join(folder, `locks.${name}.jsonl`);
  expect(previous).toEqual({ file, clusterId: name === a ? a : null });
  expect(readFileSync(file).equals(Buffer.from(content))).toBe(true);
});

it('a file that cannot be read is kept', async () => {
  writeFileSync(path, textOf(a));
  vi.spyOn(fs, 'createReadStream').mockImplementation(() => {
    throw systemError('EACCES');
  });
  syncBuiltinESMExports();

  await writeBackupFile(path, backupOf(b));

  expect(files()).toEqual({ 'locks.jsonl': textOf(b), [`locks.before-${b}.jsonl`]: textOf(a) });
});

it('a job that encrypts its file in place keeps one file for each cluster, with the last backup before it', async () => {
  for (const [night, id] of [a, a, a, b, b].entries()) {
    await writeBackupFile(path, backupOf(id, night));
    writeFileSync(path, `encrypted in night ${night}`);
  }

  expect(files()).toEqual({
    'locks.jsonl': 'encrypted in night 4',
    [`locks.before-${a}.jsonl`]: 'encrypted in night 0',
    [`locks.before-${b}.jsonl`]: 'encrypted in night 2',
  });
});

it('a name that an interrupted job has only reserved does not count as a kept file', async () => {
  writeFileSync(path, 'encrypted');
  writeFileSync(join(folder, `locks.before-${b}.jsonl`), '');

  await writeBackupFile(path, backupOf(b));

  expect(files()[`locks.before-${b}-2.jsonl`]).toBe('encrypted');
});

it('an empty file, as mktemp leaves it, is not kept', async () => {
  writeFileSync(path, '');

  await writeBackupFile(path, backupOf(b));

  expect(files()).toEqual({ 'locks.jsonl': textOf(b) });
});

it('the job fails and changes nothing if the previous backup cannot be kept', async () => {
  writeFileSync(path, textOf(a));
  vi.spyOn(fs.promises, 'writeFile').mockRejectedValue(systemError('ENOSPC'));
  refuseLinks();

  await expect(writeBackupFile(path, backupOf(b))).rejects.toMatchObject({ exitCode: 74 });

  expect(files()).toEqual({ 'locks.jsonl': textOf(a) });
});

it('a link to the backup stays one, and a link or folder with the name for the kept file is left alone', async () => {
  needsPosix('symbolic links');
  const [latest, elsewhere] = [join(folder, 'latest'), join(folder, 'elsewhere')];
  writeFileSync(path, textOf(a, 2));
  writeFileSync(elsewhere, textOf(a));
  symlinkSync(path, latest);
  symlinkSync(elsewhere, join(folder, `locks.${a}.jsonl`));
  mkdirSync(join(folder, `locks.${a}-2.jsonl`));

  await writeBackupFile(latest, backupOf(b));

  const contents = [latest, elsewhere, join(folder, `locks.${a}-3.jsonl`)].map((each) => readFileSync(each, 'utf8'));
  expect(contents).toEqual([textOf(b), textOf(a), textOf(a, 2)]);
  expect(lstatSync(latest).isSymbolicLink()).toBe(true);
});
