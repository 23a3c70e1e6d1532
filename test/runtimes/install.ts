import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../..', import.meta.url));
const template = fileURLToPath(new URL('project', import.meta.url));
const lockHash = createHash('sha256')
  .update(readFileSync(join(template, 'package-lock.json')))
  .digest('hex');

/**
 * The installed copy of `project/`. It is outside the repository, so that it finds none of our tools, and is kept between
 * runs, because its packages are several hundred megabytes.
 */
export const project: string = join(tmpdir(), `holdfast-runtimes-${lockHash.slice(0, 12)}`);

const modules = join(project, 'node_modules');

/** Vitest calls this once before the tests. It installs the project's packages, and then Holdfast as it is packed now. */
export function setup(): void {
  rmSync(join(project, 'src'), { recursive: true, force: true });
  cpSync(template, project, { recursive: true });
  installOnce();
  unpackHoldfast();
  linkDependencies();
}

const run = (program: string, args: readonly string[], cwd: string): string =>
  execFileSync(program, args, { cwd, encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] }).trim();

function installOnce(): void {
  const stamp = join(modules, '.complete');
  if (existsSync(stamp)) return;
  run('npm', ['ci', '--ignore-scripts', '--no-audit', '--no-fund'], project);
  writeFileSync(stamp, '');
}

function unpackHoldfast(): void {
  const folder = join(modules, 'holdfast');
  const printed = run('npm', ['pack', '--ignore-scripts', '--silent', '--pack-destination', project], root);
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder);
  run('tar', ['-xzf', printed.split('\n').at(-1) ?? '', '--strip-components=1', '-C', folder], project);
}

/** Holdfast gets the dependencies of this repository's lock file, and those peers that the project does not have. */
function linkDependencies(): void {
  const { dependencies, peerDependencies } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  for (const name of Object.keys({ ...dependencies, ...peerDependencies })) {
    if (name in peerDependencies && existsSync(join(modules, name))) continue;
    const link = join(modules, 'holdfast', 'node_modules', name);
    mkdirSync(dirname(link), { recursive: true });
    symlinkSync(join(root, 'node_modules', name), link);
  }
}
