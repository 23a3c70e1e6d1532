import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { temporaryDirectory } from '../support/directory.ts';

const script = fileURLToPath(new URL('../../.ci/release.mjs', import.meta.url));
const changelog = '# Changelog\n\n## Unreleased\n\n### Added\n\n- A lock.\n\n## 0.1.0\n\n- First.\n';

const noLinks = 'package.json lacks repository, homepage, bugs: add them before you publish';

let folder: string;
const git = (...args: readonly string[]): string =>
  execFileSync('git', ['-c', 'user.name=t', '-c', 'user.email=t@example.org', ...args], {
    cwd: folder,
    encoding: 'utf8',
  }).trim();

const release = (...args: readonly string[]) => {
  const env = { ...process.env, GIT_AUTHOR_NAME: 't', GIT_AUTHOR_EMAIL: 't@example.org' };
  const committer = { GIT_COMMITTER_NAME: 't', GIT_COMMITTER_EMAIL: 't@example.org' };
  const { status, stdout, stderr } = spawnSync(process.execPath, [script, ...args], {
    cwd: folder,
    encoding: 'utf8',
    env: { ...env, ...committer },
  });
  return { status, stdout, stderr: stderr.trim() };
};

beforeEach(() => {
  folder = temporaryDirectory({ removedBy: onTestFinished }).path;
  writeFileSync(join(folder, 'package.json'), '{ "name": "x", "version": "0.1.0" }\n');
  writeFileSync(join(folder, 'CHANGELOG.md'), changelog);
  git('init', '--quiet');
  git('add', '.');
  git('commit', '--quiet', '--message', 'Begin');
});

it('a dry run prints the notes and changes nothing', () => {
  expect(release('0.2.0', '--dry-run')).toEqual({ status: 0, stdout: '### Added\n\n- A lock.\n', stderr: noLinks });
  expect([git('status', '--porcelain'), git('tag'), git('rev-list', '--count', 'HEAD')]).toEqual(['', '', '1']);
});

it('a release is a commit and a tag with the notes of the changelog', () => {
  expect(release('0.2.0')).toMatchObject({ status: 0, stderr: noLinks });

  expect(git('status', '--porcelain')).toBe('');
  expect(git('tag', '--list', '--format=%(contents)', 'v0.2.0')).toBe('0.2.0\n\n### Added\n\n- A lock.');
  expect(git('rev-parse', 'v0.2.0^{commit}')).toBe(git('rev-parse', 'HEAD'));
  expect(JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))).toMatchObject({ version: '0.2.0' });
  const released =
    /## Unreleased\n\n## 0\.2\.0 - \d{4}-\d\d-\d\d\n\n### Added\n\n- A lock\.\n\n## 0\.1\.0\n\n- First\.\n$/;
  expect(readFileSync(join(folder, 'CHANGELOG.md'), 'utf8')).toMatch(released);
});

it('the version that the package already has is released, if the changelog does not have it', () => {
  writeFileSync(join(folder, 'package.json'), '{ "name": "x", "version": "0.2.0" }\n');
  git('commit', '--all', '--message', 'Begin 0.2.0');

  expect(release('0.2.0').status).toBe(0);

  expect(git('tag', '--list')).toBe('v0.2.0');
  expect(release('0.2.0').stderr).toBe('0.2.0 is not higher than the present version, 0.2.0');
});

it('nothing is released twice, with a lower version, without notes, or with uncommitted changes', () => {
  expect(release('0.1.0').stderr).toBe('0.1.0 is not higher than the present version, 0.1.0');
  expect(release('next').stderr).toContain('expected: npm run release');
  writeFileSync(join(folder, 'open'), '');
  expect(release('0.2.0').stderr).toBe('there are changes that are not committed');
  rmSync(join(folder, 'open'));
  release('0.2.0');
  expect(release('0.3.0').stderr).toBe('the section "Unreleased" of CHANGELOG.md is missing or empty');
});
