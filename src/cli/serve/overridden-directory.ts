import { stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { memberIdIn, realPathOf } from '../../../storage/index.ts';
import { givenAs, type OverriddenPath, overriddenDataDirs, type Sources } from '../../config/index.ts';
import { isBlankDirectory } from '../../host/embedded/index.ts';
import { messageOf } from '../../platform/index.ts';
import type { ServeSettings } from './settings.ts';

/**
 * Describes the other data directories that a flag or a variable overrides. A variable is often set by an image or a systemd unit,
 * unknown to the author of the file. A flag is typed on purpose, so it counts only if the data of the node may be left behind.
 */
export async function overriddenDirectoryWarnings(
  settings: ServeSettings,
  sources: Sources,
): Promise<readonly string[]> {
  const warnings = await Promise.all(overriddenDataDirs(sources).map((each) => warningOf(each, settings, sources)));
  return warnings.filter((warning) => warning !== undefined);
}

async function warningOf(
  overridden: OverriddenPath,
  { dataDir, nodeId }: ServeSettings,
  sources: Sources,
): Promise<string | undefined> {
  const [used, ignored] = [resolve(dataDir), resolve(overridden.path)];
  if ((await identityOf(used)) === (await identityOf(ignored))) return undefined;
  const winner = givenAs('dataDir', sources);
  const conflict = `${winner} names ${used}, and overrides ${ignored} (${overridden.where})`;
  const removal = overridden.source === 'file' ? 'remove dataDir from the file' : `unset ${overridden.where}`;
  const finding = await findingIn(ignored, nodeId, givenAs('nodeId', sources) !== undefined);
  if (finding === undefined) {
    return sources.flags.dataDir === undefined ? `${conflict}: ${removal}, or give both the same path` : undefined;
  }
  if (!(await isBlankDirectory(used))) {
    const advice = `A start on older data could bring a former cluster back, so ${removal}`;
    return `${conflict}. Node ${nodeId} uses its data in ${used}, but ${finding}. ${advice}`;
  }
  return (
    `${conflict}. Node ${nodeId} has no data in ${used}, but ${finding}. ` +
    `If those are its latest data, stop this process first, and then move them to ${used} or set ${winner} to ${ignored}. ` +
    `If it has none there, or they are out of date, ${removal}`
  );
}

/** Is the same for all names of a directory, also of one that does not exist yet. */
const identityOf = (path: string): Promise<string> =>
  stat(path, { bigint: true }).then(
    ({ dev, ino }) => `${dev} ${ino}`,
    () => realPathOf(path),
  );

/** Undefined if the directory is known to have no data of this node. Without a given id, those of any node may be meant. */
async function findingIn(path: string, nodeId: string, isIdGiven: boolean): Promise<string | undefined> {
  try {
    const owner = await memberIdIn(path);
    if (owner === nodeId) return `${path} has its data`;
    if (owner === undefined || isIdGiven) return undefined;
    return `${path} has the data of node "${owner}", which it can use only with --node-id ${owner}`;
  } catch (error) {
    return `${path} may have its data, and cannot be read (${messageOf(error)})`;
  }
}
