import { cp, link, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Level } from 'level';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { preflight } from '../../../storage/leveldb/preflight.ts';
import { readLog } from '../../../storage/leveldb/write-ahead-log.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { pollMsMax } from '../../support/waiting.ts';

const root = temporaryDirectory({ removedBy: afterAll }).path;
/** The database as LevelDB had it when it had written an edit and done nothing about it yet, and right after that. */
let undecided = '';
let decided = '';
let keys = 0;
let manifest: { readonly name: string; readonly bytes: Buffer; readonly lastEdit: number };

async function manifestOf(directory: string): Promise<typeof manifest> {
  const name = (await readFile(join(directory, 'CURRENT'), 'latin1')).trim();
  const bytes = await readFile(join(directory, name));
  return { name, bytes, lastEdit: readLog(bytes).records.at(-1)?.offset ?? 0 };
}

/** Fills write-ahead logs, so that LevelDB makes table files of them, says so in its MANIFEST, and removes the logs. */
beforeAll(async () => {
  const live = join(root, 'live');
  decided = join(root, 'decided');
  undecided = join(root, 'undecided');
  await mkdir(undecided);
  const level = new Level(live, { writeBufferSize: 64 * 1024 });
  await level.open();
  const logs = async (): Promise<readonly string[]> => (await readdir(live)).filter((name) => name.endsWith('.log'));
  while (readLog((await manifestOf(live)).bytes).records.length < 4) {
    keys += 1;
    await level.put(`key ${keys}`, `${keys} `.repeat(1_000), { sync: true });
    // A second name: what LevelDB removes stays there, whole.
    for (const name of await logs()) await link(join(live, name), join(undecided, name)).catch(() => undefined);
  }
  await vi.waitFor(async () => expect(await logs()).toHaveLength(1), pollMsMax);
  await cp(live, decided, { recursive: true, filter: (path) => !path.endsWith('LOCK') });
  await level.close();
  await cp(decided, undecided, { recursive: true });
  manifest = await manifestOf(decided);
});

/** What is said of `directory` with `bytes` for its MANIFEST, and how many keys LevelDB itself finds. */
async function checked(
  directory: string,
  bytes: Buffer,
): Promise<{ readonly verdict: string; readonly found: number }> {
  const copy = join(root, 'copy');
  await rm(copy, { recursive: true, force: true });
  await cp(directory, copy, { recursive: true });
  await writeFile(join(copy, manifest.name), bytes);
  const verdict = await preflight(copy, () => undefined).catch((error: Error) => error.message);
  const level = new Level(copy);
  try {
    await level.open();
    return { verdict, found: (await level.keys().all()).length };
  } finally {
    await level.close();
  }
}

describe('the last edit of a MANIFEST, truncated', () => {
  test('by a crash is skipped, wherever it was cut, as LevelDB does', async () => {
    const { bytes, lastEdit } = manifest;
    for (let end = lastEdit + 1; end < bytes.length; end += 6) {
      expect(await checked(undecided, bytes.subarray(0, end)), `cut at ${end}`).toEqual({
        verdict: 'torn',
        found: keys,
      });
    }
  });

  test('after LevelDB had acted on it is damage, although LevelDB opens without the lost data', async () => {
    const { verdict, found } = await checked(decided, manifest.bytes.subarray(0, -3));

    expect(verdict).toMatch(/write-ahead log \d+ is missing/);
    expect(found).toBeLessThan(keys);
  });
});
