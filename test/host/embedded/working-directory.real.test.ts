import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { freshDirectory, whileBlocked } from '../thread/threads.ts';

it.each([false, true])('relative paths keep their meaning after a chdir, with thread: %s', async (thread) => {
  const folder = await freshDirectory();
  mkdirSync(join(folder, 'other'));
  writeFileSync(join(folder, 'auth.json'), '{ "rules": [] }');

  const errors = whileBlocked(
    `process.chdir(given.folder);
     const logger = { debug() {}, info() {}, warn() {}, error: console.log };
     const opening = Holdfast.open({ dataDir: 'data', journal: 'journal', auth: 'auth.json', logger, thread: given.thread });
     process.chdir('other');
     const node = await opening;
     await node.reload();
     await node.close();`,
    { folder, thread },
  );

  expect(errors).toBe('');
  expect(readdirSync(folder).sort()).toEqual(['auth.json', 'data', 'journal', 'other']);
  expect(readdirSync(join(folder, 'other'))).toEqual([]);
});
