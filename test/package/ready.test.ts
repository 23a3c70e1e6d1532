import { execFile } from 'node:child_process';
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { temporaryDirectory } from '../support/directory.ts';

const ready = fileURLToPath(new URL('../../.ci/ready.mjs', import.meta.url));

it('a project that installs a clone without its dependencies is told to install them first', async () => {
  const clone = temporaryDirectory({ removedBy: onTestFinished }).path;
  await cp(ready, join(clone, '.ci', 'ready.mjs'));

  const preparing = promisify(execFile)(process.execPath, [join(clone, '.ci', 'ready.mjs'), 'build']);

  await expect(preparing).rejects.toMatchObject({ stderr: expect.stringContaining(`run "npm ci" in ${clone}`) });
});
