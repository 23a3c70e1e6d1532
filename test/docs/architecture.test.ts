import { expect, it } from 'vitest';
import { folders } from '../repo/folders.ts';
import { document } from './markdown.ts';

it('the architecture page names every folder', () => {
  const { text } = document('docs/internals/architecture.md');

  expect(folders.map(({ name }) => name).filter((name) => !text.includes(name))).toEqual([]);
});
