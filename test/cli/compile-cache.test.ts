import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  realpathSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { basename, join } from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { folderOfInstallation, privateFolderIn } from '../../src/cli/compile-cache.ts';
import { temporaryDirectory } from '../support/directory.ts';

describe.skipIf(process.platform === 'win32')('the folder of the compile cache', () => {
  let home: string;
  let caches: string;
  let folder: string;
  beforeEach(() => {
    home = realpathSync(temporaryDirectory({ removedBy: onTestFinished }).path);
    caches = join(home, '.cache');
    folder = join(caches, 'holdfast');
    mkdirSync(caches, { mode: 0o755 });
  });

  it('is made for its user alone, and found again', () => {
    expect(privateFolderIn(caches)).toBe(folder);
    expect(statSync(folder).mode & 0o777).toBe(0o700);
    expect(privateFolderIn(caches)).toBe(folder);
  });

  it('keeps the code of the two latest installations, and nothing else', () => {
    mkdirSync(join(folder, 'v22.8.0-x64-of-an-earlier-release'), { recursive: true });
    utimesSync(join(folder, 'v22.8.0-x64-of-an-earlier-release'), 0, 0);
    const entries = [1, 2, 3, 4].map((deployment) => join(home, `main-${deployment}.js`));

    const made = entries.map((entry, at) => {
      writeFileSync(entry, '');
      const own = folderOfInstallation(folder, entry);
      utimesSync(own, at + 1, at + 1);
      return own;
    });

    expect(entries.slice(2).map((entry) => folderOfInstallation(folder, entry))).toEqual(made.slice(2));
    expect(new Set(readdirSync(folder))).toEqual(new Set(made.slice(2).map((own) => basename(own))));
  });

  it('is not made in the home of another user', () => {
    expect(privateFolderIn(caches, statSync(caches).uid + 1)).toBeUndefined();
    expect(existsSync(folder)).toBe(false);
  });

  it.each([0o770, 0o707])('is refused if it or a folder above it has the mode %i', (mode) => {
    mkdirSync(folder, { mode: 0o700 });
    for (const path of [folder, caches, home]) {
      chmodSync(path, mode);
      expect(privateFolderIn(caches), path).toBeUndefined();
      chmodSync(path, 0o700);
    }
    expect(privateFolderIn(caches)).toBe(folder);
  });

  it('is refused if others can enter it', () => {
    mkdirSync(folder);
    chmodSync(folder, 0o755);
    expect(privateFolderIn(caches)).toBeUndefined();
  });

  it('is refused if it is a link, whose target could be replaced', () => {
    symlinkSync(home, folder);
    expect(privateFolderIn(caches)).toBeUndefined();
  });

  it('is judged at its real place if the caches are behind a link', () => {
    const link = join(temporaryDirectory({ removedBy: onTestFinished }).path, 'link');
    symlinkSync(caches, link);
    expect(privateFolderIn(link)).toBe(folder);
    chmodSync(home, 0o777);
    expect(privateFolderIn(link)).toBeUndefined();
  });
});
