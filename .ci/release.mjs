// Makes a release in this clone: `npm run release -- 0.3.0`. It gives the section "Unreleased" of the changelog its version
// and date, sets the version of the package, commits both, and makes a tag with that section as its notes. It pushes and
// publishes nothing. With `--dry-run` it only prints the notes.
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';

const [version, ...flags] = process.argv.slice(2);
const isDry = flags.includes('--dry-run');

const git = (...args) => execFileSync('git', args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] }).trim();

const stop = (text) => {
  console.error(text);
  process.exit(1);
};

/** Compares `1.10.0` and `1.9.0` by their numbers. */
const isHigher = (one, other) => {
  const [a, b] = [one, other].map((text) => text.split('.').map(Number));
  const place = a.findIndex((number, at) => number !== b[at]);
  return place >= 0 && a[place] > b[place];
};

if (!/^\d+\.\d+\.\d+$/.test(version ?? '') || flags.some((flag) => flag !== '--dry-run')) {
  stop('expected: npm run release -- VERSION [--dry-run], with a version such as 0.3.0');
}
const manifest = JSON.parse(readFileSync('package.json', 'utf8'));
const changelog = readFileSync('CHANGELOG.md', 'utf8');
// Between releases, the package already has the next version, so that its nodes can be told from those of the last one.
const isNext =
  version === manifest.version &&
  !changelog.split('\n').some((line) => line.split(' ')[1] === version && line.startsWith('## '));
if (!isNext && !isHigher(version, manifest.version))
  stop(`${version} is not higher than the present version, ${manifest.version}`);
if (git('status', '--porcelain') !== '') stop('there are changes that are not committed');
if (git('tag', '--list', `v${version}`) !== '') stop(`the tag v${version} exists already`);

const [, before, section, after] = /^([\s\S]*?\n)## Unreleased\n([\s\S]*?)(\n## [\s\S]*)?$/.exec(changelog) ?? [];
const notes = section?.trim() ?? '';
if (notes === '') stop('the section "Unreleased" of CHANGELOG.md is missing or empty');

const missingLinks = ['repository', 'homepage', 'bugs'].filter((key) => manifest[key] === undefined);
if (missingLinks.length > 0)
  console.error(`package.json lacks ${missingLinks.join(', ')}: add them before you publish`);

if (isDry) {
  console.log(notes);
} else {
  const date = new Date().toISOString().slice(0, 10);
  writeFileSync('CHANGELOG.md', `${before}## Unreleased\n\n## ${version} - ${date}\n\n${notes}\n${after ?? ''}`);
  const npmFlags = ['--no-git-tag-version', '--ignore-scripts', '--allow-same-version'];
  execFileSync('npm', ['version', version, ...npmFlags], { stdio: 'ignore' });
  git('commit', '--all', '--message', `Release ${version}`);
  // Headings of the notes begin with the character that git takes for comments.
  git('tag', '--annotate', '--cleanup=verbatim', '--message', `${version}\n\n${notes}\n`, `v${version}`);
  console.log(`The commit and the tag v${version} are here only. To publish them:\n`);
  console.log(
    `  git push --follow-tags\n  npm publish --ignore-scripts=false\n\nThe notes: git tag --list --format='%(contents:body)' v${version}`,
  );
}
