import { copyFile, readFile, rename, writeFile } from 'node:fs/promises';
import { expect, it, onTestFinished } from 'vitest';
import { type Layout, layoutOf } from '../../storage/directory/layout.ts';
import { poolFiles } from '../../storage/files/pool-files.ts';
import { readTimeMark, TimeMarkFile } from '../../storage/time-mark-file.ts';
import { temporaryDirectory } from '../support/directory.ts';

const mark = { clockId: 'boot', sinceBootMs: 9_000, index: 7, chain: 1, changeAgeMs: 2, recordAgeMs: 3 };

async function written(): Promise<Layout> {
  const { path, remove } = temporaryDirectory();
  onTestFinished(remove);
  const layout = layoutOf(path);
  const file = new TimeMarkFile(layout, poolFiles);
  file.write('own', { ...mark, clockId: 'a longer one' });
  file.write('own', mark);
  await file.close();
  return layout;
}

it('has the newest mark after its close, only for the same data', async () => {
  const layout = await written();

  expect([await readTimeMark(layout, 'own'), await readTimeMark(layout, 'other')]).toEqual([mark, undefined]);
});

it('has no mark if a digit has changed', async () => {
  const layout = await written();

  await writeFile(layout.timeMark, (await readFile(layout.timeMark, 'utf8')).replace(':9000', ':1000'));

  expect(await readTimeMark(layout, 'own')).toBeUndefined();
});

it('has no mark if it is a copy', async () => {
  const layout = await written();

  await copyFile(layout.timeMark, `${layout.timeMark}.copy`);
  await rename(`${layout.timeMark}.copy`, layout.timeMark);

  expect(await readTimeMark(layout, 'own')).toBeUndefined();
});

it('is no failure if it cannot be written', async () => {
  const layout = layoutOf(`${(await written()).root}/missing`);
  const file = new TimeMarkFile(layout, poolFiles);

  file.write('own', mark);
  await file.close();

  expect(await readTimeMark(layout, 'own')).toBeUndefined();
});
