import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** A project with a lock file of its own, which uses Holdfast as users do. */
export interface UserProject {
  /**
   * The installed copy. It is outside the repository, so that it finds none of our tools, and is kept between runs,
   * because its packages can be several hundred megabytes.
   */
  readonly path: string;
  /** Copies the project's files, and installs its packages unless they are there. Their install scripts do not run. */
  installPackages(): void;
  /** Like `installPackages`, and adds Holdfast as it is packed now. Only the first call in a process does anything. */
  install(): void;
}

/** `folder` has the `package.json` and the lock file. Nothing is installed yet. */
export function userProject(name: string, folder: URL): UserProject {
  const template = fileURLToPath(folder);
  const lockHash = createHash('sha256').update(readFileSync(join(template, 'package-lock.json')));
  const path = join(tmpdir(), `holdfast-${name}-${lockHash.digest('hex').slice(0, 12)}`);
  const installPackages = (): void => {
    copyFiles(template, path);
    installOnce(path);
  };
  const install = (): void => {
    if (installed.has(path)) return;
    installPackages();
    unpackHoldfast(path);
    linkDependencies(join(path, 'node_modules'));
    installed.add(path);
  };
  return { path, installPackages, install };
}

const root = fileURLToPath(new URL('../..', import.meta.url));
const installed = new Set<string>();

const run = (program: string, args: readonly string[], cwd: string): string =>
  execFileSync(program, args, { cwd, encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] }).trim();

/** Replaces whole folders, so that a file that was deleted from one of them does not stay in the copy. */
function copyFiles(template: string, project: string): void {
  for (const entry of readdirSync(template).filter((name) => name !== 'node_modules')) {
    rmSync(join(project, entry), { recursive: true, force: true });
    cpSync(join(template, entry), join(project, entry), { recursive: true });
  }
}

function installOnce(project: string): void {
  const stamp = join(project, 'node_modules', '.complete');
  if (existsSync(stamp)) return;
  run('npm', ['ci', '--ignore-scripts', '--no-audit', '--no-fund'], project);
  writeFileSync(stamp, '');
}

function unpackHoldfast(project: string): void {
  const folder = join(project, 'node_modules', 'holdfast');
  const printed = run('npm', ['pack', '--ignore-scripts', '--silent', '--pack-destination', project], root);
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder);
  run('tar', ['-xzf', printed.split('\n').at(-1) ?? '', '--strip-components=1', '-C', folder], project);
}

/** Holdfast gets the dependencies of this repository's lock file, and those peers that the project does not have. */
function linkDependencies(modules: string): void {
  const { dependencies, peerDependencies } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  for (const name of Object.keys({ ...dependencies, ...peerDependencies })) {
    if (name in peerDependencies && existsSync(join(modules, name))) continue;
    const link = join(modules, 'holdfast', 'node_modules', name);
    mkdirSync(dirname(link), { recursive: true });
    symlinkSync(join(root, 'node_modules', name), link);
  }
}
