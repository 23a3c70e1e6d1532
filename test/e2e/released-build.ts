import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, renameSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { type BuildOptions, build } from 'rolldown';
import type { Release } from '../formats/golden.ts';
import { temporaryDirectory } from '../support/directory.ts';

const repository = fileURLToPath(new URL('../..', import.meta.url));

export const commitOf: Readonly<Record<Release, string>> = {
  '0.1.0': '7774980',
  '0.2.0': 'c3020175',
  '0.3.0': '431b6f62',
  '0.4.0': '96d0409b',
  '0.5.0': 'd7e52cc7',
  '0.6.0': '8c3a49f3',
  '0.7.0': '25df8b50',
  '0.8.0': '61d910ed',
  '0.9.0': '0daae859',
  '0.10.0': '50897609',
  '0.11.0': 'e3997772',
};

/** The URL of the main entry of a build, by default that of this repository. */
export const entryUrlOf = (root: string = repository): string => pathToFileURL(join(root, 'dist/src/index.js')).href;

/** The main entry of a build. Its type is that of this version, of which it has a part. */
export const entryOf = (root: string): Promise<typeof import('holdfast')> => import(entryUrlOf(root));

/**
 * The folder of a build of `commit`, made of the history of this clone and kept in the temporary folder for the next run.
 * `missing` says why there is none. It runs with the packages that are installed here.
 */
export async function builtRelease(commit: string): Promise<{ readonly root: string } | { readonly missing: string }> {
  const place = createHash('sha256').update(repository).digest('hex').slice(0, 8);
  const root = join(tmpdir(), `holdfast-${commit}-${place}`);
  if (existsSync(root)) return { root };
  try {
    execFileSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: repository, stdio: 'ignore' });
  } catch {
    return { missing: `commit ${commit} is not in the history of this clone: fetch all of it to run this test` };
  }
  const { path: draft, remove } = temporaryDirectory();
  const archive = execFileSync('git', ['archive', commit, '--', '.', ':!test', ':!docs'], {
    cwd: repository,
    maxBuffer: 64 * 1024 * 1024,
  });
  execFileSync('tar', ['-xf', '-'], { cwd: draft, input: archive });
  symlinkSync(join(repository, 'node_modules'), join(draft, 'node_modules'), 'junction');
  await build(await bundlingOf(draft));
  try {
    renameSync(draft, root);
  } catch {
    // Another run was faster.
    remove();
  }
  return { root };
}

/** The release's own settings for the bundler. Release 0.1.0 has none, and loads no file but its entry. */
async function bundlingOf(folder: string): Promise<BuildOptions> {
  const file = join(folder, 'rolldown.config.mjs');
  if (!existsSync(file)) {
    const output = { file: join(folder, 'dist/src/index.js') };
    return { input: join(folder, 'src/index.ts'), platform: 'node', external: /^(?![A-Za-z]:)[^./\\]/, output };
  }
  const { default: builds }: { readonly default: BuildOptions | [BuildOptions, ...BuildOptions[]] } = await import(
    pathToFileURL(file).href
  );
  // The first of several builds is that of the ES modules.
  const own = Array.isArray(builds) ? builds[0] : builds;
  // Its plugins only prepare the package for publishing.
  return { ...own, cwd: folder, plugins: [], output: { ...own.output, dir: join(folder, 'dist') } };
}
