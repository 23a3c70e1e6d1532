import { sep } from 'node:path';
import { type Logger, report } from '../../platform/index.ts';

/** Folders that Next.js, Nitro, Nuxt and SvelteKit empty when they build. Names such as `build` also have other uses. */
const buildFolders: readonly string[] = ['.next', '.output', '.nuxt', '.svelte-kit'];

/**
 * Says why no data may be created at a path, if the next build would delete them. It must be a real path, so that a link
 * which leads out of such a folder is accepted.
 */
export function buildFolderRisk(realPath: string): string | undefined {
  const risk = riskAt(realPath);
  return risk && `dataDir: ${realPath} is ${risk}. Give an absolute path outside of it`;
}

/** Warns if the next build would delete the data that a node already has, also without a logger. */
export function warnOfBuildFolder(realPath: string, logger: Logger): void {
  const risk = riskAt(realPath);
  if (risk === undefined) return;
  const remedy = 'stop the node, move the directory out of that folder, and set dataDir to its absolute path';
  report(logger, { logLevel: 'warn', text: `the data directory is ${risk}: ${remedy}`, about: { dataDir: realPath } });
}

function riskAt(realPath: string): string | undefined {
  const folder = realPath.split(sep).find((name) => buildFolders.includes(name));
  return folder && `inside ${folder}, which the next build deletes with all that the node stores`;
}
