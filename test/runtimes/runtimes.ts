import { join } from 'node:path';
import { project } from './install.ts';

export interface Runtime {
  readonly name: string;
  /** The package with the program, as `project/package.json` names it. */
  readonly source: string;
  readonly program: string;
  readonly flags: readonly string[];
}

const { arch } = process;

export const newestLts: Runtime = {
  name: 'the newest LTS of Node.js',
  source: `node-linux-${arch}`,
  program: 'bin/node',
  flags: [],
};

export const bun: Runtime = {
  name: 'Bun',
  source: `@oven/bun-linux-${arch === 'arm64' ? 'aarch64' : arch}`,
  program: 'bin/bun',
  flags: ['--no-install'],
};

export const deno: Runtime = {
  name: 'Deno',
  source: `@deno/linux-${arch}-glibc`,
  program: 'deno',
  flags: ['run', '--allow-all', '--no-lock'],
};

export const programOf = ({ source, program }: Runtime): string => join(project, 'node_modules', source, program);

/** Without these variables, Deno looks for updates, and Bun reports its crashes. */
export const offline: NodeJS.ProcessEnv = { DENO_NO_UPDATE_CHECK: '1', DO_NOT_TRACK: '1' };

/** With these variables, glibc overwrites all memory that is freed. A later use then crashes at once, and not only rarely. */
export const poisonedMemory: NodeJS.ProcessEnv = {
  MALLOC_PERTURB_: '165',
  GLIBC_TUNABLES: 'glibc.malloc.tcache_count=0',
};
