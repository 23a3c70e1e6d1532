// Installs the packages of a fresh clone.
// Builds the package if its sources have changed since this script did it. `npm run build` always does it.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));

const settings = ['package.json', 'package-lock.json', 'tsconfig.json', 'tsconfig.base.json'];
const sources = [...settings, 'rolldown.config.mjs', 'raft', 'storage', 'src', 'web'];

/**
 * The hash of the sources that the results were made from. The configuration of the bundler removes this file, so it never
 * describes the results of others.
 */
const stamp = join(root, 'dist/unbundled/sources');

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

const hash = hashOf(sources);
if (existsSync(stamp) && readFileSync(stamp, 'utf8') === hash) {
  // The compiler looks for changes itself. Somebody may have run it alone, for other sources.
  run('npm run --silent tsc -- -b');
} else {
  console.error('npm run build');
  run('npm run build');
  writeFileSync(stamp, hash);
}
