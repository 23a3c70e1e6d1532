import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { freshDirectory } from '../host/thread/threads.ts';

const program = fileURLToPath(new URL('global-changes.mjs', import.meta.url));

it('no entry changes anything global, and a node leaves only the set that all releases share', async () => {
  const printed = execFileSync(process.execPath, [program], { cwd: await freshDirectory(), encoding: 'utf8' });

  expect(JSON.parse(printed)).toEqual({ imports: [], use: ['__holdfastOpenDirectories'] });
});
