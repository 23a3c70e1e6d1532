import { existsSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { temporaryDirectory } from './directory.ts';

it('a temporary directory goes with its content at the end of its block', () => {
  using parent = temporaryDirectory();
  {
    using directory = temporaryDirectory({ parent: parent.path });
    mkdirSync(join(directory.path, 'a', 'b'), { recursive: true });
    expect(readdirSync(parent.path)).toHaveLength(1);
  }

  expect(readdirSync(parent.path)).toEqual([]);
});

it('a temporary directory stays until its hook runs', () => {
  const hooks: (() => void)[] = [];
  const { path } = temporaryDirectory({ removedBy: (remove) => hooks.push(remove) });
  expect(existsSync(path)).toBe(true);

  for (const hook of hooks) hook();

  expect(existsSync(path)).toBe(false);
});
