import { execFile } from 'node:child_process';
import { cp, mkdtemp, readFile, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Mutation } from './mutant.ts';
import { mutantFiles, planted } from './plant.ts';
import { TestRunner } from './runner/test-runner.ts';

/** What tests need: `dist` and `examples` for those that start processes, `bench` for the tools, `docs` for tests of the manual. */
const parts = [
  'raft',
  'storage',
  'src',
  'web',
  'test',
  'bench',
  'dist',
  'examples',
  'docs',
  '.ci',
  'package.json',
  'vitest.config.ts',
  'tsconfig.json',
  'tsconfig.base.json',
  'rolldown.config.mjs',
];

/** A copy of the repository to plant bugs in. */
export class Copy implements AsyncDisposable {
  readonly path: string;
  readonly tests: TestRunner;
  readonly #fileOf: ReturnType<typeof mutantFiles>;

  private constructor(path: string, endsAtMs: number) {
    this.path = path;
    this.tests = new TestRunner(path, endsAtMs);
    this.#fileOf = mutantFiles(path);
  }

  /** Its tests are stopped at `endsAtMs`, a time of `performance.now()`. */
  static async of(root: string, endsAtMs: number = Number.POSITIVE_INFINITY): Promise<Copy> {
    const path = await mkdtemp(join(tmpdir(), 'holdfast-mutants-'));
    for (const part of parts) await cp(join(root, part), join(path, part), { recursive: true });
    await symlink(join(root, 'node_modules'), join(path, 'node_modules'));
    return new Copy(path, endsAtMs);
  }

  /** Runs `work` on a copy that has this one bug. */
  async with<T>(mutant: Mutation, work: () => Promise<T>): Promise<T> {
    const file = this.#fileOf(mutant);
    const original = await readFile(file, 'utf8');
    await writeFile(file, planted(mutant, original));
    this.tests.changed(file);
    try {
      return await work();
    } finally {
      await writeFile(file, original);
      this.tests.changed(file);
    }
  }

  /** For tests that start processes: they run what was built. Types are not checked, since a mutant can leave a name unused. */
  async build(): Promise<void> {
    const run = (...args: readonly string[]) => promisify(execFile)('npm', args, { cwd: this.path });
    await run('run', 'tsc', '--', '-b', '--noCheck');
    await run('exec', '--', 'rolldown', '-c');
    await run('exec', '--', 'rolldown', '-c', 'web/rolldown.config.mjs');
  }

  /** Runs `work` with a build of the present sources, and then restores the earlier build. */
  async withBuild<T>(work: () => Promise<T>): Promise<T> {
    const [dist, saved] = [join(this.path, 'dist'), join(this.path, 'saved-dist')];
    await cp(dist, saved, { recursive: true, preserveTimestamps: true });
    try {
      await this.build();
      return await work();
    } finally {
      await rm(dist, { recursive: true, force: true });
      await rename(saved, dist);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.tests[Symbol.dispose]();
    await rm(this.path, { recursive: true, force: true });
  }
}
