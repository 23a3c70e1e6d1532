import { mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, it, vi } from 'vitest';
import { homePath, shellPath, tildeFolderWarning } from '../../src/config/home-path.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { needsPosix } from '../systems.ts';

const before = process.cwd();
afterEach(() => void vi.unstubAllEnvs());

/** Works in a new directory, which has the home directory in it. */
async function inNewDirectory(work: () => void): Promise<void> {
  using directory = temporaryDirectory();
  for (const name of ['HOME', 'USERPROFILE']) vi.stubEnv(name, join(directory.path, 'home'));
  process.chdir(directory.path);
  try {
    work();
  } finally {
    process.chdir(before);
  }
}

it('a path stays in a folder named ~ that cannot be read, because it may exist there', () =>
  inNewDirectory(() => {
    needsPosix('symbolic links');
    // Unlike missing permissions, a link to itself also stops root.
    symlinkSync('~', '~');

    expect(homePath('~/data')).toBe('~/data');
  }));

it('the warning does not advise a move onto a directory that exists', () =>
  inNewDirectory(() => {
    mkdirSync('~/data', { recursive: true });
    expect(tildeFolderWarning('~/data')).toContain('move it to');

    mkdirSync('home/data', { recursive: true });
    expect(tildeFolderWarning('~/data')).not.toContain('move it to');
  }));

it('a path in a folder named ~ is written so that a shell leaves it there', () => {
  expect(['~/data', 'data', '/data'].map(shellPath)).toEqual(['./~/data', 'data', '/data']);
});
