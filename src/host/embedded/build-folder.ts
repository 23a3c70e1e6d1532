import { sep } from 'node:path';
import { type Logger, report } from '../../platform/index.ts';

/** Folders that Next.js, Nitro, Nuxt and SvelteKit empty when they build. Names such as `build` also have other uses. */
const buildFolders: readonly string[] = ['.next', '.output', '.nuxt', '.svelte-kit'];

/**
 * Warns if the next build would delete the data of a node, also without a logger. `dataDir` is the real path, so a link
 * that leads out of such a folder causes no warning.
 */
export function warnOfBuildFolder(dataDir: string, logger: Logger): void {
  const folder = dataDir.split(sep).find((name) => buildFolders.includes(name));
  if (folder === undefined) return;
  const risk = `the data directory is inside ${folder}, which the next build deletes with all that the node has stored`;
  report(logger, {
    logLevel: 'warn',
    text: `${risk}: set dataDir to an absolute path outside of it`,
    about: { dataDir },
  });
}
