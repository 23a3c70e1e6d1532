import { stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { memberDataIn, memberIdIn, realPathOf } from '../../../storage/index.ts';
import { givenAs, overriddenDataDir, type Sources } from '../../config/index.ts';
import { messageOf } from '../../platform/index.ts';
import { usageFailure } from '../output/exit-codes.ts';
import type { ServeSettings } from './settings.ts';

/**
 * Returns a warning if `HOLDFAST_DATA_DIR` wins over another `dataDir` in the configuration file, as it does under the systemd unit.
 * Throws if the node could then begin a new cluster, although its data may be in the directory of the file. That cluster would
 * grant the leases and sticky holds of the former one again.
 */
export async function checkOverriddenDirectory(settings: ServeSettings, sources: Sources): Promise<readonly string[]> {
  const overridden = overriddenDataDir(sources);
  if (overridden === undefined) return [];
  const [used, ignored] = [resolve(settings.dataDir), resolve(overridden.path)];
  if ((await identityOf(used)) === (await identityOf(ignored))) return [];
  const conflict = `HOLDFAST_DATA_DIR names ${used}, and overrides ${ignored} (${overridden.where})`;
  // The store reports a directory in use that cannot be read.
  const isBlank = (await memberDataIn(used).catch(() => 'unreadable')) === 'none';
  const finding = await findingIn(ignored, settings.nodeId, givenAs('nodeId', sources) !== undefined);
  if (finding === undefined) return [`${conflict}: remove dataDir from the file, or give both the same path`];
  if (!isBlank) {
    const advice = 'Remove dataDir from the file: a start on older data could bring a former cluster back';
    return [`${conflict}. Node ${settings.nodeId} uses its data in ${used}, but ${finding}. ${advice}`];
  }
  const text =
    `${conflict}. Node ${settings.nodeId} has no data in ${used}, but ${finding}. ` +
    `If those are its latest data, stop this process first, and then move them to ${used} or set HOLDFAST_DATA_DIR to ${ignored}. ` +
    'If it has none there, or they are out of date, remove dataDir from the file';
  if (await mayBeginCluster(settings)) throw usageFailure(`this node must not begin a new cluster: ${text}`);
  return [text];
}

/** Is the same for all names of a directory, also of one that does not exist yet. */
const identityOf = (path: string): Promise<string> =>
  stat(path, { bigint: true }).then(
    ({ dev, ino }) => `${dev} ${ino}`,
    () => realPathOf(path),
  );

/** A sealed cluster does not count. It grants nothing until an operator restores or unseals it. */
async function mayBeginCluster({ nodeId, join, founders = {}, founded, sealed }: ServeSettings): Promise<boolean> {
  if (join === true || founded === true || sealed === true) return false;
  if (join !== 'auto') return true;
  const { expandFounders } = await import('../../host/auto-join/index.ts');
  return Object.hasOwn(typeof founders === 'string' ? expandFounders(founders) : founders, nodeId);
}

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
