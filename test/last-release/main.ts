// Runs a release's own tests of the public interface against this version, and lists the differences.
import { execFileSync, execSync, spawnSync } from 'node:child_process';
import { cpSync, existsSync, readFileSync, realpathSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { commitOf } from '../e2e/released-build.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { comparisonOf, type Report } from './comparison.ts';

/** What this version contributes. All else is the release's. */
const product = ['raft', 'storage', 'src', 'web', 'dist', 'package.json'];

const publicTests = [
  ...[
    'api',
    'testing',
    'facades',
    'fencing',
    'adapters',
    'config',
    'metrics',
    'dashboard',
    'backup',
    'cli',
    'host',
    'security',
  ].map((name) => `test/${name}/`),
  'test/e2e/cli/',
  'test/e2e/json-output',
];

/** It would only find that the former manual lacks the new metrics. */
const manualTest = 'test/metrics/documentation*';

const { values, positionals } = parseArgs({ options: { release: { type: 'string' } }, allowPositionals: true });
const chosen = Object.entries(commitOf).findLast(([name]) => name === (values.release ?? name));
if (chosen === undefined) {
  console.error(`--release must be one of ${Object.keys(commitOf).join(', ')}, got ${values.release}`);
  process.exitCode = 2;
} else {
  const [release, commit] = chosen;
  using directory = temporaryDirectory();
  const folder = realpathSync(directory.path);
  assemble(folder, commit);
  const { lines, isSame } = comparisonOf(runTests(folder, positionals.length > 0 ? positionals : publicTests), folder);
  console.log([`\nThe tests of ${release} against this version:`, ...lines].join('\n'));
  process.exitCode = isSame ? 0 : 1;
}

function assemble(folder: string, commit: string): void {
  const leftOut = [...product, manualTest].map((path) => `:!${path}`);
  const archive = execFileSync('git', ['archive', commit, '--', '.', ...leftOut], { maxBuffer: 2 ** 29 });
  execFileSync('tar', ['-xf', '-'], { cwd: folder, input: archive });
  for (const path of product) cpSync(path, join(folder, path), { recursive: true });
  symlinkSync(resolve('node_modules'), join(folder, 'node_modules'), 'junction');
  installTestLibraries(join(folder, 'test'), commit);
}

/** Tests only work with the major versions of these libraries that they were written for. In `folder`, they find them before ours. */
function installTestLibraries(folder: string, commit: string): void {
  const { devDependencies } = JSON.parse(execFileSync('git', ['show', `${commit}:package.json`], { encoding: 'utf8' }));
  const flags = '--prefix . --no-save --ignore-scripts --prefer-offline --no-audit --no-fund --loglevel=error';
  const packages = Object.keys(devDependencies)
    .filter((name) => name === 'fast-check' || name.startsWith('@opentelemetry/'))
    .map((name) => `${name}@${devDependencies[name]}`);
  // On Windows, npm is a batch file, which only a shell can start.
  execSync(`npm install ${flags} ${packages.join(' ')}`, { cwd: folder, stdio: 'inherit' });
}

function runTests(folder: string, filters: readonly string[]): Report {
  const file = join(folder, 'report.json');
  const flags = ['--no-cache', '--reporter=default', '--reporter=json', `--outputFile.json=${file}`];
  const args = ['node_modules/vitest/vitest.mjs', 'run', ...filters, ...flags];
  const { status } = spawnSync(process.execPath, args, { cwd: folder, stdio: ['ignore', 'inherit', 'inherit'] });
  return { status, files: existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')).testResults : [] };
}
