// Runs the unit tests and one cluster of real processes on each supported version of Node, compiles the declarations with
// its types, and prints what came of it: `npm run test:node-versions -- 22 24`. The binaries and types are packages of npm's
// registry, kept below the temporary folder.
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../..', import.meta.url));
const vitest = join(root, 'node_modules', 'vitest', 'vitest.mjs');
const platform = `node-${process.platform === 'win32' ? 'win' : process.platform}-${process.arch}`;
const majors = process.argv.length > 2 ? process.argv.slice(2) : ['20', '22', '24', '26'];

const otherFolders = ['e2e', 'api-surface', 'runtimes', 'stacks', 'repo', 'package', 'bench', 'chaos'];
const unitTestFolders = readdirSync(join(root, 'test'), { withFileTypes: true })
  .filter((entry) => entry.isDirectory() && !otherFolders.includes(entry.name))
  .map(({ name }) => `test/${name}/`);

const reports = majors.map((major) => {
  const node = binaryOf(major);
  const version = execFileSync(node, ['--version'], { encoding: 'utf8' }).trim();
  const parts = [
    ['unit tests', ['--exclude', '**/scenarios/**', ...unitTestFolders]],
    ['interface', ['test/api-surface']],
    ['cluster', ['test/e2e/cluster.real.test.ts']],
  ];
  const results = parts.map(([name, args]) => ({ name, ...resultOf(node, args) }));
  return { version, results: [...results, { name: 'types', ...typesResult(major) }] };
});

for (const { version, results } of reports) {
  for (const { name, passed, failed, failures } of results) {
    console.log(`${version.padEnd(10)} ${name.padEnd(11)} ${passed} passed, ${failed} failed`);
    for (const failure of failures) console.log(`  ${failure}`);
  }
}
const isGood = reports.every(({ results }) => results.every(({ passed, failed }) => passed > 0 && failed === 0));
process.exit(isGood ? 0 : 1);

function binaryOf(major) {
  return installed(major, platform, join('bin', process.platform === 'win32' ? 'node.exe' : 'node'));
}

/** The declarations of all entries, as a program sees them that does not skip the checks of libraries. */
function typesResult(major) {
  const types = dirname(dirname(installed(major, '@types/node', 'index.d.ts')));
  const { exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const entries = Object.values(exports).flatMap((entry) => entry.types ?? []);
  const compiler = join(root, 'node_modules', '@typescript', 'native', 'bin', 'tsc');
  const options = ['--ignoreConfig', '--noEmit', '--strict', '--target', 'es2022', '--module', 'nodenext'];
  const args = [compiler, ...options, '--types', 'node', '--typeRoots', types, ...entries];
  const { status, stdout } = spawnSync(process.execPath, args, { cwd: root, encoding: 'utf8' });
  const failures = stdout.split('\n').filter((line) => line.includes('error TS'));
  const failed = Math.max(failures.length, status === 0 ? 0 : 1);
  return { passed: failed === 0 ? entries.length : 0, failed, failures };
}

/** The path of a file of a package. Installs the binary and the types together if it is missing. */
function installed(major, name, file) {
  const folder = join(tmpdir(), 'holdfast-node-versions', major);
  const path = join(folder, 'node_modules', name, file);
  if (existsSync(path)) return path;
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'package.json'), '{ "private": true }');
  const packages = [`${platform}@${major}`, `@types/node@${major}`];
  const args = ['install', '--ignore-scripts', '--no-audit', '--no-fund', ...packages];
  execFileSync('npm', args, { cwd: folder, stdio: 'inherit', shell: process.platform === 'win32' });
  return path;
}

function resultOf(node, args) {
  const report = join(tmpdir(), 'holdfast-node-versions', 'report.json');
  writeFileSync(report, '{ "testResults": [] }');
  const words = [vitest, 'run', ...args, '--reporter=default', '--reporter=json', `--outputFile.json=${report}`];
  const { status } = spawnSync(node, words, { cwd: root, stdio: ['ignore', 'inherit', 'inherit'] });
  const files = JSON.parse(readFileSync(report, 'utf8')).testResults;
  const tests = files.flatMap(({ assertionResults }) => assertionResults);
  const failures = tests.filter((test) => test.status === 'failed').map(({ fullName }) => fullName);
  // A file that cannot be loaded has no tests to count.
  const failed = Math.max(failures.length, status === 0 ? 0 : 1);
  return { passed: tests.filter((test) => test.status === 'passed').length, failed, failures };
}
