// `.ci/install-tools` runs this file before the packages of npm are installed, so it imports none.

import { execFile } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { findProgram } from './find-program.ts';

/** Installs packages below the temporary folder, keeps them for the next run, and returns the folder of their programs. */
export async function fromCondaForge(packages: readonly string[]): Promise<string> {
  const prefix = join(tmpdir(), `holdfast-conda-${packages.join('-').replaceAll('=', '')}`);
  const stamp = join(prefix, '.complete');
  if (!existsSync(stamp)) {
    const args = ['create', '-y', '-q', '-p', prefix, '--override-channels', '-c', 'conda-forge', ...packages];
    await promisify(execFile)(findProgram('micromamba') ?? 'micromamba', args);
    writeFileSync(stamp, '');
  }
  return join(prefix, 'bin');
}

/** Why `pythonPrograms` would fail on this machine, or undefined. */
export const pythonMissing: string | undefined =
  findProgram('micromamba') === undefined ? 'the tools for Python need micromamba' : undefined;

let python: Promise<string> | undefined;

/** The folder with `ruff`, `mypy`, and a `python` that has the drivers. Versions are fixed, because new ones have new rules. */
export function pythonPrograms(): Promise<string> {
  python ??= fromCondaForge(['python', 'ruff=0.16', 'mypy=2.3', 'psycopg=3', 'pymysql=1']);
  return python;
}
