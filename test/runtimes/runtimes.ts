import { join } from 'node:path';
import { project } from './install.ts';

export interface Runtime {
  readonly name: string;
  readonly program: string;
  readonly flags: readonly string[];
}

interface PinnedRuntime extends Runtime {
  /** The package with the program, as `project/package.json` names it. */
  readonly source: string;
}

const { arch } = process;

const inPackage = (source: string, file: string) => ({ source, program: join(project, 'node_modules', source, file) });

export const nodeJs: Runtime = { name: 'Node.js', program: process.execPath, flags: [] };

export const bun: PinnedRuntime = {
  name: 'Bun',
  ...inPackage(`@oven/bun-linux-${arch === 'arm64' ? 'aarch64' : arch}`, 'bin/bun'),
  flags: ['--no-install'],
};

export const deno: PinnedRuntime = {
  name: 'Deno',
  ...inPackage(`@deno/linux-${arch}-glibc`, 'deno'),
  flags: ['run', '--allow-all', '--no-lock'],
};

/** Without these variables, Deno looks for updates, and Bun reports its crashes. */
export const offline: NodeJS.ProcessEnv = { DENO_NO_UPDATE_CHECK: '1', DO_NOT_TRACK: '1' };

/** With these variables, glibc overwrites all memory that is freed. A later use then crashes at once, and not only rarely. */
export const poisonedMemory: NodeJS.ProcessEnv = {
  MALLOC_PERTURB_: '165',
  GLIBC_TUNABLES: 'glibc.malloc.tcache_count=0',
};
