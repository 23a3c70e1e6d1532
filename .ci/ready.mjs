// Installs the packages of a fresh clone.
// Builds the package and the programs for developers, each only if its sources have changed since this script did it.
// `npm run build` and `npm run programs` always do it. With the argument `build`, it builds the package only.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));

const settings = ['package.json', 'package-lock.json', 'tsconfig.json', 'tsconfig.base.json'];
const sources = ['raft', 'storage', 'src'];

/**
 * `stamp`: a file beside the results, with the hash of the sources that they were made from. The configurations of the
 * bundler remove it, so it never describes the results of others.
 */
const steps = [
  { script: 'build', stamp: 'dist/unbundled/sources', from: [...settings, 'rolldown.config.mjs', ...sources, 'web'] },
  { script: 'programs', stamp: '.programs/sources', from: [...settings, ...sources, 'test', 'bench'] },
];

function filesIn(path) {
  if (!statSync(join(root, path)).isDirectory()) return [path];
  return readdirSync(join(root, path))
    .sort()
    .filter((name) => !name.endsWith('.tsbuildinfo') && name !== 'node_modules')
    .flatMap((name) => filesIn(`${path}/${name}`));
}

function hashOf(paths) {
  const hash = createHash('sha256').update(process.version);
  for (const path of paths.flatMap(filesIn)) {
    const bytes = readFileSync(join(root, path));
    hash.update(`\n${path} ${bytes.length}\n`).update(bytes);
  }
  return hash.digest('hex');
}

/** Prints the output of a command only if it fails: the bundler lists hundreds of files. */
function run(command) {
  // On Windows, npm is a batch file, which only a shell can start.
  const options = { cwd: root, encoding: 'utf8', shell: true, maxBuffer: 2 ** 27 };
  const { status, stdout } = spawnSync(command, { ...options, stdio: ['ignore', 'pipe', 'inherit'] });
  if (status === 0) return;
  process.stderr.write(stdout);
  process.exit(status ?? 1);
}

if (!existsSync(join(root, 'node_modules/rolldown/package.json'))) {
  console.error('npm ci');
  // The script `prepare` would start this file again. The other flags override what npm inherits from its caller, such
  // as NODE_ENV=production or `npm install --global`.
  run('npm ci --ignore-scripts --include=dev --no-global --no-dry-run --no-audit --no-fund --loglevel=error');
}

const [, , only] = process.argv;
for (const { script, stamp, from } of steps.filter(({ script }) => only === undefined || script === only)) {
  const path = join(root, stamp);
  const hash = hashOf(from);
  const isFresh = existsSync(path) && readFileSync(path, 'utf8') === hash;
  // The compiler looks for changes itself. Somebody may have run it alone, for other sources.
  if (isFresh && script === 'build') run('npm run --silent tsc -- -b');
  if (isFresh) continue;
  console.error(`npm run ${script}`);
  run(`npm run ${script}`);
  writeFileSync(path, hash);
}
