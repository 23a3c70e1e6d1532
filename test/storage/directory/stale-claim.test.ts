import { readdir, readFile, writeFile } from 'node:fs/promises';
import { expect, it, onTestFinished } from 'vitest';
import { lockDirectory } from '../../../storage/directory/directory-lock.ts';
import { layoutOf } from '../../../storage/directory/layout.ts';
import { temporaryDirectory } from '../../support/directory.ts';

it.runIf(process.platform === 'linux')('a stale claim with the id of one of our threads is replaced', async () => {
  const layout = layoutOf(temporaryDirectory({ removedBy: onTestFinished }).path);
  const thread = (await readdir('/proc/self/task')).find((id) => id !== String(process.pid));
  await writeFile(layout.claim, `${thread}\n`);

  const lock = await lockDirectory(layout);
  await lock.close();

  expect(await readFile(layout.claim, 'utf8')).toBe(`${process.pid}\n`);
});
